// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Attributes to nodes the Kafka processes that run outside every installed systemd unit of a host,
 * as in a container. Such a process shows no node ID, so this class compares the number of these
 * processes with the number of nodes whose Kafka runs outside its unit. Thread-safe.
 */
final class DetachedProcesses {
  /** The latest status of each node whose unit is up, while its Kafka runs elsewhere. */
  private final Map<Integer, Claim> claims = new ConcurrentHashMap<>();

  /** The nodes whose latest Kafka process ran inside their unit, and so ends with it. */
  private final Set<Integer> containedIds = ConcurrentHashMap.newKeySet();

  /** A unit that detaches never sees how its Kafka ends. */
  private record Claim(String bootId, int processCount, boolean detaches) {}

  /** Notes the fields of a node's status. */
  void record(int nodeId, Map<String, String> fields) {
    String kafkaInUnit = fields.getOrDefault("kafkaInUnit", "0");
    if (!kafkaInUnit.equals("0")) {
      containedIds.add(nodeId);
    } else if ("active".equals(fields.get("ActiveState"))) {
      containedIds.remove(nodeId);
    }
    Optional<Claim> found = parse(fields);
    if (found.isPresent() && !isDown(fields) && kafkaInUnit.equals("0")) {
      claims.put(nodeId, found.get());
    } else {
      claims.remove(nodeId);
    }
  }

  /** Returns whether a unit is down, but its Kafka may still run. */
  boolean mayOutliveUnit(int nodeId, Map<String, String> fields) {
    return isDown(fields)
        && !containedIds.contains(nodeId)
        && !hasSeenKafkaExit(fields)
        && parse(fields).filter(this::isUnexplained).isPresent();
  }

  private static Optional<Claim> parse(Map<String, String> fields) {
    String count = fields.getOrDefault("strays", "");
    if (!count.matches("\\d{1,9}")) {
      return Optional.empty();
    }
    boolean detaches = "yes".equals(fields.get("RemainAfterExit"));
    return Optional.of(
        new Claim(fields.getOrDefault("bootId", ""), Integer.parseInt(count), detaches));
  }

  private static boolean isDown(Map<String, String> fields) {
    return Set.of("inactive", "failed").contains(fields.getOrDefault("ActiveState", ""));
  }

  /**
   * Returns whether a running node's host has more such processes than nodes, so that the node
   * would never be seen stopped. Call this once every node has been recorded.
   */
  boolean isAmbiguous(int nodeId) {
    Claim claim = claims.get(nodeId);
    return claim != null && claim.detaches() && isUnexplained(claim);
  }

  private boolean isUnexplained(Claim found) {
    return found.processCount()
        > claims.values().stream().filter(claim -> claim.bootId().equals(found.bootId())).count();
  }

  /**
   * A client such as {@code docker run} exits with the status of its container, or with 125 for an
   * error of its own (docker-run(1)). A command that detaches exits with 0 while Kafka runs.
   */
  private static boolean hasSeenKafkaExit(Map<String, String> fields) {
    String status = fields.getOrDefault("ExecMainStatus", "0");
    if (status.equals("0")) {
      return !"yes".equals(fields.get("RemainAfterExit"));
    }
    return SystemdExits.CLD_EXITED.equals(fields.get("ExecMainCode")) && !status.equals("125");
  }
}
