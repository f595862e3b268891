// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.runtime.platform.Platform.ProcessExit;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The parsed output of a status command.
 *
 * <p>Only {@code key=value} lines are read. The keys are either those printed by {@code TZ=UTC
 * systemctl show -p
 * ActiveState,SubState,ExecMainStartTimestamp,ExecMainExitTimestamp,ExecMainCode,ExecMainStatus,Result},
 * or {@code state} ({@code running}, {@code starting}, {@code stopping}, {@code stopped}, {@code
 * failed}), {@code since} (ISO 8601 or epoch seconds), {@code ready}, {@code reason} and {@code
 * exit}. Either form may add the host's time as {@code now}, the seconds since it booted as {@code
 * uptime}, {@code storage}, {@code recoveryCpuMs} and {@code bootId}.
 *
 * @param since when the process entered this state, by the host's clock
 * @param age how long the process has at least been in this state, if the host reported its time
 * @param fingerprint distinguishes a running process from those on other hosts, if known
 * @param lastExit how the last process that is no longer running has ended
 * @param storageId identifies the storage of all log directories
 * @param recoveryCpuTime see {@link PlatformStatus#recoveryCpuTime}
 * @param bootId see {@link PlatformStatus#bootId}
 * @param unit see {@link PlatformStatus#unit}
 */
record StatusCommandOutput(
    ProcessState processState,
    Instant since,
    boolean ready,
    String reason,
    Optional<Duration> age,
    Optional<String> fingerprint,
    Optional<LastExit> lastExit,
    Optional<String> storageId,
    Optional<Duration> recoveryCpuTime,
    Optional<String> bootId,
    Optional<PlatformStatus.Unit> unit) {
  /** The end of a process, with its start time if the output has it. */
  record LastExit(ProcessExit exit, Optional<Instant> processStartedAt) {}

  /** What every version of systemctl prints with {@code TZ=UTC}. */
  private static final Pattern SYSTEMD_TIMESTAMP = Pattern.compile("^\\w+ (\\S+) (\\S+) UTC$");

  private static final String MONOTONIC_START = "ExecMainStartTimestampMonotonic";
  private static final String EXIT_STATUS = "\\d{1,3}";

  /**
   * Ignores the exit code if the output is valid, because systemctl can exit with a nonzero code
   * for a stopped unit.
   */
  static StatusCommandOutput of(List<String> command, CommandResult result) throws IOException {
    try {
      return parse(result.output());
    } catch (IOException e) {
      result.outputOrThrow(command);
      throw e;
    }
  }

  static StatusCommandOutput parse(String output) throws IOException {
    Map<String, String> fields = parsePairs(output);
    String loadState = fields.getOrDefault("LoadState", "loaded");
    if (!loadState.equals("loaded")) {
      throw new UnusableUnitException(
          "systemd cannot load the unit %s (%s)"
              .formatted(fields.getOrDefault("Id", "of this node"), loadState),
          "Check the name of the unit. With --ssh, dedicated controllers can have another unit than the brokers (--controller-systemd-unit).");
    }
    ProcessState state = parseState(fields, output);
    boolean running = state == ProcessState.RUNNING || state == ProcessState.STOPPING;
    Optional<Instant> since = parseSince(fields, state);
    if (since.isEmpty() && running && fields.containsKey("ExecMainStartTimestamp")) {
      throw new UnusableUnitException(
          "systemd knows no main process of the unit %s, so restarts cannot be detected"
              .formatted(fields.getOrDefault("Id", "of this node")),
          "Let the unit run Kafka in the foreground, without -daemon and with Type=simple, or set PIDFile=.");
    }
    if (since.isEmpty() && running) {
      throw new IOException(
          "the status command must print the process start time as since=... or systemd's ExecMainStartTimestamp, so that restarts can be detected");
    }
    boolean ready = running && !"false".equals(fields.get("ready"));
    String reason = fields.getOrDefault("reason", describeState(fields, state));
    Optional<Duration> age =
        since.isPresent() ? parseAge(fields, since.get(), running) : Optional.empty();
    Optional<String> fingerprint = running ? parseFingerprint(fields) : Optional.empty();
    Optional<String> storageId =
        Optional.ofNullable(fields.get("storage")).filter(id -> !id.isEmpty());
    return new StatusCommandOutput(
        state,
        since.orElse(PlatformStatus.UNKNOWN_SINCE),
        ready,
        reason,
        age,
        fingerprint,
        parseLastExit(fields, state),
        storageId,
        parseRecoveryCpuTime(fields),
        Optional.ofNullable(fields.get("bootId")).filter(id -> !id.isEmpty()),
        parseUnit(fields));
  }

  /** Only {@code systemd-host.sh} prints the dependents. */
  private static Optional<PlatformStatus.Unit> parseUnit(Map<String, String> fields) {
    String name = fields.get("Id");
    if (name == null) {
      return Optional.empty();
    }
    String dependents = fields.getOrDefault("dependents", "");
    return Optional.of(
        new PlatformStatus.Unit(
            name, dependents.isEmpty() ? List.of() : List.of(dependents.split(" +"))));
  }

  private static ProcessState parseState(Map<String, String> fields, String output)
      throws IOException {
    String state = fields.getOrDefault("state", fields.getOrDefault("ActiveState", ""));
    return switch (state) {
      case "running", "reloading" -> ProcessState.RUNNING;
      case "active" -> hasOutlivedKafka(fields) ? ProcessState.ABSENT : ProcessState.RUNNING;
      case "stopping", "deactivating" -> ProcessState.STOPPING;
      case "starting", "activating" -> {
        if (fields.getOrDefault("SubState", "").startsWith("auto-restart")) {
          yield ProcessState.CANNOT_START;
        }
        // A unit that waits for Kafka's port stays in this state throughout log recovery.
        yield hasMainProcess(fields) ? ProcessState.RUNNING : ProcessState.PENDING;
      }
      case "stopped", "inactive" -> ProcessState.ABSENT;
      case "failed" -> ProcessState.CANNOT_START;
      default ->
          throw new IOException(
              "the status command must print state=running|starting|stopping|stopped|failed or systemd's ActiveState, but printed '"
                  + output.strip().lines().findFirst().orElse("")
                  + "'");
    };
  }

  /**
   * Returns whether Kafka is gone although its unit is active, as with RemainAfterExit=yes
   * (systemd.service(5)). The unit's state alone proves nothing, because the main process may have
   * left Kafka running as a daemon or in a container. Such a process exits with 0.
   */
  private static boolean hasOutlivedKafka(Map<String, String> fields) {
    if (!"exited".equals(fields.get("SubState"))
        || !fields.getOrDefault("processes", "0").equals("0")) {
      return false;
    }
    return !fields.getOrDefault("ExecMainStatus", "0").equals("0")
        || "0".equals(fields.get("strays"));
  }

  private static boolean hasMainProcess(Map<String, String> fields) {
    boolean hasPid = !fields.getOrDefault("MainPID", "0").equals("0");
    return hasPid || "start-post".equals(fields.get("SubState"));
  }

  /** Returns when a running process started, or when a stopped process exited. */
  private static Optional<Instant> parseSince(Map<String, String> fields, ProcessState processState)
      throws IOException {
    String systemdTimestamp =
        switch (processState) {
          case RUNNING, STOPPING -> fields.getOrDefault("ExecMainStartTimestamp", "");
          case ABSENT, CANNOT_START -> fields.getOrDefault("ExecMainExitTimestamp", "");
          case PENDING -> ""; // Both timestamps belong to the previous process.
        };
    return parseInstant(fields.getOrDefault("since", systemdTimestamp));
  }

  private static Optional<String> parseFingerprint(Map<String, String> fields) {
    if (!hasMainProcess(fields) || !fields.containsKey(MONOTONIC_START)) {
      return Optional.empty();
    }
    return Optional.of(fields.get("MainPID") + "@" + fields.get(MONOTONIC_START));
  }

  private static Optional<Duration> parseRecoveryCpuTime(Map<String, String> fields) {
    String millis = fields.getOrDefault("recoveryCpuMs", "");
    if (!millis.matches("\\d{1,15}")) {
      return Optional.empty();
    }
    return Optional.of(Duration.ofMillis(Long.parseLong(millis)));
  }

  private static Optional<LastExit> parseLastExit(Map<String, String> fields, ProcessState state)
      throws IOException {
    String exit = fields.getOrDefault("exit", "");
    if (exit.matches(EXIT_STATUS)) {
      return Optional.of(
          new LastExit(ProcessExits.fromStatus(Integer.parseInt(exit)), Optional.empty()));
    }
    // The result is final only once the unit has stopped, and the next start resets it.
    boolean stopped = state == ProcessState.ABSENT || state == ProcessState.CANNOT_START;
    if (!stopped) {
      return Optional.empty();
    }
    Optional<Instant> startedAt = parseInstant(fields.getOrDefault("ExecMainStartTimestamp", ""));
    return SystemdExits.parse(fields).map(ended -> new LastExit(ended, startedAt));
  }

  private static String describeState(Map<String, String> fields, ProcessState state) {
    String exit = fields.getOrDefault("exit", "");
    if ("failed".equals(fields.get("state")) && exit.matches(EXIT_STATUS)) {
      return "its exit status is " + exit;
    }
    return describeUnit(fields, state);
  }

  private static String describeUnit(Map<String, String> fields, ProcessState state) {
    String result = describeResult(fields, state);
    String restarts = fields.getOrDefault("NRestarts", "0");
    if (restarts.equals("0")) {
      return result;
    }
    String counter = "systemd's restart counter is at " + restarts;
    return result.isEmpty() ? counter : result + ", and " + counter;
  }

  /** systemd reports {@code success} for any unit that has not failed. */
  private static String describeResult(Map<String, String> fields, ProcessState state) {
    String result = fields.getOrDefault("Result", "");
    if (result.isEmpty()) {
      return "";
    }
    if (!result.equals("success")) {
      String status = fields.getOrDefault("ExecMainStatus", "0");
      return result.equals("exit-code") && !status.equals("0")
          ? "the unit failed with exit status " + status
          : "the unit failed with result '" + result + "'";
    }
    return switch (state) {
      case ABSENT, CANNOT_START -> "the unit is stopped, and systemd reports no failure";
      case PENDING, RUNNING, STOPPING -> "";
    };
  }

  /** Prefers the monotonic clock, because NTP often steps the wall clock soon after a reboot. */
  private static Optional<Duration> parseAge(
      Map<String, String> fields, Instant since, boolean running) throws IOException {
    String uptimeSeconds = fields.getOrDefault("uptime", "");
    String startMicros = fields.getOrDefault(MONOTONIC_START, "");
    if (running
        && uptimeSeconds.matches("\\d{1,12}\\.\\d{1,9}")
        && startMicros.matches("[1-9]\\d{0,17}")) {
      Duration age =
          Duration.parse("PT" + uptimeSeconds + "S")
              .minus(Long.parseLong(startMicros), ChronoUnit.MICROS);
      // In a container, the uptime may count from a later point than the monotonic clock.
      if (!age.isNegative()) {
        return Optional.of(age);
      }
    }
    // The timestamps may be truncated to seconds.
    return parseInstant(fields.getOrDefault("now", ""))
        .map(now -> Duration.between(since, now).minusSeconds(1))
        .map(age -> age.isNegative() ? Duration.ZERO : age);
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
              : Instant.parse(SYSTEMD_TIMESTAMP.matcher(value).replaceFirst("$1T$2Z")));
    } catch (DateTimeException | NumberFormatException e) {
      throw new IOException(
          "invalid timestamp '"
              + text
              + "' from the status command; use epoch seconds or ISO 8601 in UTC (for systemctl show, set TZ=UTC)",
          e);
    }
  }
}
