// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigFileChanges;
import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.config.DestructiveConfigs;
import dev.sluice.roller.planner.config.ManagedConfig;
import dev.sluice.roller.planner.config.NodeConfigFingerprint;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.model.SaltedDigest;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** Gathers the inputs for comparing a node with its desired config. Use only on the roll thread. */
final class NodeConfigComparer {

  /** OWASP's recommendation for PBKDF2 with SHA-512. Changing it invalidates saved fingerprints. */
  private static final int SECRET_ITERATIONS = 210_000;

  private static final int MAX_CACHED_DIGESTS = 10_000;

  /**
   * Shared because hashing is slow by design, and {@code roll serve} creates an observer for every
   * poll.
   */
  private static final Map<List<String>, String> DIGESTS = new ConcurrentHashMap<>();

  private final String clusterId;
  private final DesiredConfigSource source;
  private final ConfigKeyCatalog catalog;
  private final Clock clock;

  NodeConfigComparer(
      String clusterId, DesiredConfigSource source, ConfigKeyCatalog catalog, Clock clock) {
    this.clusterId = clusterId;
    this.source = source;
    this.catalog = catalog;
    this.clock = clock;
  }

  /** Compares the config that a node reports with the node's desired config. */
  Observed<ConfigDiff> compare(
      RollNode node,
      Observed<CurrentConfig> current,
      Observed<PlatformStatus> platform,
      RollHistory history,
      ConfigApprovals approvals) {
    Set<ManagedConfig> managed = history.managedConfigs().forNode(node.id());
    try {
      DesiredConfig desired = source.load(node).orElse(null);
      if (desired == null) {
        return Observed.known(
            ConfigDiff.notCompared(managed, current.toOptional(), catalog), clock.instant());
      }
      Optional<Map<String, String>> loadedAtStartup = source.loadedValues(node);
      if (current instanceof Observed.Missing<CurrentConfig>(String reason)) {
        return Observed.missing(reason);
      }
      CurrentConfig config = current.toOptional().orElseThrow();
      ConfigFileChanges fileChanges;
      if (loadedAtStartup.isPresent()) {
        fileChanges = ConfigFileChanges.between(loadedAtStartup.get(), desired.values());
      } else {
        fileChanges = detectChanges(node.id(), desired, config, platform, history);
      }
      ConfigKeyCatalog keys = catalog.adaptTo(config);
      ConfigDiff diff = ConfigDiff.between(desired, config, keys, managed, approvals, fileChanges);
      return current.map(_ -> diff); // The diff is as old as the node's response.
    } catch (IOException e) {
      return Observed.missing(
          "cannot read the desired configuration: " + ParallelProbeRunner.errorMessage(e));
    }
  }

  /**
   * Returns the facts about the desired config that decide whether the node can safely restart with
   * it.
   *
   * @param peers if the node's own config cannot be read, the configs of the nodes with the same
   *     roles
   */
  StartupConfig startupConfig(RollNode node, Observed<ConfigDiff> diff, List<CurrentConfig> peers) {
    DesiredConfig desired = desired(node).orElse(null);
    if (desired == null) {
      return StartupConfig.UNCHANGED;
    }
    boolean votersChange =
        diff instanceof Observed.Known<ConfigDiff>(var known, _)
            && known.restartKeys().contains(DesiredConfig.VOTERS_KEY);
    var voterIds = desired.voterIds();
    if (votersChange && voterIds.isEmpty()) {
      // The new voter list cannot be parsed, so assume the worst: that it names no voter.
      voterIds = Optional.of(Set.of());
    }
    return new StartupConfig(
        voterIds,
        ConfigDiff.destructiveOnPeers(desired, peers, catalog),
        desired.findTypeErrors(catalog),
        Optional.of(digest(desired)));
  }

