// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the clients of one virtual cluster that use API versions that Kafka 4.0 removed (KIP-896).
 *
 * <p>Each combination of client ID, principal and API version is logged once per hour, up to {@link
 * #MAX_MESSAGES}. A {@link LogRateLimiter} would let a client that reconnects often hide all the
 * others. Thread-safe.
 */
public final class RemovedApiVersionLogger {

  static final Duration INTERVAL = Duration.ofHours(1);
  static final int MAX_MESSAGES = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(RemovedApiVersionLogger.class);

  private final LongSupplier nanoClock;

  /** Hash codes, so that the size of an entry does not depend on the client. */
  private final Set<Integer> logged = new HashSet<>();

  private long intervalStartNanos;

  /**
   * Creates a logger.
   *
   * @param nanoClock a monotonic clock such as {@link System#nanoTime}
   */
  public RemovedApiVersionLogger(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.intervalStartNanos = nanoClock.getAsLong();
  }

  /** Called when a connection uses a removed version for the first time. */
  public void maybeLog(
      String virtualCluster,
      InetSocketAddress address,
      String clientId,
      ClientIdentity identity,
      RemovedApiVersion removed) {
    if (!tryAcquire(Objects.hash(identity.principal(), removed, clientId))) {
      return;
    }
    var event =
        LOG.atInfo()
            .addKeyValue("virtualCluster", virtualCluster)
            .addKeyValue("client", address)
            .addKeyValue("clientId", clientId);
    if (identity.principal().isPresent()) {
      event = event.addKeyValue("principal", identity.principal().get());
    }
    if (identity.softwareName().isPresent()) {
      event =
          event
              .addKeyValue("softwareName", identity.softwareName().get())
              .addKeyValue("softwareVersion", identity.softwareVersion().orElse(""));
    }
    event.log(
        "Client uses {}, which Kafka 4.0 removed (KIP-896). Upgrade the client before the brokers.",
        removed);
  }

  synchronized boolean tryAcquire(int key) {
    long nowNanos = nanoClock.getAsLong();
    if (nowNanos - intervalStartNanos >= INTERVAL.toNanos()) {
      intervalStartNanos = nowNanos;
      logged.clear();
    }
    return logged.size() < MAX_MESSAGES && logged.add(key);
  }
}
