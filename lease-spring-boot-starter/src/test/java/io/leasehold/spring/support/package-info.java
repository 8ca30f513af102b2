/**
 * Fixtures that the tests of several packages share. Most tests start a {@code Replica}, give it a
 * {@code FakeContainer} or a {@code FakeStream}, and move time with {@link io.leasehold.TestClock}.
 * In {@code src/proof}, this package also has the brokers and {@code ListenerContract}.
 *
 * <p>The {@code Without...} filters and {@code AwaitilityDefaults} apply to every test. The files in
 * {@code src/test/resources/META-INF} register them by name.
 */
@NullMarked
package io.leasehold.spring.support;

import org.jspecify.annotations.NullMarked;
