package dev.sluice.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.config.ConfigApprovals;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigKeyCatalog;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.config.CurrentConfig;
import dev.sluice.planner.config.CurrentConfigEntry;
import dev.sluice.planner.config.CurrentConfigEntry.Source;
import dev.sluice.planner.config.DesiredConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests config comparison (checklist section 3.4). */
class ParityConfigurationTest {

  private static final String OVERRIDDEN = "log.retention.ms";

  private final Map<String, String> desired = new TreeMap<>();
  private final Map<String, CurrentConfigEntry> actual = new TreeMap<>();

  private ConfigApprovals approvals = ConfigApprovals.NONE;

  static ConfigKeyCatalog table() {
    try (InputStream in =
        ParityConfigurationTest.class.getResourceAsStream("configuration/kafka-4.4.0.tsv")) {
      String text = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      return ConfigKeyCatalog.parse(text.lines().toList());
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    }
  }

  private ParityConfigurationTest want(String key, String value) {
    desired.put(key, value);
    return this;
  }

  private ParityConfigurationTest have(String key, String value, Source source) {
    actual.put(key, new CurrentConfigEntry(value, source));
    return this;
  }

  private ParityConfigurationTest have(String key, String value) {
    return have(key, value, Source.STATIC);
  }

  private ConfigDiff differ(boolean broker, boolean controller) {
    return ConfigDiff.between(
        DesiredConfig.of(desired),
        CurrentConfig.of(actual, broker, controller),
        table(),
        Set.of(),
        approvals);
  }

  private void allowOverwrite(String key) {
    approvals = new ConfigApprovals(Set.of(key), Set.of());
  }

  private ConfigDiff onBroker() {
    return differ(true, false);
  }

  private ConfigDiff onController() {
    return differ(false, true);
  }

  private ConfigDiff onCombined() {
    return differ(true, true);
  }

  private static ConfigOperation.Set set(String key, ConfigUpdateMode scope, String value) {
    return new ConfigOperation.Set(key, scope, value, false);
  }

  @Test
  @Parity({
    "3.4 custom property added",
    "3.4 custom property removed",
    "3.4 custom property kept",
    "3.4 custom property changed"
  })
  void a_key_that_kafka_does_not_know_never_counts() {
    assertThat(want("my.plugin.key", "1").onBroker()).isEqualTo(ConfigDiff.NONE);
    assertThat(have("my.plugin.key", "2").onBroker()).isEqualTo(ConfigDiff.NONE);
    desired.clear();
    assertThat(onBroker()).isEqualTo(ConfigDiff.NONE);
  }

  @Test
  @Parity(value = "3.4 changed present value", better = "Each node gets the value of its own file.")
  void shouldSetChangedValuePerBroker() {
    assertThat(
            want("min.insync.replicas", "1")
                .have("min.insync.replicas", "2")
                .onBroker()
                .operations())
        .containsExactly(set("min.insync.replicas", ConfigUpdateMode.PER_BROKER, "1"));
  }

  @Test
  @Parity("3.4 changed present value to default")
  void nothing_desired_is_the_same_as_the_default() {
    assertThat(have("min.insync.replicas", "1").onBroker()).isEqualTo(ConfigDiff.NONE);
  }

  @Test
  @Parity("3.4 controller configuration on a broker")
  void a_key_that_only_controllers_act_on_does_not_count_on_a_broker() {
    assertThat(quorumKey().onBroker()).isEqualTo(ConfigDiff.NONE);
  }

  @Test
  @Parity("3.4 controller configuration on a combined server")
  void a_key_that_only_controllers_act_on_counts_on_a_combined_server() {
    assertThat(quorumKey().onCombined().readOnly())
        .containsExactly("controller.quorum.fetch.timeout.ms");
  }

  @Test
  @Parity("3.4 controller configuration on a controller")
  void a_key_that_only_controllers_act_on_counts_on_a_controller() {
    assertThat(quorumKey().onController().readOnly())
        .containsExactly("controller.quorum.fetch.timeout.ms");
  }

  private ParityConfigurationTest quorumKey() {
    return want("controller.quorum.fetch.timeout.ms", "5000")
        .have("controller.quorum.fetch.timeout.ms", "2000", Source.DEFAULT);
  }

  @Test
  @Parity("3.4 broker configuration on a combined server")
  void a_key_of_brokers_counts_on_a_combined_server() {
    assertThat(want("log.retention.hours", "72").onCombined().readOnly())
        .containsExactly("log.retention.hours");
  }

  @Test
  @Parity("3.4 broker configuration on a controller")
  void a_key_of_brokers_does_not_count_on_a_controller() {
    assertThat(want("log.retention.hours", "72").onController()).isEqualTo(ConfigDiff.NONE);
  }

