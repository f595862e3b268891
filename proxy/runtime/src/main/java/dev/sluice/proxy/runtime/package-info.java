// SPDX-License-Identifier: Apache-2.0
/**
 * The proxy runtime. {@link dev.sluice.proxy.runtime.Proxy} is the entry point for starting,
 * reloading and stopping virtual clusters.
 *
 * <p>Netty event loops forward traffic and never block. All lifecycle state changes on one control
 * thread. Blocking work, such as DNS lookups, runs on virtual threads.
 */
@NullMarked
package dev.sluice.proxy.runtime;

import org.jspecify.annotations.NullMarked;
