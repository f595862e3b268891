package dev.sluice.switchover.command.check;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** Compares what clients depend on besides their records, logins and ACLs. No I/O. */
final class SettingsComparison {

  private final MoveSnapshot snapshot;
  private final ClusterSettings source;
  private final ClusterSettings target;
  private final List<Difference> differences = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  /**
   * Compares the clusters.
   *
   * @param users the users that the clients are known to have on either cluster
   */
  SettingsComparison(MoveSnapshot snapshot, Set<String> users) {
    this.snapshot = snapshot;
    this.source = snapshot.source().clusterSettings();
    this.target = snapshot.target().clusterSettings();
    compareDefaultAccess();
    compare("the brokers' settings", "Cluster", ClusterSettings::brokers, this::compareBrokers);
    compare(
        "the quotas",
        "Cluster",
        ClusterSettings::quotas,
        (from, to) -> compareQuotas(from, to, users));
    compare("the groups' settings", "the groups", ClusterSettings::groups, this::compareGroups);
    compareReplicas();
  }

  List<Difference> differences() {
    return differences;
  }

  /** Returns a warning for each kind of setting that could not be compared. */
  List<String> warnings() {
    return warnings;
  }

  private <T> void compare(
      String what,
      String resource,
      Function<ClusterSettings, Optional<T>> part,
      BiConsumer<T, T> comparison) {
    var from = part.apply(source);
    var to = part.apply(target);
    if (from.isPresent() && to.isPresent()) {
      comparison.accept(from.get(), to.get());
    } else {
      warnings.add(
          "Not verified: %s, which the %s does not show. Grant the command's principal DescribeConfigs on %s."
              .formatted(what, from.isEmpty() ? "source" : "target", resource));
    }
  }

  private void compareDefaultAccess() {
    if (source.allowsEverything() != target.allowsEverything()
        && source.brokers().isPresent()
        && target.brokers().isPresent()) {
      differences.add(
          new Difference(
              "authorizer.class.name",
              target.allowsEverything()
                  ? "Only the source has an authorizer, so anyone who can connect to the target may do anything."
                  : "Only the target has an authorizer, so clients may do only what its ACLs allow.",
              "Give both clusters the same authorizer.class.name"));
    } else if (!(source.allowsEverything() && target.allowsEverything())
        && !(source.deniesByDefault() && target.deniesByDefault())) {
      differences.add(
          new Difference(
              ClusterSettings.ALLOW_EVERYONE,
              "The %s may have %s=true, which opens every resource without an ACL, and Kafka does not show the value."
                  .formatted(
                      target.deniesByDefault() ? "source" : "target",
                      ClusterSettings.ALLOW_EVERYONE),
              "Compare the brokers' configuration files yourself. Sluice can rule the setting out only if no broker has it, all have super.users, and the command's principal has DescribeConfigs on Cluster. Meet these conditions on both clusters"));
    }
  }

  /**
   * Clients already tolerate the value of each source broker, so the target's value is a difference
   * only if it is worse than all of them.
   */
  private void compareBrokers(List<Map<String, String>> from, List<Map<String, String>> to) {
    for (var setting : BrokerSetting.ALL) {
      var originals = from.stream().flatMap(it -> setting.valueOn(it).stream()).toList();
      to.stream()
          .flatMap(it -> setting.valueOn(it).stream())
          .filter(
              value ->
                  !originals.isEmpty()
                      && originals.stream().allMatch(original -> setting.harms(original, value)))
          .findFirst()
          .ifPresent(
              value ->
                  differences.add(
                      new Difference(
                          setting.name(),
                          "The target has %1$s=%2$s, and the source %1$s=%3$s. %4$s."
                              .formatted(
                                  setting.name(), value, originals.getFirst(), setting.effect()),
                          "Give the target's brokers the source's value")));
    }
  }

