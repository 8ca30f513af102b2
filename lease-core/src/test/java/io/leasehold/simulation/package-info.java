/** Random histories of several processes, with faults, pauses and drifting clocks. Only the seed decides. */
@NullMarked
package io.leasehold.simulation;

import org.jspecify.annotations.NullMarked;
