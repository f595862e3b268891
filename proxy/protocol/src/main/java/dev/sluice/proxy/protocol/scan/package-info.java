// SPDX-License-Identifier: Apache-2.0
/**
 * Locates fields in a streamed response without decoding it, using scan plans compiled from Kafka's
 * message schemas.
 */
@NullMarked
package dev.sluice.proxy.protocol.scan;

import org.jspecify.annotations.NullMarked;
