// SPDX-License-Identifier: Apache-2.0
/**
 * Parses and validates Kafka protocol frames, without performing I/O.
 *
 * <p>{@link dev.sluice.proxy.protocol.RequestHeaderParser} reads request headers in place. {@link
 * dev.sluice.proxy.protocol.ApiRegistry} lists the supported APIs and how much of each message the
 * proxy must decode; most messages are forwarded as opaque bytes.
 */
@NullMarked
package dev.sluice.proxy.protocol;

import org.jspecify.annotations.NullMarked;