  @Test
  @Parity("3.4 dynamic configuration of a controller")
  void a_controller_takes_changes_while_running() {
    ConfigDiff differ = want("max.connections", "1000").onController();
    assertThat(differ.readOnly()).isEmpty();
    assertThat(differ.operations())
        .containsExactly(set("max.connections", ConfigUpdateMode.PER_BROKER, "1000"));
  }

  @Test
  @Parity({
    "3.4 advertised listener on a broker",
    "3.4 advertised listener on a controller",
    "3.4 advertised listener on a combined server",
    "3.4 advertised listener from nothing to default",
    "3.4 advertised listener from non-default to default"
  })
  void what_makes_a_server_this_server_never_counts() {
    want("advertised.listeners", "PLAIN://a:1").want("node.id", "5").have("node.id", "6");
    assertThat(onBroker()).isEqualTo(ConfigDiff.NONE);
    assertThat(onController()).isEqualTo(ConfigDiff.NONE);
    assertThat(onCombined()).isEqualTo(ConfigDiff.NONE);
    desired.clear();
    assertThat(have("advertised.listeners", "PLAIN://a:1").onBroker()).isEqualTo(ConfigDiff.NONE);
  }

  @Test
  @Parity({"3.4 log directories changed", "3.4 log directories from non-default to default"})
  void other_log_directories_need_a_restart() {
    assertThat(want("log.dirs", "/b").have("log.dirs", "/a").onBroker().readOnly())
        .containsExactly("log.dirs");
    desired.clear();
    assertThat(onBroker().readOnly()).containsExactly("log.dirs");
  }

  @Test
  @Parity({"3.4 log directories from default to default", "3.4 log directories unchanged"})
  void the_same_log_directories_are_no_difference() {
    assertThat(want("log.dirs", "/a, /b").have("log.dirs", "/a,/b").onBroker())
        .isEqualTo(ConfigDiff.NONE);
    desired.clear();
    actual.clear();
    assertThat(have("log.dir", "/tmp/kafka-logs", Source.DEFAULT).onBroker())
        .isEqualTo(ConfigDiff.NONE);
  }

  @Test
  @Parity("3.4 inter-broker listener name changed")
  void another_inter_broker_listener_needs_a_restart() {
    assertThat(
            want("inter.broker.listener.name", "B")
                .have("inter.broker.listener.name", "A")
                .onBroker()
                .readOnly())
        .containsExactly("inter.broker.listener.name");
  }

  @Test
  @Parity({
    "3.4 listener security protocol map changed",
    "3.4 listener security protocol map from non-default"
  })
  void another_map_of_protocols_is_set_at_the_broker() {
    String key = "listener.security.protocol.map";
    assertThat(want(key, "A:SSL").have(key, "A:PLAINTEXT").onBroker().operations())
        .containsExactly(set(key, ConfigUpdateMode.PER_BROKER, "A:SSL"));
    actual.clear();
    allowOverwrite(key);
    assertThat(have(key, "A:PLAINTEXT", Source.DYNAMIC_BROKER).onBroker().operations())
        .containsExactly(set(key, ConfigUpdateMode.PER_BROKER, "A:SSL"));
  }

  @Test
  @Parity("3.4 more properties changed")
  void every_key_that_differs_is_named() {
    ConfigDiff differ =
        want("auto.create.topics.enable", "false")
            .want("log.retention.hours", "1")
            .want("num.partitions", "5")
            .onBroker();
    assertThat(differ.readOnly())
        .containsExactly("auto.create.topics.enable", "log.retention.hours", "num.partitions");
  }

  @Test
  @Parity("3.4 default property removed that is not at its default")
  void a_static_value_that_is_not_desired_needs_a_start_without_it() {
    assertThat(have("log.retention.hours", "1").onBroker().readOnly())
        .containsExactly("log.retention.hours");
  }

  @Test
  @Parity(value = "3.4 cluster-wide changed", better = "Each node gets the value of its own file.")
  void shouldSetClusterWideKeysPerBroker() {
    assertThat(
            want("min.insync.replicas", "1")
                .want("log.retention.bytes", "5")
                .have("min.insync.replicas", "2")
                .onBroker()
                .operations())
        .extracting(ConfigOperation::scope)
        .containsExactly(ConfigUpdateMode.PER_BROKER, ConfigUpdateMode.PER_BROKER);
  }

  @Test
  @Parity("3.4 properties of all scopes changed")
  void keys_of_all_scopes_are_kept_apart() {
    ConfigDiff differ =
        want("min.insync.replicas", "2")
            .want("log.retention.bytes", "5")
            .want("listener.security.protocol.map", "A:SSL")
            .want("num.partitions", "5")
            .onBroker();
    assertThat(differ.operations())
        .extracting(ConfigOperation::scope)
        .containsExactlyInAnyOrder(
            ConfigUpdateMode.PER_BROKER, ConfigUpdateMode.PER_BROKER, ConfigUpdateMode.PER_BROKER);
    assertThat(differ.readOnly()).containsExactly("num.partitions");
  }

