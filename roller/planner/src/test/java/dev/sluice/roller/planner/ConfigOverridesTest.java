// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.config.CurrentConfigEntry.Source.DYNAMIC_BROKER;
import static dev.sluice.roller.planner.config.CurrentConfigEntry.Source.DYNAMIC_CLUSTER;
import static dev.sluice.roller.planner.config.CurrentConfigEntry.Source.STATIC;
import static dev.sluice.roller.planner.config.DynamicConfigSupport.WITHOUT_LOG_DEFAULTS;
import static dev.sluice.roller.planner.config.DynamicConfigSupport.WITH_LOG_DEFAULTS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.ConfigConflict;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigFileChanges;
import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.planner.config.ManagedConfig;
import dev.sluice.roller.planner.config.OriginalConfig;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which edits Sluice applies dynamically, and what it does about the other overrides. */
class ConfigOverridesTest {
  private static final ConfigKeyCatalog KEYS = ConfigParityTest.loadCatalog();
  private static final String MAX_BYTES = "message.max.bytes";
  private static final String MIN_ISR = "min.insync.replicas";
  private static final String HOURS = "log.retention.hours";
  private static final String RETENTION = "log.retention.ms";
  private static final String CLIENT_AUTH = "listener.name.a.ssl.client.auth";
  private static final String KEYSTORE = "listener.name.a.ssl.keystore.location";
  private static final String PASSWORD = "listener.name.a.ssl.keystore.password";
  private static final String REMOVAL = "--delete-config ";

  private final MockCluster cluster = MockCluster.create().brokers(1, 2);
  private final Map<String, String> loaded = new TreeMap<>();
  private final Map<String, String> file = new TreeMap<>();
  private final Map<String, Map<Source, String>> stored = new TreeMap<>();
  private final Set<ManagedConfig> managed = new HashSet<>();
  private DynamicConfigSupport support = WITH_LOG_DEFAULTS;
  private ConfigApprovals approvals = ConfigApprovals.NONE;
  private boolean broker = true;

  @ParameterizedTest
  @CsvSource({
    "num.io.threads, NONE, false",
    "num.io.threads, WITHOUT_LOG_DEFAULTS, true",
    "max.connections, WITHOUT_LOG_DEFAULTS, true",
    "log.cleaner.backoff.ms, WITHOUT_LOG_DEFAULTS, true",
    "log.cleaner.min.compaction.lag.ms, WITHOUT_LOG_DEFAULTS, false",
    "min.insync.replicas, WITHOUT_LOG_DEFAULTS, false",
    "message.max.bytes, NONE, false",
    "message.max.bytes, WITHOUT_LOG_DEFAULTS, false",
    "message.max.bytes, WITH_LOG_DEFAULTS, true"
  })
  void shouldUpdateOnlyWhatTheReleaseIsKnownToApply(
      String key, DynamicConfigSupport release, boolean updates) {
    support = release;
    file.put(key, "12");
    assertThat(compare().operations()).hasSize(updates ? 1 : 0);
    assertThat(compare().restartKeys()).hasSize(updates ? 0 : 1);
  }

  @Test
  void shouldRestartControllerForMinIsrButNotAskToApproveItsRetention() {
    broker = false;
    file.putAll(Map.of(MIN_ISR, "2", HOURS, "1"));
    assertThat(compare().restartKeys()).containsExactly(HOURS, MIN_ISR);
    assertThat(compare().changes()).noneMatch(change -> change.destructive());
  }

  @ParameterizedTest
  @CsvSource({"DYNAMIC_BROKER, message.max.bytes", "DYNAMIC_CLUSTER, min.insync.replicas"})
  void shouldNeitherChangeNorAdviseLogDefaultOnOldKafka(Source source, String key) {
    support = WITHOUT_LOG_DEFAULTS;
    override(key, source, "2");
    assertThat(decide().message()).startsWith("done").contains("drift");
    file.put(key, "3");
    approvals = new ConfigApprovals(Set.of(key), Set.of(key));
    assertThat(compare().operations()).isEmpty();
    assertThat(halt()).contains("Kafka 3.9").doesNotContain("kafka-configs", "--overwrite");
    file.put(key, "2");
    assertThat(compare().operations()).isEmpty();
    assertThat(compare().restartKeys()).containsExactly(key);
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
  }

