/** A subscriber for Salesforce's Pub/Sub API. It needs no other package of the sample. */
@NullMarked
package io.leasehold.sample.salesforce;

import org.jspecify.annotations.NullMarked;
