// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The process that manages the nodes of one cluster. Accepts commands authenticated by a token.
 * Kills all nodes and exits when standard input reaches EOF, which means that the owning process
 * has exited.
 *
 * <p>The arguments are the cluster directory and either {@code temporary} or {@code kept}.
 */
final class Supervisor {

  private static final int TOKEN_BYTES = 32;

  private final ClusterDirectory dir;
  private final boolean temporary;
  private final OrphanReaper reaper;
  private final Map<Integer, SupervisedNode> nodes = new ConcurrentSkipListMap<>();

  private Supervisor(ClusterDirectory dir, boolean temporary) throws IOException {
    this.dir = dir;
    this.temporary = temporary;
    this.reaper = new OrphanReaper(temporary ? dir.root().toString() : "");
  }

  public static void main(String[] args) throws IOException {
    var supervisor =
        new Supervisor(new ClusterDirectory(Path.of(args[0])), args[1].equals("temporary"));
    Runtime.getRuntime().addShutdownHook(new Thread(supervisor::shutdown, "end"));
    Thread.ofPlatform().daemon().name("owner-watch").start(Supervisor::exitWhenOwnerExits);
    byte[] token = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(token);
    try (var server = new SupervisorServer(HexFormat.of().formatHex(token), supervisor::execute)) {
      server.address().write(supervisor.dir.supervisorAddressFile());
      server.serve();
    }
  }

  private List<String> execute(SupervisorRequest request) throws IOException, InterruptedException {
    if (request.command() == SupervisorCommand.END) {
      Thread.ofPlatform().name("end-asked").start(() -> System.exit(0));
      return List.of();
    }
    if (request.command() == SupervisorCommand.FACTS) {
      return dir.nodes().stream()
          .map(node -> supervisedNode(node.id()).status().serialize())
          .toList();
    }
    SupervisedNode node = supervisedNode(request.nodeId());
    switch (request.command()) {
      case START -> node.start();
      case STOP -> node.stop(Duration.ofMillis(request.timeoutMs()));
      case RESTART -> node.restart(Duration.ofMillis(request.timeoutMs()));
      case KILL -> node.kill();
      case PAUSE -> node.pause();
      case RESUME -> node.resume();
      case FACTS, END ->
          throw new IllegalStateException("Not a node command: " + request.command());
    }
    return List.of(node.status().serialize());
  }

  private SupervisedNode supervisedNode(int id) {
    NodeDirectory nodeDir = dir.node(id);
    if (!nodeDir.propertiesFile().toFile().exists()) {
      throw new IllegalArgumentException("Unknown node ID " + id);
    }
    return nodes.computeIfAbsent(id, _ -> new SupervisedNode(nodeDir, reaper));
  }

  /** Kills all nodes. An owner that needs a graceful shutdown must stop them first. */
  private void shutdown() {
    try {
      for (SupervisedNode node : nodes.values()) {
        node.close();
      }
      if (temporary) {
        ClusterDirectory.deleteRecursively(dir.root());
      } else {
        dir.supervisorAddressFile().toFile().delete();
      }
    } catch (IOException e) {
      System.err.println("Cleanup failed; leaving it to the orphan reaper: " + e.getMessage());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static void exitWhenOwnerExits() {
    try (InputStream in = System.in) {
      while (in.read() >= 0) {
        // Wait for EOF.
      }
    } catch (IOException _) {
      // Treat a read error as EOF.
    }
    System.exit(0);
  }
}
