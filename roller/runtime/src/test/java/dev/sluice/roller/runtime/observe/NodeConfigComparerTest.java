// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.ConfigChange;
import dev.sluice.roller.planner.config.ConfigChange.Action;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.FollowerStatus;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.runtime.FakeRollCluster;
import dev.sluice.roller.runtime.journal.JournalCodec;
import dev.sluice.roller.runtime.model.RollNode;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("integration")
class NodeConfigComparerTest {
  private static final ConfigKeyCatalog CATALOG = ConfigKeyCatalogLoader.load();
  private static final RollNode NODE = new RollNode(1, Set.of(NodeRole.BROKER), Optional.empty());
  private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");
  private static final String USERS = "super.users";
  private static final CurrentConfigEntry HIDDEN =
      new CurrentConfigEntry(null, Map.of(Source.STATIC, ""), true);

  private final SortedMap<String, String> file = new TreeMap<>(Map.of(USERS, "User:alice"));
  private final Map<String, CurrentConfigEntry> entries = new TreeMap<>(Map.of(USERS, HIDDEN));
  private Set<String> ignored = Set.of();
  private Optional<Instant> modifiedAt = Optional.of(START.minusSeconds(60));
  private Instant startedAt = START;
  private RollHistory history = RollHistory.EMPTY;
  private boolean described = true;
  private Duration nodeClockLead = Duration.ZERO;

  @Test
  void shouldRestartOnceForNewerFileEvenIfNodeClockIsBehind() {
    modifiedAt = Optional.of(START.plusSeconds(60));
    assertThat(actions()).containsExactly(Action.MAYBE_CHANGED);
    requestRestart();
    assertThat(compare().restartKeys()).as("before the restart happens").containsExactly(USERS);
    startedAt = START.plusSeconds(30);
    finishRoll();
    assertThat(actions()).isEmpty();
  }

  @Test
  void shouldCompareFileTimeWithStartTimeIfNodeClockIsAhead() {
    nodeClockLead = Duration.ofHours(1);
    modifiedAt = Optional.of(START.plusSeconds(60));
    assertThat(actions()).containsExactly(Action.MAYBE_CHANGED);
    modifiedAt = Optional.of(START.minusSeconds(60));
    assertThat(actions()).isEmpty();
  }

  @Test
  void shouldWarnOnlyAboutUnknownKeysThatRestartNode() {
    entries.put(
        "log.message.format.version",
        new CurrentConfigEntry("3.0", Map.of(Source.STATIC, "3.0"), false));
    entries.put("removed.typo", HIDDEN);
    entries.put("unchanged.plugin", HIDDEN);
    for (String key :
        List.of(
            "num.io.thread",
            "listener.name.a.ssl.keystore.pasword",
            "listener.name.a.ssl.keystore.password",
            "listener.name.a.plain.sasl.jaas.config",
            "config.providers.file.class",
            "rsm.config.bucket",
            "allow.everyone.if.no.acl.found",
            "log.message.format.version",
            "cordoned.log.dirs",
            "unchanged.plugin")) {
      file.put(key, "1");
    }

    assertThat(compare().changes())
        .filteredOn(ConfigChange::unknownKey)
        .extracting(ConfigChange::key)
        .containsExactly("listener.name.a.ssl.keystore.pasword", "num.io.thread");
  }

  @Test
  void shouldPreferFingerprintToFileTime() {
    finishRoll();
    assertThat(JournalCodec.encode(history.managedConfigs()))
        .contains(USERS)
        .doesNotContain("alice");
    file.put(USERS, "");
    assertThat(actions()).containsExactly(Action.RESTART);
    file.put(USERS, "User:alice");
    modifiedAt = Optional.of(START.plusSeconds(60));
    assertThat(actions()).isEmpty();
    startedAt = START.plusSeconds(30);
    assertThat(actions()).as("another process").containsExactly(Action.MAYBE_CHANGED);
  }

  @Test
  void shouldReportUnverifiedUntilRestartedOrIgnored() {
    modifiedAt = Optional.of(Instant.MAX);
    finishRoll();
    assertThat(actions()).containsExactly(Action.UNVERIFIED);
    ignored = Set.of("super.");
    assertThat(actions()).isEmpty();
    ignored = Set.of();
    requestRestart();
    startedAt = START.plusSeconds(130);
    finishRoll();
    assertThat(actions()).isEmpty();
  }

