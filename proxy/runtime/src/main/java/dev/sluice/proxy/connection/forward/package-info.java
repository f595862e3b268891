/**
 * Forwards the requests and responses of one connection. Start with {@link
 * dev.sluice.proxy.connection.forward.ForwardingPath}.
 */
@NullMarked
package dev.sluice.proxy.connection.forward;

import org.jspecify.annotations.NullMarked;
