package dev.sluice.localcluster;

import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/**
 * The listener ports of a cluster, by node ID.
 *
 * @param brokerPorts the ports of the client listener
 * @param controllerPorts the ports of the controller listener
 * @param furtherPorts the ports of additional broker listeners, by listener name
 */
record ClusterPorts(
    Map<Integer, Integer> brokerPorts,
    Map<Integer, Integer> controllerPorts,
    Map<String, Map<Integer, Integer>> furtherPorts) {

  ClusterPorts(Map<Integer, Integer> brokerPorts, Map<Integer, Integer> controllerPorts) {
    this(brokerPorts, controllerPorts, Map.of());
  }

  ClusterPorts {
    furtherPorts = Map.copyOf(furtherPorts);
    brokerPorts = Map.copyOf(brokerPorts);
    controllerPorts = Map.copyOf(controllerPorts);
  }

  static ClusterPorts choose(LocalClusterConfig plan, PortChooser chooser) {
    int brokers = plan.count(ProcessRole.BROKER) * (1 + plan.listeners().size());
    Iterator<Integer> free =
        chooser.choose(brokers + plan.count(ProcessRole.CONTROLLER)).iterator();
    Map<String, Map<Integer, Integer>> further = new TreeMap<>();
    plan.listeners()
        .keySet()
        .forEach(name -> further.put(name, dealt(plan, ProcessRole.BROKER, free)));
    return new ClusterPorts(
        dealt(plan, ProcessRole.BROKER, free), dealt(plan, ProcessRole.CONTROLLER, free), further);
  }

  int brokerPort(int id) {
    return portOf(id, brokerPorts);
  }

  int furtherPort(String listener, int id) {
    return portOf(id, furtherPorts.getOrDefault(listener, Map.of()));
  }

  int controllerPort(int id) {
    return portOf(id, controllerPorts);
  }

  private static int portOf(int id, Map<Integer, Integer> ports) {
    Integer port = ports.get(id);
    if (port == null) {
      throw new IllegalArgumentException(
          "Expected one of the servers %s, found %d".formatted(ports.keySet(), id));
    }
    return port;
  }

  private static Map<Integer, Integer> dealt(
      LocalClusterConfig plan, ProcessRole role, Iterator<Integer> free) {
    Map<Integer, Integer> ports = new TreeMap<>();
    plan.with(role).forEach(server -> ports.put(server.id(), free.next()));
    return ports;
  }
}
