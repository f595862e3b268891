package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.KafkaCluster;
import dev.sluice.switchover.command.client.TopicSettings;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/**
 * The broker settings, quotas and group settings of a Kafka cluster. Each is absent if the cluster
 * lacks or denies the request for it.
 *
 * @param brokers the settings of each live broker. A hidden or unset value is an empty string.
 * @param groups the settings that are set on each group with the consumer protocol (KIP-848)
 */
record ClusterSettings(
    Optional<List<Map<String, String>>> brokers,
    Optional<Map<ClientQuotaEntity, Map<String, Double>>> quotas,
    Optional<Map<String, Map<String, String>>> groups) {

  /** Opens every resource that has no ACL. */
  static final String ALLOW_EVERYONE = "allow.everyone.if.no.acl.found";

  /**
   * Reads the settings.
   *
   * @param groups the IDs of the groups, which need not exist
   */
  static ClusterSettings read(KafkaCluster cluster, List<Node> brokers, List<String> groups)
      throws IOException, InterruptedException {
    var resources =
        brokers.stream()
            .map(it -> new ConfigResource(ConfigResource.Type.BROKER, it.idString()))
            .toList();
    return new ClusterSettings(
        cluster.callIfOffered(
            "read the brokers' settings",
            admin ->
                admin.describeConfigs(resources).all().get().values().stream()
                    .map(it -> toMap(it, _ -> true))
                    .toList()),
        cluster.callIfOffered(
            "read the quotas",
            admin -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get()),
        readGroups(cluster, groups));
  }

  private static Optional<Map<String, Map<String, String>>> readGroups(
      KafkaCluster cluster, List<String> groups) throws IOException, InterruptedException {
    var resources =
        groups.stream().map(it -> new ConfigResource(ConfigResource.Type.GROUP, it)).toList();
    try {
      return Optional.of(
          cluster.call(
              "read the groups' settings",
              "DescribeConfigs on the groups",
              admin -> {
                var settings = new TreeMap<String, Map<String, String>>();
                admin
                    .describeConfigs(resources)
                    .all()
                    .get()
                    .forEach(
                        (group, config) ->
                            settings.put(
                                group.name(),
                                toMap(
                                    config,
                                    it ->
                                        it.source()
                                            == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG)));
                return settings;
              }));
    } catch (IOException e) {
      // Brokers before Kafka 4.0 have no settings for groups, and reject the request.
      if (e.getCause() instanceof GroupAuthorizationException
          || e.getCause() instanceof InvalidRequestException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static Map<String, String> toMap(Config config, Predicate<ConfigEntry> selected) {
    var values = new TreeMap<String, String>();
    config.entries().stream()
        .filter(selected)
        .forEach(it -> values.put(it.name(), Objects.requireNonNullElse(it.value(), "")));
    return values;
  }

  /**
   * Returns the values of the {@link TopicSettings#COPYING} settings that a topic inherits now. A
   * setting is missing if the brokers disagree about it, or do not show it.
   */
  Map<String, String> topicDefaults() {
    var defaults = new TreeMap<String, String>();
    for (var key : TopicSettings.COPYING.keySet()) {
      var name = key.equals(TopicSettings.MAX_BYTES) ? "message.max.bytes" : "log." + key;
      var values =
          brokers.orElse(List.of()).stream()
              .map(broker -> BrokerSetting.valueOn(broker, name))
              .distinct()
              .toList();
      if (values.size() == 1) {
        values.getFirst().ifPresent(value -> defaults.put(key, value));
      }
    }
    return defaults;
  }

  /** Returns whether the brokers are known to have no authorizer. */
  boolean allowsEverything() {
    return brokers
        .filter(all -> all.stream().allMatch(it -> "".equals(it.get("authorizer.class.name"))))
        .isPresent();
  }

  /**
   * Returns whether the authorizer is known to deny access to a resource without ACLs. A broker
   * hides the values of its authorizer's settings, but lists the keys that are set. A listed {@code
   * super.users} proves that the broker would also list {@link #ALLOW_EVERYONE} if it were set.
   */
  boolean deniesByDefault() {
    return !allowsEverything()
        && brokers
            .filter(
                all ->
                    all.stream()
                        .allMatch(
                            it -> it.containsKey("super.users") && !it.containsKey(ALLOW_EVERYONE)))
            .isPresent();
  }
}