  /** Returns the desired config if there is one. {@link #compare} reports an unreadable file. */
  Optional<DesiredConfig> desired(RollNode node) {
    try {
      return source.load(node);
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /**
   * Finds the edits to the desired file since the process started. Kafka does not report some
   * values, such as passwords, so this relies on saved hashes and on the file's modification time.
   */
  private ConfigFileChanges detectChanges(
      int nodeId,
      DesiredConfig desired,
      CurrentConfig current,
      Observed<PlatformStatus> platform,
      RollHistory history) {
    if (!(platform instanceof Observed.Known<PlatformStatus>(var process, _))) {
      return new ConfigFileChanges.Undetermined();
    }
    if (!process.isRunning() || process.since().equals(PlatformStatus.UNKNOWN_SINCE)) {
      return new ConfigFileChanges.Undetermined();
    }
    var saved = Optional.ofNullable(history.managedConfigs().fingerprints().get(nodeId));
    boolean savedForThisProcess =
        saved.isPresent() && saved.get().processStartedAt().equals(process.since());
    Map<String, String> savedDigests = savedForThisProcess ? saved.get().digests() : Map.of();
    // Secrets that were hashed together must be hashed together again, or the hashes would differ.
    // They share a saved hash, which therefore serves as the name of their group.
    UnaryOperator<String> groupOfSecret =
        key -> savedDigests.getOrDefault(key, groupOf(key, desired, current));
    Map<String, String> digests = digests(desired.valuesToFingerprint(current), groupOfSecret);
    return ConfigFileChanges.detect(
        new NodeConfigFingerprint(process.since(), digests),
        saved,
        modifiedAtByNodeClock(desired, process),
        history.restartedAt(nodeId, process.since()));
  }

  /** Returns when the desired file changed, for comparison with the process's start time. */
  private Optional<Instant> modifiedAtByNodeClock(DesiredConfig desired, PlatformStatus process) {
    Optional<Instant> modifiedAt = desired.modifiedAt();
    // A time in the future is ignored, because even a restarted process would seem outdated.
    if (modifiedAt.isEmpty() || modifiedAt.get().isAfter(clock.instant())) {
      return Optional.empty();
    }
    // On a node whose clock is ahead, an old process would seem to have loaded a newer file.
    Duration nodeClockLead = Duration.between(process.localSince(), process.since());
    if (nodeClockLead.isPositive()) {
      return Optional.of(modifiedAt.get().plus(nodeClockLead));
    }
    return modifiedAt;
  }

  /**
   * Returns the group of secrets with which this key is hashed. A changed hash does not say which
   * secret was edited. So secrets whose edit needs no restart, because they are ignored or have a
   * dynamic override, get groups of their own. So does each secret whose edit needs an approval.
   */
  private static String groupOf(String key, DesiredConfig desired, CurrentConfig current) {
    if (desired.ignores(key)) {
      return "ignored";
    }
    if (DestructiveConfigs.isHiddenFromComparison(key)) {
      return key;
    }
    CurrentConfigEntry entry = current.entries().get(key);
    boolean overridden =
        entry != null
            && (entry.source() == Source.DYNAMIC_BROKER
                || entry.source() == Source.DYNAMIC_CLUSTER);
    return overridden ? "overridden" : "loaded";
  }

  /**
   * Returns one hash of the whole config. The secrets go through the slow hash first, so that the
   * result offers no fast way to test a guessed password.
   */
  private String digest(DesiredConfig desired) {
    Map<String, String> digests = digests(desired.values(), _ -> "all");
    return SaltedDigest.of(clusterId + String.join("", digests.values()), clusterId, 1);
  }

  /**
   * Returns a hash for each key. The secrets of a group share one slow hash, so the time does not
   * grow with their number, while a guess at any of them still costs a whole slow hash.
   *
   * @param groupOfSecret returns the name of a key's group
   */
  private Map<String, String> digests(
      Map<String, String> values, UnaryOperator<String> groupOfSecret) {
    Map<String, String> digests = new TreeMap<>();
    Map<String, Map<String, String>> groups = new TreeMap<>();
    for (var entry : values.entrySet()) {
      String key = entry.getKey();
      String value = entry.getValue().strip();
      if (catalog.mayBeSecret(key)) {
        groups.computeIfAbsent(groupOfSecret.apply(key), _ -> new TreeMap<>()).put(key, value);
      } else {
        digests.put(key, hash(Map.of(key, value), 1));
      }
    }
    for (Map<String, String> secrets : groups.values()) {
      String shared = hash(secrets, SECRET_ITERATIONS);
      secrets.keySet().forEach(key -> digests.put(key, shared));
    }
    return digests;
  }

  /**
   * Salts with the keys and the cluster ID, which is random, so that values shared by all nodes are
   * hashed once.
   */
  private String hash(Map<String, String> values, int iterations) {
    if (DIGESTS.size() >= MAX_CACHED_DIGESTS) {
      DIGESTS.clear();
    }
    String salt = clusterId + "/" + String.join(",", values.keySet());
    String text = String.join("\0", values.values());
    return DIGESTS.computeIfAbsent(
        List.of(salt, text), _ -> SaltedDigest.of(text, salt, iterations));
  }
}
