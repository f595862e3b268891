// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the settings that decide who may connect to a node, and what they may do there. A change
 * counts as weakening unless it is known to be harmless.
 */
public final class SecurityConfigs {

  /**
   * Stands for a value that Kafka does not report, as for all settings of a plugin
   * (KafkaConfig.maybeSensitive).
   */
  public static final String HIDDEN = "a hidden value";

  /** The value lists only the listeners that the node has, as {@code NAME:PROTOCOL,...}. */
  public static final String PROTOCOLS = "listener.security.protocol.map";

  /** The value is the security protocol of that listener. */
  public static final String INTER_BROKER_LISTENER = "inter.broker.listener.name";

  static final String AUTHORIZER = "authorizer.class.name";
  static final String CLIENT_AUTH = "ssl.client.auth";

  /** Matches a key, with the listener and the SASL mechanism that it may be limited to. */
  private static final Pattern KEY =
      Pattern.compile(
          "(?:listener\\.name\\.(?<listener>[^.]+)\\.(?:[^.]+\\.(?=sasl\\.))?)?"
              + "(?<setting>(?:authorizer|principal|sasl|ssl)\\..+|super\\.users|early\\.start\\.listeners|allow\\.everyone\\.if\\.no\\.acl\\.found)");

  /** Tuning, and the credentials and trust stores that operators rotate. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "ssl\\.(key|keystore|truststore|keymanager|trustmanager|secure)\\..+"
              + "|sasl\\.(jaas|login|client|mechanism|kerberos\\.(kinit|ticket|min|service))\\..+"
              + "|.+\\.(ms|size)");

  private static final List<String> CLIENT_AUTH_LEVELS = List.of("none", "requested", "required");

  private SecurityConfigs() {}

  /** Returns whether a broker config belongs in the maps that {@link #findWeakened} compares. */
  public static boolean isCompared(String key) {
    Matcher matcher = KEY.matcher(key);
    return matcher.matches() && !HARMLESS.matcher(matcher.group("setting")).matches();
  }

  /**
   * Returns the keys under which a node may protect less than before, in order.
   *
   * @param before the compared configs that are set, with {@link #PROTOCOLS} and, for a broker,
   *     {@link #INTER_BROKER_LISTENER}
   */
  public static List<String> findWeakened(Map<String, String> before, Map<String, String> after) {
    Set<String> keys = new TreeSet<>(before.keySet());
    keys.addAll(after.keySet());
    return keys.stream().filter(key -> isWeakened(key, before, after)).toList();
  }

  private static boolean isWeakened(
      String key, Map<String, String> before, Map<String, String> after) {
    if (key.equals(PROTOCOLS)) {
      return hasWeakerListener(protocols(before), protocols(after));
    }
    Matcher matcher = KEY.matcher(key);
    if (!matcher.matches()) {
      // The only other key is INTER_BROKER_LISTENER, whose value is a security protocol.
      return dropsSaslOrTls(before.getOrDefault(key, ""), after.getOrDefault(key, ""));
    }
    String setting = matcher.group("setting");
    if (!wasInUse(setting, matcher.group("listener"), before)) {
      return false; // A setting cannot weaken a protection that the node did not have.
    }
    String from = effectiveValue(key, setting, matcher.group("listener"), before);
    String to = effectiveValue(key, setting, matcher.group("listener"), after);
    return !from.equals(to) && weakens(setting, from, to);
  }

  /**
   * A listener without a value of its own uses the value of the key without the prefix
   * (AbstractConfig.valuesWithPrefixOverride). The exception is {@code ssl.client.auth}, which a
   * SASL_SSL listener takes only from its own key (ChannelBuilders.create).
   */
  private static String effectiveValue(
      String key, String setting, @Nullable String listener, Map<String, String> configs) {
    if (configs.containsKey(key)) {
      return configs.get(key);
    }
    if (listener != null && setting.equals(CLIENT_AUTH)) {
      String protocol = protocols(configs).get(listener.toUpperCase(Locale.ROOT));
      if ("SASL_SSL".equals(protocol)) {
        return "";
      }
    }
    return configs.getOrDefault(setting, "");
  }