  private void compareQuotas(
      Map<ClientQuotaEntity, Map<String, Double>> from,
      Map<ClientQuotaEntity, Map<String, Double>> to,
      Set<String> users) {
    var entities = new TreeSet<>(Comparator.comparing(SettingsComparison::nameOf));
    entities.addAll(from.keySet());
    entities.addAll(to.keySet());
    for (var entity : entities) {
      var user = entity.entries().get(ClientQuotaEntity.USER);
      var original = new TreeMap<>(from.getOrDefault(entity, Map.of()));
      var copy = new TreeMap<>(to.getOrDefault(entity, Map.of()));
      // Other tenants' users stay on the source.
      if ((user == null || users.contains(user) || snapshot.scope().prefix().isEmpty())
          && !original.equals(copy)) {
        var selector =
            new TreeMap<>(entity.entries())
                .entrySet().stream()
                    .map(
                        it ->
                            "--entity-type %ss %s"
                                .formatted(
                                    it.getKey().replace("-id", ""),
                                    it.getValue() == null
                                        ? "--entity-default"
                                        : "--entity-name '" + it.getValue() + "'"))
                    .collect(Collectors.joining(" "));
        differences.add(
            describeConfigs(
                "quotas:" + nameOf(entity),
                "The quotas of " + nameOf(entity),
                "Its clients are throttled at other rates",
                selector,
                toText(original),
                toText(copy)));
      }
    }
  }

  private static String nameOf(ClientQuotaEntity entity) {
    return new TreeMap<>(entity.entries())
        .entrySet().stream()
            .map(it -> it.getKey() + "=" + Objects.requireNonNullElse(it.getValue(), "<default>"))
            .collect(Collectors.joining(","));
  }

  private static Map<String, String> toText(Map<String, Double> quotas) {
    var text = new TreeMap<String, String>();
    quotas.forEach(
        (key, value) ->
            text.put(key, BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()));
    return text;
  }

  private void compareGroups(
      Map<String, Map<String, String>> from, Map<String, Map<String, String>> to) {
    from.forEach(
        (group, original) -> {
          var copy = to.getOrDefault(group, Map.of());
          if (!original.equals(copy)) {
            differences.add(
                describeConfigs(
                    "group:" + group,
                    "The settings of group " + group,
                    "Its members get other timeouts",
                    "--entity-type groups --entity-name '" + group + "'",
                    original,
                    copy));
          }
        });
  }

  private static Difference describeConfigs(
      String name,
      String subject,
      String effect,
      String selector,
      Map<String, String> original,
      Map<String, String> copy) {
    var command = new StringBuilder("kafka-configs.sh --alter " + selector);
    if (!original.isEmpty()) {
      command
          .append(" --add-config ")
          .append(
              original.entrySet().stream().map(Object::toString).collect(Collectors.joining(",")));
    }
    var surplus = copy.keySet().stream().filter(key -> !original.containsKey(key)).toList();
    if (!surplus.isEmpty()) {
      command.append(" --delete-config ").append(String.join(",", surplus));
    }
    return new Difference(
        name,
        "%s are %s on the target, and %s on the source. %s."
            .formatted(subject, copy, original, effect),
        "On the target, run `" + command + "`");
  }

  private void compareReplicas() {
    var topology = snapshot.source().topology();
    var reduced =
        topology.topics().keySet().stream()
            .filter(topic -> topology.replicasOf(topic) > snapshot.targetBrokers())
            .toList();
    if (!reduced.isEmpty()) {
      differences.add(
          new Difference(
              "replication.factor",
              "Topic %s%s has a replication factor of %d, but the target's number of brokers is %d."
                  .formatted(
                      reduced.getFirst(),
                      reduced.size() > 1 ? ", like " + (reduced.size() - 1) + " more," : "",
                      topology.replicasOf(reduced.getFirst()),
                      snapshot.targetBrokers()),
              "Add brokers to the target"));
    }
  }
}
