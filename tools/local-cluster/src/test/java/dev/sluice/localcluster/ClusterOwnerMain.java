// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.PortAllocator;
import java.nio.file.Files;
import java.time.Duration;

/**
 * Starts a supervisor and one node, prints their directory and runs until standard input is closed.
 * Does not wait for Kafka to become ready, because the cleanup concerns only processes and files.
 */
final class ClusterOwnerMain {

  private ClusterOwnerMain() {}

  public static void main(String[] args) throws Exception {
    var dir = new ClusterDirectory(Files.createTempDirectory("sluice-kafka-"));
    var supervisor = SupervisorProcess.start(dir, true);
    new ClusterLauncher(LocalClusterConfig.combined(1), PortAllocator.random(), Duration.ZERO)
        .writeNodeFiles(dir);
    supervisor.awaitClient().send(SupervisorCommand.START, 1, Duration.ZERO);
    System.out.println(dir.root());
    while (System.in.read() >= 0) {
      // Wait for EOF, then exit without closing the cluster.
    }
  }
}
