// SPDX-License-Identifier: Apache-2.0
/**
 * Netty infrastructure for client and broker connections: transports, executors, timers, socket
 * options, DNS, TLS handlers and the PROXY protocol.
 */
@NullMarked
package dev.sluice.proxy.runtime.net;

import org.jspecify.annotations.NullMarked;
