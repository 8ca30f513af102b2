/**
 * Tests that fail if a library changes something that the main code relies on, and that the compiler doesn't check. Each
 * failure names the class to adapt. INTERNALS.md also lists the reliances that tests of behaviour pin.
 */
package io.leasehold.spring.pins;