  @Test
  @Parity("3.4 metrics reporter configuration equal")
  void equal_texts_are_no_difference() {
    assertThat(want("metric.reporters", "a.B").have("metric.reporters", "a.B").onBroker())
        .isEqualTo(ConfigDiff.NONE);
  }

  @Test
  @Parity("3.4 per-broker dynamic configuration set, deleted, unchanged")
  void a_key_of_the_broker_is_set_deleted_and_left_at_the_broker() {
    String key = "cordoned.log.dirs";
    allowOverwrite(key);
    assertThat(want(key, "/a").onBroker().operations())
        .containsExactly(set(key, ConfigUpdateMode.PER_BROKER, "/a"));
    assertThat(have(key, "/a", Source.DYNAMIC_BROKER).onBroker()).isEqualTo(ConfigDiff.NONE);
    desired.clear();
    assertThat(onBroker().operations())
        .containsExactly(new ConfigOperation.Delete(key, ConfigUpdateMode.PER_BROKER));
  }

  @Test
  @Parity(
      value = {"P29", "3.4 cluster-wide configuration set at a broker"},
      better = "An operator's override is reported as drift and changed only on request.")
  void shouldChangeBrokerOverrideOnlyOnRequest() {
    have(OVERRIDDEN, "1000", Source.DYNAMIC_BROKER);
    assertThat(onBroker().operations()).isEmpty();
    allowOverwrite(OVERRIDDEN);
    assertThat(onBroker().operations())
        .containsExactly(new ConfigOperation.Delete(OVERRIDDEN, ConfigUpdateMode.PER_BROKER));
    assertThat(want(OVERRIDDEN, "2000").onBroker().operations())
        .containsExactly(set(OVERRIDDEN, ConfigUpdateMode.PER_BROKER, "2000"));
  }

  @Test
  @Parity({
    "3.4 doubles are equal",
    "3.4 doubles fail to convert",
    "3.4 doubles are ignored when equal",
    "3.4 doubles are updated when not equal"
  })
  void numbers_are_compared_as_numbers() {
    have("log.retention.bytes", "102400000");
    assertThat(want("log.retention.bytes", "1.024E8").onBroker()).isEqualTo(ConfigDiff.NONE);
    assertThat(want("log.retention.bytes", "1.025E8").onBroker().operations()).hasSize(1);
    assertThat(want("log.retention.bytes", "many").onBroker().operations()).hasSize(1);
  }

  @Test
  void a_secret_is_never_compared_and_never_printed() {
    String secret = "hunter2";
    ConfigDiff differ = want("ssl.keystore.password", secret).onBroker();
    assertThat(differ.operations()).isEmpty();
    assertThat(differ.unknown()).containsExactly("ssl.keystore.password");
    ConfigOperation set =
        new ConfigOperation.Set("ssl.keystore.password", ConfigUpdateMode.PER_BROKER, secret, true);
    List<Object> printed = new ArrayList<>(List.of(set, set.sentence(), DesiredConfig.of(desired)));
    printed.add(new CurrentConfigEntry(secret, Source.STATIC));
    printed.add(new RequiredAction.Reconfigure(List.of(set)));
    printed.add(differ);
    assertThat(printed).allSatisfy(each -> assertThat(each.toString()).doesNotContain(secret));
  }

  @Test
  void a_key_with_a_listener_s_prefix_is_what_it_is_without() {
    assertThat(want("listener.name.internal.ssl.keystore.location", "/k").onBroker().operations())
        .containsExactly(
            set("listener.name.internal.ssl.keystore.location", ConfigUpdateMode.PER_BROKER, "/k"));
  }

  @Test
  void shouldKeepClusterDefaultThatIsNotInTheFile() {
    want("log.retention.hours", "168")
        .have(OVERRIDDEN, "2592000000", Source.DYNAMIC_CLUSTER)
        .have("min.insync.replicas", "2", Source.DYNAMIC_CLUSTER);
    assertThat(onBroker().operations()).isEmpty();
  }

  @Test
  void shouldKeepBrokerOverrideThatDiffersFromTheFile() {
    assertThat(
            want(OVERRIDDEN, "1")
                .have(OVERRIDDEN, "2", Source.DYNAMIC_BROKER)
                .onBroker()
                .operations())
        .isEmpty();
  }

  @Test
  void shouldSetValueOnItsOwnNodeOnly() {
    assertThat(want("num.io.threads", "16").onBroker().operations())
        .containsExactly(set("num.io.threads", ConfigUpdateMode.PER_BROKER, "16"));
  }

  @Test
  void shouldNotSetUnresolvedPlaceholder() {
    assertThat(want("num.io.threads", "${file:values:n}").onBroker().operations()).isEmpty();
  }
}
