// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.ports;

import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.ProcessRole;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/**
 * The listener ports of a cluster, by node ID.
 *
 * @param brokerPorts the ports of the client listener
 * @param controllerPorts the ports of the controller listener
 * @param extraListenerPorts the ports of additional broker listeners, by listener name
 */
public record ClusterPorts(
    Map<Integer, Integer> brokerPorts,
    Map<Integer, Integer> controllerPorts,
    Map<String, Map<Integer, Integer>> extraListenerPorts) {

  public ClusterPorts(Map<Integer, Integer> brokerPorts, Map<Integer, Integer> controllerPorts) {
    this(brokerPorts, controllerPorts, Map.of());
  }

  public ClusterPorts {
    extraListenerPorts = Map.copyOf(extraListenerPorts);
    brokerPorts = Map.copyOf(brokerPorts);
    controllerPorts = Map.copyOf(controllerPorts);
  }

  public static ClusterPorts allocate(LocalClusterConfig config, PortAllocator allocator) {
    int brokerPortCount = config.count(ProcessRole.BROKER) * (1 + config.listeners().size());
    Iterator<Integer> freePorts =
        allocator.allocate(brokerPortCount + config.count(ProcessRole.CONTROLLER)).iterator();
    Map<String, Map<Integer, Integer>> extraPorts = new TreeMap<>();
    config
        .listeners()
        .keySet()
        .forEach(name -> extraPorts.put(name, assignPorts(config, ProcessRole.BROKER, freePorts)));
    return new ClusterPorts(
        assignPorts(config, ProcessRole.BROKER, freePorts),
        assignPorts(config, ProcessRole.CONTROLLER, freePorts),
        extraPorts);
  }

  public int brokerPort(int id) {
    return portOf(id, brokerPorts);
  }

  public int extraListenerPort(String listener, int id) {
    return portOf(id, extraListenerPorts.getOrDefault(listener, Map.of()));
  }

  public int controllerPort(int id) {
    return portOf(id, controllerPorts);
  }

  private static int portOf(int id, Map<Integer, Integer> ports) {
    Integer port = ports.get(id);
    if (port == null) {
      throw new IllegalArgumentException(
          "Unknown node ID %d. Known nodes: %s".formatted(id, ports.keySet()));
    }
    return port;
  }

  private static Map<Integer, Integer> assignPorts(
      LocalClusterConfig config, ProcessRole role, Iterator<Integer> freePorts) {
    Map<Integer, Integer> ports = new TreeMap<>();
    config.nodesWithRole(role).forEach(node -> ports.put(node.id(), freePorts.next()));
    return ports;
  }
}
