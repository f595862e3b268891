// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.login.BrokerLogin;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The login with which a broker has accepted a connection. Only {@link BrokerAuthenticator} creates
 * one.
 *
 * @param renewAtNanos when to log in again, by {@link System#nanoTime}; empty if it never expires
 */
public record BrokerSession(BrokerLogin login, OptionalLong renewAtNanos) {

  static final AttributeKey<BrokerSession> KEY =
      AttributeKey.valueOf(BrokerSession.class, "session");

  /** Returns the session of a broker channel, or null if it has not logged in. */
  public static @Nullable BrokerSession of(Channel channel) {
    return channel.attr(KEY).get();
  }
}
