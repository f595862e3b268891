// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;

/**
 * A listener at the address under which clients or other nodes know it.
 *
 * @param saslMechanism a mechanism that the node is configured to offer; empty without SASL
 * @param controller whether this is a controller listener
 */
record AdvertisedListener(
    String name,
    String host,
    int port,
    SecurityProtocol protocol,
    Optional<String> saslMechanism,
    boolean controller) {

  private static final Pattern ENDPOINT =
      Pattern.compile("(?<name>.+)://\\[?(?<host>[^\\[\\]]*)]?:(?<port>\\d{1,5})");
  private static final Set<String> WILDCARD_HOSTS = Set.of("", "0.0.0.0", "::");

  /**
   * Returns the listeners in a node's configuration. Before Kafka 3.9, controller listeners cannot
   * be advertised, so their address comes from the voter list or from where they are bound
   * (KafkaConfig.effectiveAdvertisedControllerListeners).
   *
   * @param config the values that DescribeConfigs reports
   * @param defaultHost replaces a wildcard address
   */
  static List<AdvertisedListener> parse(
      Map<String, String> config, int nodeId, String defaultHost) {
    List<String> controllerNames = controllerNames(config);
    Map<String, MatchResult> endpoints = new TreeMap<>(endpoints(config, "listeners"));
    Map<String, MatchResult> advertised = endpoints(config, "advertised.listeners");
    if (!advertised.isEmpty()) {
      endpoints.keySet().retainAll(controllerNames);
      endpoints.putAll(advertised);
    }
    List<AdvertisedListener> listeners = new ArrayList<>();
    for (var endpoint : endpoints.entrySet()) {
      String name = endpoint.getKey();
      MatchResult address = endpoint.getValue();
      // The voter list holds the address of the first controller listener only.
      if (!advertised.containsKey(name) && controllerNames.indexOf(name) == 0) {
        address = voter(config, nodeId).orElse(address);
      }
      String host =
          WILDCARD_HOSTS.contains(address.group("host")) ? defaultHost : address.group("host");
      int port = Integer.parseInt(address.group("port"));
      SecurityProtocol protocol = protocol(config, name);
      Optional<String> mechanism = firstSaslMechanism(config, name, protocol);
      boolean controller = controllerNames.contains(name);
      listeners.add(new AdvertisedListener(name, host, port, protocol, mechanism, controller));
    }
    return listeners;
  }

  static List<String> controllerNames(Map<String, String> config) {
    return split(config, "controller.listener.names").stream()
        .map(AdvertisedListener::normalize)
        .toList();
  }

  private static Optional<String> firstSaslMechanism(
      Map<String, String> config, String listener, SecurityProtocol protocol) {
    if (!protocol.name.startsWith("SASL")) {
      return Optional.empty();
    }
    String key = "listener.name." + listener.toLowerCase(Locale.ROOT) + ".sasl.enabled.mechanisms";
    if (!config.containsKey(key)) {
      key = "sasl.enabled.mechanisms";
    }
    return split(config, key).stream().findFirst();
  }

  String address() {
    return Utils.formatAddress(host, port);
  }

  boolean usesTls() {
    return protocol.name.endsWith("SSL");
  }

  private static Map<String, MatchResult> endpoints(Map<String, String> config, String key) {
    return split(config, key).stream()
        .flatMap(entry -> ENDPOINT.matcher(entry).results())
        .collect(
            Collectors.toMap(
                endpoint -> normalize(endpoint.group("name")),
                endpoint -> endpoint,
                (first, _) -> first));
  }

  private static Optional<MatchResult> voter(Map<String, String> config, int nodeId) {
    return split(config, "controller.quorum.voters").stream()
        .filter(voter -> voter.startsWith(nodeId + "@"))
        .flatMap(voter -> ENDPOINT.matcher(voter.replaceFirst("@", "://")).results())
        .findFirst();
  }

  /**
   * Returns a listener's protocol. Only a controller listener may lack one, and then uses plaintext
   * (KafkaConfig.effectiveListenerSecurityProtocolMap).
   */
  static SecurityProtocol protocol(Map<String, String> config, String listener) {
    for (String mapping : split(config, "listener.security.protocol.map")) {
      String[] nameAndProtocol = mapping.split(":", 2);
      if (nameAndProtocol.length == 2 && normalize(nameAndProtocol[0]).equals(listener)) {
        return SecurityProtocol.forName(normalize(nameAndProtocol[1]));
      }
    }
    return SecurityProtocol.PLAINTEXT;
  }

  private static List<String> split(Map<String, String> config, String key) {
    return Stream.of(config.getOrDefault(key, "").split(","))
        .map(String::strip)
        .filter(entry -> !entry.isEmpty())
        .toList();
  }

  private static String normalize(String name) {
    return name.strip().toUpperCase(Locale.ROOT);
  }
}
