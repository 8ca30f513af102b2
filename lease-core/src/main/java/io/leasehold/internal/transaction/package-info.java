/** What the stores report about a transaction of the application. Not API. */
@NullMarked
package io.leasehold.internal.transaction;

import org.jspecify.annotations.NullMarked;