  @Test
  void shouldDetectAddedAndRemovedKeysWithoutFingerprint() {
    file.clear();
    file.put("my.plugin", "1");
    assertThat(compare().restartKeys()).containsExactly("my.plugin", USERS);
  }

  @Test
  void shouldCompareControllerThatCannotBeDescribed() {
    described = false;
    file.put("max.connections", "5");
    finishRoll();
    assertThat(actions()).isEmpty();
    file.remove("max.connections");
    file.put("metadata.log.dir", "/other");
    assertThat(compare().restartKeys()).containsExactly("max.connections", "metadata.log.dir");
    assertThat(compare().changes())
        .extracting(ConfigChange::destructive)
        .containsExactly(false, true);
  }

  @Test
  void shouldUseKeysAndDefaultsOfNodeVersion() {
    entries.put(
        "num.recovery.threads.per.data.dir",
        new CurrentConfigEntry("1", Map.of(Source.STATIC, "1", Source.DEFAULT, "1"), false));
    entries.put(
        "log.message.format.version",
        new CurrentConfigEntry("3.0", Map.of(Source.STATIC, "3.0"), false));
    file.put("log.message.format.version", "2.8");
    file.put("cordoned.log.dirs", "/a");
    assertThat(compare().restartKeys())
        .containsExactly("cordoned.log.dirs", "log.message.format.version");
    assertThat(compare().operations()).isEmpty();
  }

  @Test
  void shouldRestartOnlyForEditedPlaceholder() {
    entries.put("num.partitions", new CurrentConfigEntry("3", Map.of(Source.STATIC, "3"), false));
    file.put("num.partitions", "${env:A}");
    finishRoll();
    assertThat(compare().restartKeys()).isEmpty();
    file.put("num.partitions", "${env:B}");
    assertThat(compare().restartKeys()).containsExactly("num.partitions");
  }

  @Test
  void shouldRestartForNewKeystoreAndItsPassword() {
    entries.put(
        "ssl.keystore.location",
        new CurrentConfigEntry("/old", Map.of(Source.STATIC, "/old"), false));
    file.put("ssl.keystore.location", "/new");
    assertThat(compare().restartKeys()).containsExactly("ssl.keystore.location");
    file.put("ssl.keystore.password", "secret");
    assertThat(compare().operations()).isEmpty();
    assertThat(compare().restartKeys())
        .containsExactly("ssl.keystore.location", "ssl.keystore.password");
  }

  @Test
  void shouldSaveOneSlowHashForAllSecrets() throws Exception {
    addSecrets("plugin.a", "plugin.b", "ssl.key.password");
    var spec =
        new PBEKeySpec(
            String.join("\0", file.values()).toCharArray(),
            ("cluster/" + String.join(",", file.keySet())).getBytes(StandardCharsets.UTF_8),
            210_000,
            96);
    byte[] hash =
        SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512").generateSecret(spec).getEncoded();

    assertThat(compare().fingerprint().orElseThrow().digests().values())
        .containsOnly(Base64.getEncoder().encodeToString(hash));
  }

  @Test
  void shouldNameAddedSecretButNotClaimToKnowWhichWasEdited() {
    addSecrets("plugin.a");
    finishRoll();
    file.put("plugin.b", "new");
    assertThat(compare().restartKeys()).containsExactly("plugin.b");

    file.remove("plugin.b");
    file.put("plugin.a", "edited");

    assertThat(compare().restartKeys()).containsExactly("plugin.a", USERS);
    assertThat(actions()).containsOnly(Action.MAYBE_CHANGED);
  }

  @Test
  void shouldNotRestartForEditOfIgnoredOrOverriddenSecret() {
    addSecrets("plugin.a", "plugin.b");
    ignored = Set.of("plugin.a");
    var overridden = Map.of(Source.DYNAMIC_BROKER, "", Source.STATIC, "");
    entries.put("plugin.b", new CurrentConfigEntry(null, overridden, true));
    finishRoll();

    file.put("plugin.a", "edited");
    assertThat(actions()).containsExactly(Action.DRIFT);
    file.put("plugin.b", "edited");
    assertThat(actions()).containsExactly(Action.CONFLICT);
  }

