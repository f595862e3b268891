// SPDX-License-Identifier: Apache-2.0
/**
 * Forwards the requests and responses of one connection. Start with {@link
 * dev.sluice.proxy.runtime.connection.forward.ForwardingPath}.
 */
@NullMarked
package dev.sluice.proxy.runtime.connection.forward;

import org.jspecify.annotations.NullMarked;