  @Test
  void shouldNotRestoreLogDefaultOnOldKafka() {
    override(MAX_BYTES, DYNAMIC_BROKER, "2");
    var originals =
        List.of(
            new OriginalConfig(MAX_BYTES, ConfigUpdateMode.PER_BROKER, Optional.empty(), false));
    assertThat(compare().restoring(originals).operations()).hasSize(1);
    support = WITHOUT_LOG_DEFAULTS;
    ConfigDiff rollback = compare().restoring(originals);
    assertThat(rollback.operations()).isEmpty();
    assertThat(rollback.conflicts()).extracting(ConfigConflict::key).containsExactly(MAX_BYTES);
  }

  @Test
  void shouldNotChangeClusterMinIsrWhileAnyBrokerIsOld() {
    override(MIN_ISR, DYNAMIC_CLUSTER, "1");
    approvals = new ConfigApprovals(Set.of(MIN_ISR), Set.of());
    file.put(MIN_ISR, "2");
    support = WITHOUT_LOG_DEFAULTS;
    cluster.configDiff(2, compare());
    support = WITH_LOG_DEFAULTS;
    assertThat(halt()).contains("cluster-wide", "node 2", "Upgrade every broker first");
  }

  @Test
  void shouldWarnUntilOldBrokerHasStartedWithRetentionInMilliseconds() {
    support = WITHOUT_LOG_DEFAULTS;
    unedited(HOURS, "720");
    override("num.io.threads", DYNAMIC_BROKER, "8");
    assertThat(compare().warning()).isEmpty();
    override("log.cleaner.min.cleanable.ratio", DYNAMIC_CLUSTER, "0.1");
    assertThat(compare().warning().orElseThrow()).contains("log.retention.ms=2592000000");
    assertThat(ConfigDiff.notCompared(Set.of(), Optional.of(current()), KEYS).warning())
        .isEqualTo(compare().warning());
    file.put(RETENTION, "2592000000");
    assertThat(compare().warning().orElseThrow())
        .contains("only after a restart")
        .doesNotContain("Add ");
    unedited(RETENTION, "2592000000");
    assertThat(compare().warning()).isEmpty();
  }

  @Test
  void shouldNotLoadRetentionThatOldBrokerWouldIgnore() {
    support = WITHOUT_LOG_DEFAULTS;
    override(MAX_BYTES, DYNAMIC_BROKER, "2");
    unedited(HOURS, "720");
    file.put(HOURS, "1440");
    assertThat(halt()).contains("give the retention as log.retention.ms");
    file.put(HOURS, "720");
    loaded.put(RETENTION, "2592000000");
    assertThat(halt()).contains("give the retention as log.retention.ms");
  }

  @Test
  void shouldRestartForValueThatIsOnlyDynamic() {
    override(CLIENT_AUTH, DYNAMIC_BROKER, "required");
    file.put(CLIENT_AUTH, "required");
    assertThat(compare().restartKeys()).containsExactly(CLIENT_AUTH);
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
  }

  @Test
  void shouldAskToApproveKeyAsFileSpellsIt() {
    loaded.put(HOURS, "720");
    file.put(HOURS, "48");
    assertThat(halt()).contains("--allow-destructive-config " + HOURS + "=48");
  }

  @Test
  void shouldRequireApprovalForRestartThatAppliesWeakerOverride() {
    loaded.put(CLIENT_AUTH, "required");
    override(CLIENT_AUTH, DYNAMIC_BROKER, "none");
    file.put(CLIENT_AUTH, "none");
    assertThat(halt()).contains("--allow-destructive-config " + CLIENT_AUTH + "=none");
  }

  @ParameterizedTest
  @CsvSource({
    "listener.name.a.ssl.keystore.location, /b, /b, /c, DYNAMIC_BROKER, true",
    "listener.name.a.ssl.client.auth, requested, none, required, DYNAMIC_BROKER, true",
    "listener.name.a.ssl.client.auth, none, required, requested, DYNAMIC_BROKER, false",
    "listener.name.a.ssl.client.auth, required, required, none, DYNAMIC_BROKER, true",
    "listeners, A://:1, 'A://:1,B://:2', A://:3, DYNAMIC_BROKER, false",
    "producer.id.expiration.ms, 1, 2, 3, DYNAMIC_BROKER, false",
    "producer.id.expiration.ms, 2, 1, 3, DYNAMIC_CLUSTER, false"
  })
  void shouldHaltWhenOverrideHidesEditAndPrintOnlyHarmlessRemoval(
      String key, String before, String dynamic, String after, Source source, boolean removable) {
    unedited(key, before);
    override(key, source, dynamic);
    assertThat(decide()).isInstanceOf(RollDecision.Done.class);
    file.put(key, after);
    approvals = new ConfigApprovals(Set.of(key), Set.of(key));
    assertThat(halt().contains("--entity-name 1 " + REMOVAL + key)).isEqualTo(removable);
  }

