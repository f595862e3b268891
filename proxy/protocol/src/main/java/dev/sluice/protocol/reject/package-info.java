/**
 * Builds the responses that the proxy sends in place of a broker during a drain, such as retriable
 * errors and empty Fetch responses.
 */
@NullMarked
package dev.sluice.protocol.reject;

import org.jspecify.annotations.NullMarked;
