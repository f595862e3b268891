// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

import static dev.sluice.localcluster.config.ProcessRole.BROKER;
import static dev.sluice.localcluster.config.ProcessRole.CONTROLLER;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;

/**
 * The cluster that all belief tests of one Kafka release share, one test at a time. Nodes 1 and 2
 * are combined, node 3 is a broker, and node 101 is a controller.
 */
final class BeliefCluster implements AutoCloseable {
  static final int DEDICATED_BROKER = 3;
  static final int DEDICATED_CONTROLLER = 101;

  private static final Pattern CLIENTS_JAR = Pattern.compile("kafka-clients-(\\d+\\.\\d+)");

  private final Version release;
  private final RollTestHarness harness;
  private final JavaClients clients;
  private final Admin admin;

  BeliefCluster(Path jarDirectory, Path workDirectory) throws Exception {
    var classpath = KafkaClasspath.of(jarDirectory);
    release = releaseOf(classpath);
    var config =
        LocalClusterConfig.of(
                List.of(
                    new LocalNodeConfig(1, Set.of(BROKER, CONTROLLER)),
                    new LocalNodeConfig(2, Set.of(BROKER, CONTROLLER)),
                    new LocalNodeConfig(DEDICATED_BROKER, Set.of(BROKER)),
                    new LocalNodeConfig(DEDICATED_CONTROLLER, Set.of(CONTROLLER))))
            .withClasspath(classpath)
            .withProperty("auto.leader.rebalance.enable", "false")
            .withNodeProperty(DEDICATED_BROKER, "log.retention.hours", "720")
            .withNodeProperty(DEDICATED_BROKER, "log.retention.check.interval.ms", "500")
            .withNodeProperty(DEDICATED_BROKER, "log.initial.task.delay.ms", "500");
    harness =
        RollTestHarness.start(isAtLeast("3.9") ? config : config.withStaticQuorum(), workDirectory);
    clients = new JavaClients(kafka().bootstrapServers());
    admin = clients.admin();
  }

  private static Version releaseOf(KafkaClasspath classpath) {
    var matcher = CLIENTS_JAR.matcher(classpath.entries().toString());
    if (!matcher.find()) {
      throw new IllegalArgumentException("No kafka-clients JAR in " + classpath.entries());
    }
    return Version.parse(matcher.group(1));
  }

  /** Compares the cluster's release with one such as {@code 3.9}. */
  boolean isAtLeast(String other) {
    return release.compareTo(Version.parse(other)) >= 0;
  }

  LocalCluster kafka() {
    return harness.kafka();
  }

  RollTestHarness harness() {
    return harness;
  }

  JavaClients clients() {
    return clients;
  }

  /** Returns a client for the brokers, which the caller must not close. */
  Admin admin() {
    return admin;
  }

  /** Resumes or starts each node that a test has paused or stopped, and waits until it is ready. */
  void recover() throws InterruptedException {
    for (LocalNode node : kafka().nodes()) {
      if (node.status().paused()) {
        node.resume();
      }
      node.start();
    }
    kafka().awaitReady(LocalCluster.START_TIMEOUT);
  }

  @Override
  public void close() {
    try (harness) {
      admin.close();
    }
  }
}