  @Test
  void shouldHaltWhenListenerOverrideHidesEditWithoutPrefix() {
    unedited("ssl.keystore.location", "/a");
    override(KEYSTORE, DYNAMIC_BROKER, "/b");
    assertThat(decide().message()).startsWith("done").contains("drift");
    file.put("ssl.keystore.location", "/c");
    assertThat(halt()).contains("overrides " + KEYSTORE);
  }

  @Test
  void shouldHaltWhenFileNoLongerHasValueThatEarlierSluiceSet() {
    unedited(KEYSTORE, "/a");
    override(KEYSTORE, DYNAMIC_BROKER, "/b");
    managed.add(new ManagedConfig(KEYSTORE, "/b"));
    assertThat(halt()).contains(REMOVAL + KEYSTORE);
  }

  @ParameterizedTest
  @CsvSource({
    "listener.name.a.ssl.keystore.password, true",
    "ssl.keystore.password, true",
    "ssl.key.password, true",
    "listener.name.b.ssl.keystore.password, false",
    "ssl.truststore.password, false"
  })
  void shouldHaltWhenPasswordOfOverriddenKeystoreIsEdited(String key, boolean halts) {
    override(KEYSTORE, DYNAMIC_BROKER, "/b");
    unedited(KEYSTORE, "/b");
    loaded.put(key, "old");
    file.put(key, "new");
    assertThat(decide().message().contains(REMOVAL + KEYSTORE)).isEqualTo(halts);
  }

  @Test
  void shouldNotAdviseRemovalThatBringsBackEarlierStore() {
    override(KEYSTORE, DYNAMIC_BROKER, "/b");
    loaded.put(KEYSTORE, "/a");
    file.put(KEYSTORE, "/c");
    assertThat(halt()).contains("put the dynamic value into the file").doesNotContain(REMOVAL);
  }

  @Test
  void shouldNotAdviseRemovingKeystoreWithoutItsUnreadablePassword() {
    override(KEYSTORE, DYNAMIC_BROKER, "/a");
    override(PASSWORD, DYNAMIC_BROKER, "");
    loaded.put(KEYSTORE, "/a");
    file.put(KEYSTORE, "/c");
    assertThat(halt()).contains(KEYSTORE + "," + PASSWORD).doesNotContain(REMOVAL);
  }

  @Test
  void shouldNotLetRestartTurnConflictIntoDrift() {
    override("num.io.threads", DYNAMIC_BROKER, "12");
    file.put("num.io.threads", "16");
    cluster.allOutdated();
    assertThat(halt()).contains("--overwrite-dynamic-config num.io.threads");
  }

  @Test
  void shouldNotRestartForByteOrderMarkThatKafkaHasReadAsKey() {
    loaded.put("\u00ef\u00bb\u00bf#", "Licensed to the Apache Software Foundation");
    assertThat(compare().restartKeys()).isEmpty();
  }

  private void unedited(String key, String value) {
    loaded.put(key, value);
    file.put(key, value);
  }

  private void override(String key, Source source, String value) {
    stored.computeIfAbsent(key, _ -> new EnumMap<>(Source.class)).put(source, value);
  }

  private CurrentConfig current() {
    Map<String, CurrentConfigEntry> entries = new TreeMap<>();
    Set<String> keys = new HashSet<>(stored.keySet());
    keys.addAll(loaded.keySet());
    for (String key : keys) {
      Map<Source, String> bySource = new TreeMap<>(stored.getOrDefault(key, Map.of()));
      if (loaded.containsKey(key)) {
        bySource.put(STATIC, loaded.get(key));
      }
      String value = bySource.values().iterator().next();
      entries.put(key, new CurrentConfigEntry(value, bySource, KEYS.mayBeSecret(key)));
    }
    return CurrentConfig.of(entries, broker, !broker, support);
  }

  private ConfigDiff compare() {
    var edits = ConfigFileChanges.between(loaded, file);
    return ConfigDiff.between(
        TestConfigs.desired(file), current(), KEYS, managed, approvals, edits);
  }

  private RollDecision decide() {
    var policy = RollPolicy.DEFAULT.withConfigApprovals(approvals);
    return Planner.decide(cluster.configDiff(1, compare()).snapshot(), RollHistory.EMPTY, policy);
  }

  private String halt() {
    assertThat(decide()).isInstanceOf(RollDecision.Halt.class);
    return decide().message();
  }
}
