// SPDX-License-Identifier: Apache-2.0
/**
 * Binds ports, routes connections by SNI host name and passes them to an acceptor. Listeners belong
 * to a virtual cluster, so an address stays bound across reloads.
 */
@NullMarked
package dev.sluice.proxy.runtime.listener;

import org.jspecify.annotations.NullMarked;
