// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigFileChanges;
import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.planner.model.RequiredAction;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests config comparison (checklist section 3.4). */
class ConfigParityTest {

  private static final String OVERRIDDEN = "log.retention.ms";

  private final Map<String, String> desired = new TreeMap<>();
  private final Map<String, CurrentConfigEntry> actual = new TreeMap<>();

  private final Map<String, String> loaded = new TreeMap<>();
  private ConfigApprovals approvals = ConfigApprovals.NONE;

  static ConfigKeyCatalog loadCatalog() {
    try (InputStream in = ConfigParityTest.class.getResourceAsStream("config/kafka-4.4.0.tsv")) {
      String text = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      return ConfigKeyCatalog.parse(text.lines().toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ConfigParityTest withDesired(String key, String value) {
    desired.put(key, value);
    return this;
  }

  private ConfigParityTest withCurrent(String key, String value, Source source) {
    actual.put(key, TestConfigs.entry(value, source));
    return this;
  }

  private ConfigParityTest withCurrent(String key, String value) {
    return withCurrent(key, value, Source.STATIC);
  }

  private ConfigDiff diff(boolean broker, boolean controller) {
    return ConfigDiff.between(
        TestConfigs.desired(desired),
        CurrentConfig.of(actual, broker, controller, DynamicConfigSupport.WITH_LOG_DEFAULTS),
        loadCatalog(),
        Set.of(),
        approvals,
        ConfigFileChanges.between(loaded, desired));
  }

  private void allowOverwrite(String key) {
    approvals = new ConfigApprovals(Set.of(key), Set.of());
  }

  private ConfigDiff brokerDiff() {
    return diff(true, false);
  }

  private ConfigDiff controllerDiff() {
    return diff(false, true);
  }

  private ConfigDiff combinedDiff() {
    return diff(true, true);
  }

  private static ConfigOperation.Set set(String key, ConfigUpdateMode scope, String value) {
    return new ConfigOperation.Set(key, scope, value, false);
  }

  /** Differs from Strimzi. The comparison itself detects the change and restarts the node. */
  @Test
  void shouldRestartWhenPluginConfigChanges() {
    String key = "my.plugin.key";
    assertThat(withDesired(key, "1").brokerDiff().restartKeys()).containsExactly(key);
    loaded.put(key, "1");
    assertThat(withCurrent(key, "").brokerDiff()).isEqualTo(ConfigDiff.NONE);
    assertThat(withDesired(key, "2").brokerDiff().restartKeys()).containsExactly(key);
    desired.clear();
    assertThat(brokerDiff().restartKeys()).containsExactly(key);
  }

  /** Differs from Strimzi. The value is set per broker, from each node's own properties file. */
  @Test
  void shouldSetChangedValuePerBroker() {
    assertThat(
            withDesired("min.insync.replicas", "1")
                .withCurrent("min.insync.replicas", "2")
                .brokerDiff()
                .operations())
        .containsExactly(set("min.insync.replicas", ConfigUpdateMode.PER_BROKER, "1"));
  }

  @Test
  void shouldTreatUnsetConfigAsDefault() {
    assertThat(withCurrent("min.insync.replicas", "1").brokerDiff()).isEqualTo(ConfigDiff.NONE);
  }

  /** Differs from Strimzi. Kafka does not declare which role reads a key. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "controller.quorum.request.timeout.ms",
        "delegation.token.max.lifetime.ms",
        "group.max.size",
        "log.retention.hours"
      })
  void shouldRestartEveryRoleForEditedKey(String key) {
    withDesired(key, "5000");
    assertThat(List.of(brokerDiff(), controllerDiff(), combinedDiff()))
        .allSatisfy(diff -> assertThat(diff.restartKeys()).containsExactly(key));
  }

  @Test
  void shouldUpdateControllerDynamically() {
    ConfigDiff diff = withDesired("max.connections", "1000").controllerDiff();
    assertThat(diff.restartKeys()).isEmpty();
    assertThat(diff.operations())
        .containsExactly(set("max.connections", ConfigUpdateMode.PER_BROKER, "1000"));
  }

  /**
   * Differs from Strimzi. A change restarts the node, unless a shared file leaves the key to the
   * platform.
   */
  @Test
  void shouldRestartWhenAdvertisedListenersChange() {
    String key = "advertised.listeners";
    withCurrent(key, "PLAIN://a:1").withCurrent("node.id", "5").withCurrent("broker.id", "5");
    assertThat(brokerDiff()).isEqualTo(ConfigDiff.NONE);
    assertThat(withDesired("node.id", "5").brokerDiff().restartKeys()).containsExactly(key);
    withDesired(key, "PLAIN://b:1");
    assertThat(List.of(brokerDiff(), controllerDiff(), combinedDiff()))
        .allSatisfy(diff -> assertThat(diff.restartKeys()).containsExactly(key));
  }

  @Test
  void shouldRequireRestartWhenLogDirsChange() {
    assertThat(
            withDesired("log.dirs", "/b").withCurrent("log.dirs", "/a").brokerDiff().restartKeys())
        .containsExactly("log.dirs");
    desired.clear();
    assertThat(brokerDiff().restartKeys()).containsExactly("log.dirs");
  }

  @Test
  void shouldIgnoreEquivalentLogDirs() {
    assertThat(withDesired("log.dirs", "/a, /b").withCurrent("log.dirs", "/a,/b").brokerDiff())
        .isEqualTo(ConfigDiff.NONE);
    desired.clear();
    actual.clear();
    assertThat(withCurrent("log.dir", "/tmp/kafka-logs", Source.DEFAULT).brokerDiff())
        .isEqualTo(ConfigDiff.NONE);
  }

  @Test
  void shouldRequireRestartWhenInterBrokerListenerChanges() {
    assertThat(
            withDesired("inter.broker.listener.name", "B")
                .withCurrent("inter.broker.listener.name", "A")
                .brokerDiff()
                .restartKeys())
        .containsExactly("inter.broker.listener.name");
  }

  /** Differs from Strimzi. Kafka accepts dynamic values for these keys, but may not apply them. */
  @ParameterizedTest
  @CsvSource({
    "listener.security.protocol.map, A:SSL",
    "listener.name.internal.ssl.keystore.location, /k",
    "listener.name.internal.ssl.client.auth, required",
    "listener.name.internal.max.connections, 5",
    "sasl.enabled.mechanisms, PLAIN",
    "metric.reporters, a.B",
    "num.recovery.threads.per.data.dir, 3"
  })
  void shouldRestartForUnlistedDynamicKey(String key, String value) {
    ConfigDiff diff = withDesired(key, value).brokerDiff();
    assertThat(diff.operations()).isEmpty();
    assertThat(diff.restartKeys()).containsExactly(key);
  }

  @Test
  void shouldRestartWhenFlushSchedulerChangesBesideFlushInterval() {
    withDesired("log.flush.interval.ms", "10").withCurrent("log.flush.interval.ms", "10");
    assertThat(withDesired("log.flush.scheduler.interval.ms", "5").brokerDiff().restartKeys())
        .containsExactly("log.flush.scheduler.interval.ms");
  }

  @Test
  void shouldListEveryChangedConfig() {
    ConfigDiff diff =
        withDesired("auto.create.topics.enable", "false")
            .withDesired("log.retention.hours", "1")
            .withDesired("num.partitions", "5")
            .brokerDiff();
    assertThat(diff.restartKeys())
        .containsExactly("auto.create.topics.enable", "log.retention.hours", "num.partitions");
  }

  @Test
  void shouldRequireRestartWhenStaticConfigIsRemoved() {
    assertThat(withCurrent("log.retention.hours", "1").brokerDiff().restartKeys())
        .containsExactly("log.retention.hours");
  }

  /** Differs from Strimzi. The value is set per broker, from each node's own properties file. */
  @Test
  void shouldSetClusterWideKeysPerBroker() {
    assertThat(
            withDesired("min.insync.replicas", "1")
                .withDesired("log.retention.bytes", "5")
                .withCurrent("min.insync.replicas", "2")
                .brokerDiff()
                .operations())
        .extracting(ConfigOperation::scope)
        .containsExactly(ConfigUpdateMode.PER_BROKER, ConfigUpdateMode.PER_BROKER);
  }

  @Test
  void shouldSeparateDynamicAndReadOnlyChanges() {
    ConfigDiff diff =
        withDesired("min.insync.replicas", "2")
            .withDesired("log.retention.bytes", "5")
            .withDesired("max.connections", "5")
            .withDesired("num.partitions", "5")
            .brokerDiff();
    assertThat(diff.operations())
        .extracting(ConfigOperation::scope)
        .containsExactlyInAnyOrder(
            ConfigUpdateMode.PER_BROKER, ConfigUpdateMode.PER_BROKER, ConfigUpdateMode.PER_BROKER);
    assertThat(diff.restartKeys()).containsExactly("num.partitions");
  }

  @Test
  void shouldIgnoreEqualValues() {
    assertThat(
            withDesired("metric.reporters", "a.B")
                .withCurrent("metric.reporters", "a.B")
                .brokerDiff())
        .isEqualTo(ConfigDiff.NONE);
  }

  @Test
  void shouldSetKeepAndDeletePerBrokerConfig() {
    String key = "max.connections.per.ip.overrides";
    allowOverwrite(key);
    assertThat(withDesired(key, "/a").brokerDiff().operations())
        .containsExactly(set(key, ConfigUpdateMode.PER_BROKER, "/a"));
    ConfigDiff unchanged = withCurrent(key, "/a", Source.DYNAMIC_BROKER).brokerDiff();
    assertThat(unchanged)
        .usingRecursiveComparison()
        .ignoringFields("stored")
        .isEqualTo(ConfigDiff.NONE);
    assertThat(unchanged.stored())
        .containsExactly(new ConfigOperation.Set(key, ConfigUpdateMode.PER_BROKER, "/a", false));
    desired.clear();
    assertThat(brokerDiff().operations())
        .containsExactly(new ConfigOperation.Delete(key, ConfigUpdateMode.PER_BROKER));
  }

  /**
   * Differs from Strimzi. An operator's override is reported as drift and changed only on request.
   */
  @Test
  void shouldChangeBrokerOverrideOnlyOnRequest() {
    withCurrent(OVERRIDDEN, "1000", Source.DYNAMIC_BROKER);
    assertThat(brokerDiff().operations()).isEmpty();
    allowOverwrite(OVERRIDDEN);
    assertThat(brokerDiff().operations())
        .containsExactly(new ConfigOperation.Delete(OVERRIDDEN, ConfigUpdateMode.PER_BROKER));
    assertThat(withDesired(OVERRIDDEN, "2000").brokerDiff().operations())
        .containsExactly(set(OVERRIDDEN, ConfigUpdateMode.PER_BROKER, "2000"));
  }

  @Test
  void shouldCompareNumbersByValue() {
    withCurrent("log.retention.bytes", "102400000");
    assertThat(withDesired("log.retention.bytes", "1.024E8").brokerDiff())
        .isEqualTo(ConfigDiff.NONE);
    assertThat(withDesired("log.retention.bytes", "1.025E8").brokerDiff().operations()).hasSize(1);
    assertThat(withDesired("log.retention.bytes", "many").brokerDiff().operations()).hasSize(1);
  }

  @Test
  void shouldNotSetOrPrintSecrets() {
    String secret = "hunter2";
    ConfigDiff diff = withDesired("ssl.keystore.password", secret).brokerDiff();
    assertThat(diff.operations()).isEmpty();
    assertThat(diff.restartKeys()).containsExactly("ssl.keystore.password");
    ConfigOperation set =
        new ConfigOperation.Set("ssl.keystore.password", ConfigUpdateMode.PER_BROKER, secret, true);
    List<Object> printed =
        new ArrayList<>(List.of(set, set.message(), TestConfigs.desired(desired)));
    printed.add(TestConfigs.entry(secret, Source.STATIC));
    printed.add(new RequiredAction.Reconfigure(List.of(set)));
    printed.add(diff);
    assertThat(printed).allSatisfy(value -> assertThat(value.toString()).doesNotContain(secret));
  }

  @Test
  void shouldKeepClusterDefaultThatIsNotInTheFile() {
    withDesired("log.retention.hours", "168")
        .withCurrent(OVERRIDDEN, "2592000000", Source.DYNAMIC_CLUSTER)
        .withCurrent("min.insync.replicas", "2", Source.DYNAMIC_CLUSTER);
    assertThat(brokerDiff().operations()).isEmpty();
  }

  @Test
  void shouldKeepBrokerOverrideThatDiffersFromTheFile() {
    assertThat(
            withDesired(OVERRIDDEN, "1")
                .withCurrent(OVERRIDDEN, "2", Source.DYNAMIC_BROKER)
                .brokerDiff()
                .operations())
        .isEmpty();
  }

  @Test
  void shouldSetValueOnItsOwnNodeOnly() {
    assertThat(withDesired("num.io.threads", "16").brokerDiff().operations())
        .containsExactly(set("num.io.threads", ConfigUpdateMode.PER_BROKER, "16"));
  }

  @Test
  void shouldNotSetUnresolvedPlaceholder() {
    assertThat(withDesired("num.io.threads", "${file:values:n}").brokerDiff().operations())
        .isEmpty();
  }
}