  @Test
  void shouldNotRestartWhenUnchangedSecretBecomesIgnored() {
    addSecrets("plugin.a");
    finishRoll();

    ignored = Set.of("plugin.a");

    assertThat(actions()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "replica.fetch.backoff.ms, 50ms",
    "log.retention.hours, 7d",
    "log.retention.ms, 1.5",
    "log.segment.bytes, 4294967296",
    "log.cleaner.min.cleanable.ratio, 50%",
    "num.io.threads, ''",
    "auto.create.topics.enable, yes",
    "listener.name.a.max.connections, 1k"
  })
  void shouldHaltForValueOfWrongTypeUnlessItIsIgnored(String key, String value) {
    file.put(key, value);
    assertThat(decide()).isInstanceOf(RollDecision.Halt.class);
    assertThat(decide().message()).contains("node 1", key + " must be");

    ignored = Set.of(key);
    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
  }

  @ParameterizedTest
  @CsvSource({
    "num.io.threads, ${env:THREADS}",
    "log.retention.bytes, '4294967296 '",
    "log.cleaner.io.max.bytes.per.second, 1.024E8",
    "auto.create.topics.enable, TRUE"
  })
  void shouldAcceptValueThatKafkaCanParse(String key, String value) {
    file.put(key, value);

    assertThat(decide()).isInstanceOf(RollDecision.Execute.class);
  }

  /** Returns the first decision of a roll whose nodes have the desired file. */
  private RollDecision decide() {
    var comparer =
        new NodeConfigComparer(
            "cluster",
            _ -> Optional.of(new DesiredConfig(file, ignored, modifiedAt)),
            CATALOG,
            Clock.systemUTC());
    var cluster = new FakeRollCluster();
    cluster.startupConfig =
        comparer.startupConfig(NODE, Observed.missing("not compared"), List.of());
    return Planner.decide(
        cluster.observe(history, RollPolicy.DEFAULT).snapshot(), history, RollPolicy.DEFAULT);
  }

  private void addSecrets(String... keys) {
    for (String key : keys) {
      file.put(key, "secret");
      entries.put(key, HIDDEN);
    }
  }

  private void requestRestart() {
    RequiredAction restart =
        new RequiredAction.Restart(List.of(new RestartReason.StaticConfigChanged(List.of(USERS))));
    history =
        history.after(
            new RollDecision.Execute(
                START.plusSeconds(120),
                assess(),
                RollStage.BROKER,
                new TreeMap<>(Map.of(1, restart)),
                List.of(),
                List.of(),
                List.of()));
  }

  private void finishRoll() {
    history =
        RollHistory.EMPTY.withManagedConfigs(
            history
                .managedConfigs()
                .after(new RollDecision.Done(START, assess(), List.of(), List.of())));
  }

  private List<NodeAssessment> assess() {
    return List.of(
        new NodeAssessment(
            1,
            NODE.roles(),
            true,
            new NodeState.Ready(),
            new RequiredAction.None(),
            Optional.of(compare()),
            Optional.of(
                new PlatformStatus(ProcessState.RUNNING, startedAt, true, "", "", "", List.of())),
            0,
            false,
            false,
            new NodeChange.Untouched(),
            ServerInfo.UNKNOWN,
            NodeChecks.NONE,
            Optional.empty(),
            FollowerStatus.IN_SYNC));
  }

  private List<Action> actions() {
    return compare().changes().stream().map(ConfigChange::action).toList();
  }

  private ConfigDiff compare() {
    var current =
        described
            ? CurrentConfig.of(entries, true, false, DynamicConfigSupport.WITH_LOG_DEFAULTS)
            : CurrentConfig.UNDESCRIBED_CONTROLLER;
    var process =
        new PlatformStatus(
            ProcessState.RUNNING,
            startedAt.plus(nodeClockLead),
            true,
            "",
            "",
            "",
            List.of(),
            Optional.empty(),
            startedAt,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    var result =
        new NodeConfigComparer(
                "cluster",
                _ -> Optional.of(new DesiredConfig(file, ignored, modifiedAt)),
                CATALOG,
                Clock.systemUTC())
            .compare(
                NODE,
                Observed.known(current, START),
                Observed.known(process, START),
                history,
                ConfigApprovals.NONE);
    return ((Observed.Known<ConfigDiff>) result).value();
  }
}
