// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs {@code sluice roll run} for one round, and answers a halt with nothing but what it prints.
 */
final class CampaignOperator {

  private static final int KILLED = 137;

  /** A run that takes this long waits for something that the round never brings about. */
  private static final Duration ENDLESS = Duration.ofMinutes(6);

  private static final Pattern WAIVERS = Pattern.compile("--waive ([\\w,-]+)");
  private static final Pattern EXEMPTION =
      Pattern.compile("add '(\\{ node: (\\d+), rule: [\\w-]+ })'");
  private static final Pattern RESTART = Pattern.compile("restart nodes? ([\\d, ]+) yourself");

  /** Accepting the failure of a node would keep the change that the operator has undone. */
  private static final Pattern NODE_FAILURE = Pattern.compile("[a-z-]+-\\d+-\\w+");

  private final LocalCluster kafka;
  private final Round round;
  private final Path dir;
  private final StringBuilder transcript = new StringBuilder();
  private final Map<Integer, String> exemptions = new TreeMap<>();
  private final Set<String> waivers = new TreeSet<>();
  private volatile Optional<SluiceProcess> process = Optional.empty();
  private String lastReport = "";

  /** Saves the files as they are before the change. */
  CampaignOperator(LocalCluster kafka, Round round, Path dir) throws IOException {
    this.kafka = kafka;
    this.round = round;
    this.dir = dir;
    for (int id : round.rolledIds()) {
      Files.copy(kafka.node(id).propertiesFile(), dir.resolve(id + ".properties"));
    }
  }

  /** Runs the roll, again if the roller is killed, and returns its exit status. */
  int roll() throws IOException, InterruptedException {
    var launcher = Path.of(System.getProperty("sluice", SluiceProcess.home() + "/bin/sluice"));
    List<String> arguments = arguments();
    try (var roll = SluiceProcess.start(launcher, arguments.toArray(String[]::new))) {
      process = Optional.of(roll);
      int status = roll.awaitExit(ENDLESS);
      lastReport = roll.stdout();
      transcript.append(
          "$ sluice %s%n%sexit status %d%n"
              .formatted(String.join(" ", arguments), roll.output(), status));
      return status == KILLED ? roll() : status;
    }
  }

  private List<String> arguments() throws IOException {
    var ids = round.rolledIds().stream().map(String::valueOf).collect(Collectors.joining(","));
    var arguments =
        new ArrayList<>(
            List.of(
                "roll",
                "run",
                "-c",
                writeConfig().toString(),
                "--no-lock",
                "--node=" + ids,
                "--soak=10s"));
    if (round.hasCanary()) {
      arguments.add("--canary=" + Files.writeString(dir.resolve("app.properties"), ""));
    }
    if (round.rollsBack()) {
      arguments.add(
          "--rollback-command=cp '%s/{id}.properties' '%s/server-{id}/server.properties'"
              .formatted(dir, kafka.dir()));
    }
    if (!waivers.isEmpty()) {
      arguments.add("--waive=" + String.join(",", waivers));
    }
    return arguments;
  }

  /** Only a healthy round must finish without a halt, so only that has the default timeouts. */
  private Path writeConfig() throws IOException {
    var restart =
        "restart: [sh, -c, 'touch \"$0\"; exec \"$@\"', '%s{id}', ".formatted(dir.resolve("stop-"));
    var timeouts =
        round.isHealthy()
            ? ""
            : "observationTimeout: 3s, restartProgressTimeout: 25s, blockedTimeout: 60s,";
    return Files.writeString(
        dir.resolve("roll.yaml"),
        """
        %s
        kafka: { bootstrapServers: "%s", bootstrapControllers: "%s" }
        stateDir: state
        policy: { %s minReadyTime: 1s, exemptions: %s }
        """
            .formatted(
                CommandPlatformConfig.yaml(kafka, dir).replace("restart: [", restart),
                kafka.bootstrapServers(),
                kafka.controllerBootstrapServers(),
                timeouts,
                exemptions.values()));
  }

  void killRoller() {
    process.ifPresent(SluiceProcess::kill);
  }

  void undo() throws IOException {
    for (int id : round.rolledIds()) {
      Files.copy(
          dir.resolve(id + ".properties"),
          kafka.node(id).propertiesFile(),
          StandardCopyOption.REPLACE_EXISTING);
    }
  }

  /**
   * Follows the remedies of the last halt.
   *
   * @param hasBadChange whether the change keeps followers from fetching from a broker
   */
  void followRemedies(IntPredicate hasBadChange) {
    waivers.clear();
    WAIVERS
        .matcher(lastReport)
        .results()
        .forEach(ids -> waivers.addAll(List.of(ids.group(1).split(","))));
    waivers.removeIf(NODE_FAILURE.asMatchPredicate());
    EXEMPTION
        .matcher(lastReport)
        .results()
        .forEach(found -> exemptions.put(Integer.valueOf(found.group(2)), found.group(1)));
    Matcher restart = RESTART.matcher(lastReport);
    if (restart.find()) {
      Pattern.compile(", ")
          .splitAsStream(restart.group(1))
          .mapToInt(Integer::parseInt)
          .filter(hasBadChange)
          .forEach(id -> kafka.node(id).restart());
    }
  }

  Set<Integer> exemptIds() {
    return exemptions.keySet();
  }

  String transcript() {
    return transcript.toString();
  }
}
