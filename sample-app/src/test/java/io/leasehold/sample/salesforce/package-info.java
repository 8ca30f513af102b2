@NullMarked
package io.leasehold.sample.salesforce;

import org.jspecify.annotations.NullMarked;
