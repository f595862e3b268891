// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.users;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.proxy.runtime.login.ScramVerifier;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The SCRAM users that result from a cluster's latest metadata snapshot and the log after it.
 *
 * @param lastOffset where the dump ends; nothing in it shows whether the log continues
 */
record ScramHistory(Map<String, List<ScramVerifier>> users, long lastOffset, Instant lastTime) {

  private static final Duration MAX_AGE = Duration.ofHours(1);

  /**
   * Fails unless the history is recent. Even an idle controller writes twice a second (KIP-835), so
   * an old last record means that the dump is outdated or has lost its end.
   */
  void requireRecent(Instant now) {
    if (lastTime.isBefore(now.minus(MAX_AGE))) {
      throw new CommandFailedException(
          "The dump ends at %s, more than %d minutes ago, so it may have users or passwords that were removed since. Make a new dump on the active controller, including the newest .log file. With metadata.max.idle.interval.ms=0, create a topic first."
              .formatted(lastTime, MAX_AGE.toMinutes()));
    }
  }

  /** Fails if there is a gap, which could hide a removal or a new password. */
  static ScramHistory replay(List<Path> dumps) {
    var logs = dumps.stream().flatMap(file -> DumpedLog.read(file).stream()).toList();
    // A bootstrap snapshot ends at 0. Its records count only if a controller has written them to
    // the log.
    var snapshot =
        logs.stream()
            .filter(log -> log.isSnapshot() && log.endOffset() > 0)
            .max(Comparator.comparingLong(DumpedLog::endOffset));
    long start = snapshot.map(DumpedLog::endOffset).orElse(0L);
    var segments =
        logs.stream()
            .filter(log -> !log.isSnapshot() && log.endOffset() >= start)
            .sorted(Comparator.comparingLong(DumpedLog::startOffset))
            .toList();
    if (segments.isEmpty()) {
      throw missing("the log from offset " + start);
    }
    var changes = new TreeMap<Long, JsonNode>();
    long end = start;
    var time = snapshot.map(DumpedLog::lastTime).orElse(Instant.EPOCH);
    for (var segment : segments) {
      if (segment.startOffset() > end) {
        throw missing("offsets " + end + " to " + (segment.startOffset() - 1));
      }
      long from = Math.max(start, segment.startOffset());
      long to = Math.min(end, segment.endOffset());
      if (!changes.subMap(from, to).equals(segment.records().subMap(from, to))) {
        throw new CommandFailedException(
            "The dumps disagree about offsets %d to %d. Use the files of one node."
                .formatted(from, to - 1));
      }
      if (segment.endOffset() > end) {
        changes.putAll(segment.records().tailMap(end));
        end = segment.endOffset();
        time = segment.lastTime();
      }
    }
    var users = new TreeMap<String, List<ScramVerifier>>();
    snapshot.ifPresent(log -> apply(log.records(), users));
    apply(changes, users);
    if (users.isEmpty()) {
      throw new CommandFailedException(
          "The dump has no SCRAM users as of offset " + (end - 1) + ".");
    }
    return new ScramHistory(users, end - 1, time);
  }

  private static CommandFailedException missing(String what) {
    return new CommandFailedException(
        "The dump lacks %s, where users may have changed. Dump all .checkpoint and .log files in __cluster_metadata-0."
            .formatted(what));
  }

  private static void apply(
      SortedMap<Long, JsonNode> records, Map<String, List<ScramVerifier>> users) {
    Map<String, List<ScramVerifier>> beforeTransaction = null; // KIP-868
    for (var entry : records.entrySet()) {
      var data = entry.getValue().path("data");
      try {
        switch (entry.getValue().path("type").asText()) {
          case "USER_SCRAM_CREDENTIAL_RECORD" -> replace(data, List.of(verifierOf(data)), users);
          case "REMOVE_USER_SCRAM_CREDENTIAL_RECORD" -> replace(data, List.of(), users);
          case "BEGIN_TRANSACTION_RECORD" -> beforeTransaction = Map.copyOf(users);
          case "END_TRANSACTION_RECORD" -> beforeTransaction = null;
          case "ABORT_TRANSACTION_RECORD" -> {
            if (beforeTransaction == null) {
              throw missing("the start of a metadata transaction");
            }
            users.clear();
            users.putAll(beforeTransaction);
            beforeTransaction = null;
          }
          default -> throw new IllegalArgumentException("unknown type");
        }
      } catch (IllegalArgumentException _) {
        throw new CommandFailedException(
            "The dump's record at offset %d is damaged or has an unknown format."
                .formatted(entry.getKey()));
      }
    }
    if (beforeTransaction != null) {
      throw missing("the end of a metadata transaction");
    }
  }

  /** A record affects only one of a user's mechanisms. */
  private static void replace(
      JsonNode data, List<ScramVerifier> replacement, Map<String, List<ScramVerifier>> users) {
    var name = data.required("name").asText();
    var mechanism = mechanismOf(data);
    var verifiers = new ArrayList<>(users.getOrDefault(name, List.of()));
    verifiers.removeIf(verifier -> verifier.mechanism().equals(mechanism));
    verifiers.addAll(replacement);
    verifiers.sort(Comparator.comparing(ScramVerifier::mechanism));
    if (verifiers.isEmpty()) {
      users.remove(name);
    } else {
      users.put(name, verifiers);
    }
  }

  private static ScramVerifier verifierOf(JsonNode data) {
    var base64 = Base64.getDecoder();
    return ScramVerifier.of(
        mechanismOf(data),
        base64.decode(data.path("salt").asText()),
        base64.decode(data.path("storedKey").asText()),
        base64.decode(data.path("serverKey").asText()),
        data.path("iterations").asInt());
  }

  private static String mechanismOf(JsonNode data) {
    return switch (data.path("mechanism").asInt()) {
      case 1 -> "SCRAM-SHA-256";
      case 2 -> "SCRAM-SHA-512";
      default -> throw new IllegalArgumentException("unknown mechanism");
    };
  }
}
