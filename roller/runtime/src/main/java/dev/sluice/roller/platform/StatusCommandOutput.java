package dev.sluice.roller.platform;

import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The parsed output of a status command.
 *
 * <p>Only {@code key=value} lines are read. The keys are either those printed by {@code systemctl
 * show --timestamp=unix -p
 * ActiveState,SubState,ExecMainStartTimestamp,ExecMainExitTimestamp,Result}, or {@code state}
 * ({@code running}, {@code starting}, {@code stopped}, {@code failed}), {@code since} (ISO 8601 or
 * epoch seconds), {@code ready} and {@code reason}.
 *
 * @param since when the process entered this state
 */
record StatusCommandOutput(ProcessState processState, Instant since, boolean ready, String reason) {

  static StatusCommandOutput parse(String output) throws IOException {
    Map<String, String> fields = parsePairs(output);
    String state = fields.getOrDefault("state", fields.getOrDefault("ActiveState", ""));
    ProcessState processState =
        switch (state) {
          case "running", "active", "deactivating", "reloading" -> ProcessState.RUNNING;
          case "starting", "activating" ->
              fields.getOrDefault("SubState", "").equals("auto-restart")
                  ? ProcessState.CANNOT_START
                  : ProcessState.PENDING;
          case "stopped", "inactive" -> ProcessState.ABSENT;
          case "failed" -> ProcessState.CANNOT_START;
          default ->
              throw new IOException(
                  "the status command must print state=running|starting|stopped|failed or systemd's ActiveState, but printed '"
                      + output.strip().lines().findFirst().orElse("")
                      + "'");
        };
    boolean running = processState == ProcessState.RUNNING;
    String timestampKey = running ? "ExecMainStartTimestamp" : "ExecMainExitTimestamp";
    Optional<Instant> since =
        parseInstant(fields.getOrDefault("since", fields.getOrDefault(timestampKey, "")));
    if (since.isEmpty() && running) {
      throw new IOException(
          "the status command must print the process start time as since=... or systemd's ExecMainStartTimestamp, so that restarts can be detected");
    }
    return new StatusCommandOutput(
        processState,
        since.orElse(PlatformStatus.UNKNOWN_SINCE),
        running && !fields.getOrDefault("ready", "true").equals("false"),
        fields.getOrDefault("reason", fields.getOrDefault("Result", "")));
  }

  static Map<String, String> parsePairs(String output) {
    Map<String, String> pairs = new TreeMap<>();
    output
        .lines()
        .map(line -> line.split("=", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> pairs.put(pair[0].strip(), pair[1].strip()));
    return pairs;
  }

  private static Optional<Instant> parseInstant(String text) throws IOException {
    if (text.isEmpty() || text.equals("n/a")) {
      return Optional.empty();
    }
    String value = text.startsWith("@") ? text.substring(1) : text;
    try {
      return Optional.of(
          value.chars().allMatch(Character::isDigit)
              ? Instant.ofEpochSecond(Long.parseLong(value))
              : Instant.parse(value));
    } catch (DateTimeParseException | NumberFormatException e) {
      throw new IOException(
          "invalid timestamp '"
              + text
              + "' from the status command; use epoch seconds or ISO 8601 in UTC (for systemctl show, pass --timestamp=unix)",
          e);
    }
  }
}
