// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import static java.util.Objects.requireNonNull;

import dev.sluice.roller.runtime.client.AdminClients;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether Kafka may elect an out-of-sync replica of a topic.
 *
 * <p>A broker describes a topic with the broker's own default, but the default that counts is the
 * active controller's (ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic). Kafka 3.6
 * ignores the setting, so the answer is needlessly cautious there.
 *
 * <p>Not thread-safe; use one instance per observation.
 */
final class UncleanElectionProbe {

  static final String CONFIG = "unclean.leader.election.enable";

  private static final Logger LOG = LoggerFactory.getLogger(UncleanElectionProbe.class);

  private final Optional<Admin> controllers;
  private final Duration timeout;
  private @Nullable Boolean controllerDefault;

  /**
   * Creates a probe.
   *
   * @param controllers empty if Sluice has no client for them; the brokers' default then decides
   */
  UncleanElectionProbe(Optional<Admin> controllers, Duration timeout) {
    this.controllers = controllers;
    this.timeout = timeout;
  }

  /**
   * Returns false only if unclean elections are known to be disabled.
   *
   * @param reported the topic's setting as a broker describes it
   */
  boolean mayBeEnabled(@Nullable ConfigEntry reported) throws InterruptedException {
    if (reported == null || Boolean.parseBoolean(reported.value())) {
      return true;
    }
    boolean setOnTopic = reported.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
    if (setOnTopic || controllers.isEmpty()) {
      return false;
    }
    if (controllerDefault == null) {
      controllerDefault = mayBeEnabledOnActiveController(controllers.get());
    }
    return controllerDefault;
  }

  private boolean mayBeEnabledOnActiveController(Admin admin) throws InterruptedException {
    int timeoutMs = (int) timeout.toMillis();
    try {
      var cluster = admin.describeCluster(new DescribeClusterOptions().timeoutMs(timeoutMs));
      Node active = AdminClients.get(cluster.controller(), timeout);
      if (active == null) {
        return true;
      }
      var resource = new ConfigResource(ConfigResource.Type.BROKER, active.idString());
      var options = new DescribeConfigsOptions().timeoutMs(timeoutMs);
      var configs =
          AdminClients.get(admin.describeConfigs(List.of(resource), options).all(), timeout);
      ConfigEntry entry = requireNonNull(configs.get(resource)).get(CONFIG);
      return entry == null || Boolean.parseBoolean(entry.value());
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("Cannot read {} from the active controller", CONFIG, e);
      return true;
    }
  }
}
