// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.ConfigChange;
import dev.sluice.roller.planner.config.ConfigChange.Action;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigFileChanges;
import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.KnownHalt;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigApprovalChecksTest {
  private static final ConfigKeyCatalog KEYS = ConfigParityTest.loadCatalog();
  private static final String RETENTION = "log.retention.ms";
  private static final String HOURS = "log.retention.hours";
  private static final String MIN_ISR = "min.insync.replicas";
  private static final String THREADS = "num.io.threads";

  private final MockCluster cluster = MockCluster.create().brokers(1, 2);
  private final Map<String, String> file = new TreeMap<>();
  private final Map<String, CurrentConfigEntry> actual = new TreeMap<>();
  private ConfigFileChanges fileChanges = ConfigFileChanges.between(Map.of(), Map.of());
  private RollPolicy policy = RollPolicy.DEFAULT;
  private ManagedConfigs managed = ManagedConfigs.NONE;

  @ParameterizedTest
  @CsvSource({
    "log.retention.hours, 168, log.retention.hours, 24, true",
    "log.retention.hours, 168, log.retention.minutes, 200, true",
    "log.retention.hours, 168, log.retention.ms, 1000, true",
    "log.retention.hours, -1, log.retention.hours, 9000, true",
    "log.retention.hours, 720, num.partitions, 1, true",
    "log.retention.ms, 2592000000, log.retention.hours, 168, true",
    "log.retention.ms, 1000, log.retention.hours, 1, false",
    "log.retention.hours, 168, log.retention.ms, -1, false",
    "log.retention.bytes, -1, log.retention.bytes, 1000, true",
    "log.retention.bytes, 10, log.retention.bytes, many, true",
    "log.cleanup.policy, compact, num.partitions, 1, true",
    "log.cleanup.policy, delete, log.cleanup.policy, compact, true",
    "min.insync.replicas, 2, num.partitions, 1, true",
    "min.insync.replicas, 1, min.insync.replicas, 2, false",
    "unclean.leader.election.enable, false, unclean.leader.election.enable, TRUE, true",
    "unclean.leader.election.enable, true, num.partitions, 1, false",
    "log.flush.interval.ms, 10, num.partitions, 1, true",
    "log.dirs, '/a,/b', log.dirs, /a, true",
    "node.id, 1, node.id, 2, true",
    "listener.name.a.ssl.client.auth, required, listener.name.a.ssl.client.auth, none, true",
    "listener.name.a.ssl.client.auth, required, ssl.client.auth, required, true",
    "listener.name.a.ssl.client.auth, none, listener.name.a.ssl.client.auth, required, false",
    "remote.log.metadata.manager.class.name, a.B, remote.log.metadata.manager.class.name, a.C, true",
    "process.roles, 'broker,controller', process.roles, broker, true",
    "log.dir, /a, log.dirs, '/a,/b', false"
  })
  void shouldRequireApprovalOnlyForDestructiveChange(
      String oldKey, String oldValue, String newKey, String newValue, boolean destructive) {
    actual.put(oldKey, TestConfigs.entry(oldValue, Source.STATIC));
    file.put(newKey, newValue);
    approve(Set.of(oldKey), Set.of(THREADS));
    assertThat(decide())
        .isInstanceOf(destructive ? RollDecision.Halt.class : RollDecision.Execute.class);
    approve(Set.of(), Set.of(oldKey));
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
  }

  @ParameterizedTest
  @CsvSource({
    "log.retention.hours, 24, log.retention.hours=24, true",
    "log.retention.hours, 24, log.retention.ms=86400000, true",
    "log.retention.hours, 23, log.retention.hours=24, false",
    "log.retention.hours, 24, log.retention.hours=, false",
    "log.retention.hours, 24, log.retention.ms=24, false",
    "log.retention.hours, , log.retention.hours=, true",
    "log.retention.hours, , log.retention.hours=24, false",
    "log.retention.hours, 24, 'log.dirs,log.retention.hours=24', true",
    "log.retention.hours, 24, 'log.dirs=/a,/b,log.retention.hours=24,node.id=', true",
    "log.retention.hours, 24, 'log.dirs,log.retention.minutes', true",
    "log.cleanup.policy, 'compact, delete', 'log.cleanup.policy=compact,delete', true",
    "log.cleanup.policy, 'compact,delete', log.cleanup.policy=compact, false",
    "rsm.config.bucket, b, rsm.config.bucket=b, true",
    "rsm.config.bucket, b, rsm.config.bucket=a, false",
    "allow.everyone.if.no.acl.found, true, allow.everyone.if.no.acl.found=true, true",
    "allow.everyone.if.no.acl.found, true, allow.everyone.if.no.acl.found=, false"
  })
  void shouldApproveOnlyTheNamedValue(
      String key, @Nullable String value, String argument, boolean approved) {
    if (key.equals(HOURS)) {
      actual.put(HOURS, TestConfigs.entry("720", Source.STATIC));
    }
    if (value != null) {
      file.put(key, value);
    }
    policy = policy.withConfigApprovals(ConfigApprovals.parse(Set.of(), List.of(argument)));
    assertThat(decide())
        .isInstanceOf(approved ? RollDecision.Execute.class : RollDecision.Halt.class);
  }

  @Test
  void shouldPrintApprovalThatWorksAndHidesSecrets() {
    file.putAll(Map.of(HOURS, "1", "log.cleanup.policy", "compact, delete"));
    String argument = "log.cleanup.policy=compact, delete,log.retention.hours=1";
    assertThat(decide().message())
        .endsWith("--allow-destructive-config '" + argument + "' to Sluice");
    policy = policy.withConfigApprovals(ConfigApprovals.parse(Set.of(), List.of(argument)));
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
    file.put("rsm.config.secret", "hunter2");
    assertThat(decide().message()).contains("rsm.config.secret=VALUE").doesNotContain("hunter2");
    assertThat(compare().toString()).doesNotContain("hunter2");
  }

  @Test
  void shouldRequireApprovalForHiddenKeyOnlyIfItMayHaveBeenEdited() {
    file.put("rsm.config.bucket", "a");
    actual.put("rsm.config.bucket", new CurrentConfigEntry(null, Map.of(Source.STATIC, ""), true));
    cluster.allOutdated();
    fileChanges = new ConfigFileChanges.Undetermined();
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
    fileChanges = new ConfigFileChanges.Modified();
    assertThat(decide()).isInstanceOf(RollDecision.Halt.class);
  }

  @Test
  void shouldApproveOnlyTheNamedValueAfterRestart() {
    var before = Map.of(HOURS, "720");
    var approvals = ConfigApprovals.parse(Set.of(), List.of(HOURS + "=24", HOURS + "="));
    assertThat(approvals.findUnapproved(before, Map.of(HOURS, "24"))).isEmpty();
    assertThat(approvals.findUnapproved(before, Map.of(HOURS, "168"))).isEmpty();
    assertThat(approvals.findUnapproved(before, Map.of(HOURS, "1")).orElseThrow())
        .endsWith("--allow-destructive-config log.retention.ms=3600000 to Sluice");
  }

  @Test
  void shouldReportOverriddenSynonymAsDrift() {
    // Kafka reports the default as the value of a synonym that is overridden.
    actual.put(HOURS, new CurrentConfigEntry("168", Map.of(Source.STATIC, "24"), false));
    actual.put(RETENTION, TestConfigs.entry("-1", Source.DYNAMIC_CLUSTER));
    file.put(HOURS, "24");
    assertThat(compare().changes())
        .containsExactly(
            new ConfigChange(
                RETENTION,
                HOURS,
                Action.DRIFT,
                Source.DYNAMIC_CLUSTER,
                Source.DYNAMIC_CLUSTER,
                "-1",
                "86400000",
                "-1",
                Optional.empty(),
                false));
    assertThat(decide().message()).startsWith("done").contains("drift", RETENTION);
  }

  @Test
  void shouldNotSucceedWhenClusterDefaultHidesEditedValue() {
    actual.put(THREADS, TestConfigs.entry("12", Source.DYNAMIC_CLUSTER));
    file.put(THREADS, "16");
    assertThat(decide().message())
        .startsWith("halt")
        .contains("--overwrite-dynamic-config " + THREADS);
  }

  @Test
  void shouldNotShadowOperatorValueWithListenerConfig() {
    actual.put("num.network.threads", TestConfigs.entry("4", Source.DYNAMIC_CLUSTER));
    file.put("listener.name.client.num.network.threads", "6");
    assertThat(decide()).isInstanceOf(RollDecision.Halt.class);
  }

  @Test
  void shouldRequireApprovalToDeleteOverrideThatRetainsData() {
    actual.put(RETENTION, TestConfigs.entry("-1", Source.DYNAMIC_BROKER));
    approve(Set.of(HOURS), Set.of());
    assertThat(compare().operations())
        .containsExactly(new ConfigOperation.Delete(RETENTION, ConfigUpdateMode.PER_BROKER));
    assertThat(decide().message()).contains("from -1 to 604800000", "--allow-destructive-config");
  }

  @Test
  void shouldUpdateOwnValueUntilOperatorChangesIt() {
    for (String value : new String[] {"12", "16"}) {
      file.put(THREADS, value);
      assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
      actual.put(THREADS, TestConfigs.entry(value, Source.DYNAMIC_BROKER));
      assertThat(decide()).isInstanceOf(RollDecision.Done.class);
    }
    actual.put(THREADS, TestConfigs.entry("12", Source.DYNAMIC_BROKER));
    assertThat(decide()).isInstanceOf(RollDecision.Halt.class);
    assertThat(managed).isEqualTo(ManagedConfigs.NONE);
  }

  @Test
  void shouldChangeClusterMinIsrOnlyIfAllBrokersAreSelectedAndAgree() {
    actual.put(MIN_ISR, TestConfigs.entry("1", Source.DYNAMIC_CLUSTER));
    approve(Set.of(MIN_ISR), Set.of());
    file.put(MIN_ISR, "1");
    cluster.configDiff(2, compare());
    file.put(MIN_ISR, "2");
    assertThat(decide().message()).contains("different desired values");
    cluster.configDiff(2, compare()).configUnreadable(true, 2);
    assertThat(decide()).isInstanceOf(RollDecision.Wait.class);
    cluster.configUnreadable(false, 2);
    assertThat(decide().message()).contains("set min.insync.replicas for the cluster");
    policy = policy.withSkippedNodes(Set.of(2));
    assertThat(decide().message()).contains("excludes nodes [2]");
  }

  @Test
  void shouldRequireApprovalToRestartWithPlaceholderForRetention() {
    file.put(HOURS, "${env:HOURS}");
    actual.put(HOURS, TestConfigs.entry("1", Source.STATIC));
    assertThat(decide()).isInstanceOf(RollDecision.Done.class);
    assertThat(compare().toString()).doesNotContain("3600000");
    cluster.allOutdated();
    assertThat(decide()).isInstanceOf(RollDecision.Halt.class);
  }

  @Test
  void shouldDropRestartWhenDestructiveChangeAppearsBeforeIt() {
    cluster.allOutdated();
    var action = (RollDecision.Execute) decide();
    file.put(HOURS, "1");
    assertThat(
            Planner.recheck(
                action, cluster.configDiff(1, compare()).snapshot(), RollHistory.EMPTY, policy))
        .isNotEmpty();
  }

  @Test
  void shouldCheckUnselectedNodesOnlyBeforeStartingNodeThatIsDown() {
    file.put(HOURS, "1");
    policy = policy.withSkippedNodes(Set.of(1));
    cluster.allOutdated();
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
    assertThat(decide().nodes().getFirst().configChanges())
        .extracting(ConfigChange::resulting)
        .containsExactly("604800000");
    cluster.notRunning("crashed", 2).configUnreadable(true, 2);
    assertThat(decide().message()).contains("Node 2 is down", "to 3600000");
  }

  @Test
  void shouldEndHaltOnceChangeIsApproved() {
    file.put(HOURS, "1");
    var halt = (RollDecision.Halt) decide();
    var known = new KnownHalt(halt.reason());
    assertThat(known.wouldRecurAfter(decide())).isTrue();
    approve(Set.of(), Set.of(HOURS));
    assertThat(known.wouldRecurAfter(decide())).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"DYNAMIC_BROKER, 32, true", "DYNAMIC_CLUSTER, 3, true", "DYNAMIC_BROKER, 16, false"})
  void shouldNotRestartNodeThatWouldRejectItsDynamicConfigs(
      Source source, String threads, boolean halts) {
    actual.put(THREADS, TestConfigs.entry(threads, source));
    assertThat(decide()).isInstanceOf(RollDecision.Done.class);
    cluster.allOutdated();
    assertThat(decide()).isInstanceOf(halts ? RollDecision.Halt.class : RollDecision.Execute.class);
  }

  @Test
  void shouldMoveThreadCountOverrideInSteps() {
    actual.put(THREADS, TestConfigs.entry("16", Source.DYNAMIC_BROKER));
    approve(Set.of(THREADS), Set.of());
    file.put(THREADS, "64");
    assertThat(compare().operations())
        .containsExactly(
            new ConfigOperation.Set(THREADS, ConfigUpdateMode.PER_BROKER, "32", false));
  }

  @Test
  void shouldCompareStoppedNodeWithItsPeers() {
    var desired = TestConfigs.desired(Map.of(HOURS, "1", "log.dirs", "/own"));
    var defaults = CurrentConfig.of(Map.of(), true, false, DynamicConfigSupport.WITH_LOG_DEFAULTS);
    var updated =
        CurrentConfig.of(
            Map.of(HOURS, TestConfigs.entry("1", Source.STATIC)),
            true,
            false,
            DynamicConfigSupport.WITH_LOG_DEFAULTS);
    assertThat(ConfigDiff.destructiveOnPeers(desired, List.of(defaults), KEYS))
        .extracting(ConfigChange::key)
        .containsExactly(RETENTION);
    assertThat(ConfigDiff.destructiveOnPeers(desired, List.of(defaults, updated), KEYS)).isEmpty();
  }

  @Test
  void shouldNotSucceedWhileValueCannotBeCompared() {
    file.put("super.users", "User:a");
    actual.put("super.users", new CurrentConfigEntry(null, Map.of(Source.STATIC, ""), true));
    fileChanges = new ConfigFileChanges.Undetermined();
    assertThat(decide().message())
        .startsWith("halted")
        .contains("[1]", "super.users", "restart the nodes once", "configuration.ignored");
    cluster.allOutdated();
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
  }

  private void approve(Set<String> overwrite, Set<String> destructive) {
    policy = policy.withConfigApprovals(new ConfigApprovals(overwrite, destructive));
  }

  private ConfigDiff compare() {
    return ConfigDiff.between(
        TestConfigs.desired(file),
        CurrentConfig.of(actual, true, false, DynamicConfigSupport.WITH_LOG_DEFAULTS),
        KEYS,
        managed.forNode(1),
        policy.configApprovals(),
        fileChanges);
  }

  /** Returns the first decision of a new roll in which node 1 has the configuration under test. */
  private RollDecision decide() {
    RollDecision decision =
        Planner.decide(cluster.configDiff(1, compare()).snapshot(), RollHistory.EMPTY, policy);
    managed = managed.after(decision);
    return decision;
  }
}