  /** Compares two maps from listener name to security protocol. */
  private static boolean hasWeakerListener(Map<String, String> before, Map<String, String> after) {
    for (var listener : after.entrySet()) {
      String oldProtocol = before.get(listener.getKey());
      // A new listener is another way in, so it must be as strict as every earlier listener.
      Collection<String> toMatch = oldProtocol == null ? before.values() : List.of(oldProtocol);
      if (toMatch.stream().anyMatch(protocol -> dropsSaslOrTls(protocol, listener.getValue()))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the node used what a setting configures: TLS, SASL or an authorizer.
   *
   * @param listener the listener that the setting is limited to, or null for all listeners
   */
  private static boolean wasInUse(
      String setting, @Nullable String listener, Map<String, String> configs) {
    if (!setting.startsWith("ssl.") && !setting.startsWith("sasl.")) {
      return hasAuthorizer(configs);
    }
    String layer = setting.startsWith("ssl.") ? "SSL" : "SASL";
    Map<String, String> protocols = protocols(configs);
    if (listener != null) {
      return protocols.getOrDefault(listener.toUpperCase(Locale.ROOT), "").contains(layer);
    }
    return protocols.values().stream().anyMatch(protocol -> protocol.contains(layer));
  }

  private static boolean hasAuthorizer(Map<String, String> configs) {
    return !configs.getOrDefault(AUTHORIZER, "").isBlank();
  }

  /**
   * Judges two different values of a setting that is in use. An empty value means that it is unset.
   */
  static boolean weakens(String setting, String from, String to) {
    return switch (setting) {
      case AUTHORIZER -> !from.isBlank();
      case CLIENT_AUTH -> clientAuthLevel(to) < clientAuthLevel(from);
      // By default, Kafka accepts an OAuth token without checking who issued it
      // (SaslChannelBuilder.createServerCallbackHandlers).
      case "sasl.enabled.mechanisms" -> to.contains("OAUTHBEARER") && !from.contains("OAUTHBEARER");
      case "ssl.enabled.protocols" -> !tlsVersions(from).containsAll(tlsVersions(to));
      case "super.users", "allow.everyone.if.no.acl.found" -> !to.isEmpty();
      default -> true;
    };
  }

  /** Names the keys whose value could change unseen, if there are any. */
  public static Optional<String> describeHidden(Map<String, String> configs) {
    Set<String> hidden = new TreeSet<>(configs.keySet());
    hidden.removeIf(key -> !HIDDEN.equals(configs.get(key)));
    boolean hasAuthorizer = !configs.getOrDefault(AUTHORIZER, "").isBlank();
    if (!hasAuthorizer || hidden.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Kafka hides the value of "
            + String.join(", ", hidden)
            + ", so a change to it goes unnoticed");
  }

  private static int clientAuthLevel(String value) {
    return Math.max(0, CLIENT_AUTH_LEVELS.indexOf(value.strip().toLowerCase(Locale.ROOT)));
  }

  /** Kafka's default is in SslConfigs.DEFAULT_SSL_ENABLED_PROTOCOLS. */
  private static List<String> tlsVersions(String value) {
    String versions = value.isBlank() ? "TLSv1.2,TLSv1.3" : value;
    return Stream.of(versions.split(",", -1)).map(String::strip).toList();
  }

  private static boolean dropsSaslOrTls(String from, String to) {
    return Stream.of("SASL", "SSL").anyMatch(layer -> from.contains(layer) && !to.contains(layer));
  }

  /** Returns the security protocol of each listener, by the listener's name. */
  private static Map<String, String> protocols(Map<String, String> configs) {
    return Stream.of(configs.getOrDefault(PROTOCOLS, "").split(",", -1))
        .map(entry -> entry.split(":", 2))
        .filter(pair -> pair.length == 2)
        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
  }
}
