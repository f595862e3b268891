// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.cli.client.ManagementUrlConverter;
import dev.sluice.app.console.AppendingRenderer;
import dev.sluice.app.console.DurationConverter;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.console.TerminalRenderer;
import dev.sluice.app.console.TokenFileOption;
import dev.sluice.app.http.Json;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import dev.sluice.app.roller.api.RollJson;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.kubernetes.KubernetesRollContext;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RollProgress;
import dev.sluice.roller.runtime.journal.FileRollStore;
import dev.sluice.roller.runtime.journal.JournalCodec;
import dev.sluice.roller.runtime.lock.RollMark;
import dev.sluice.roller.runtime.session.RollSession;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code sluice roll status}. */
@Command(
    name = "status",
    description = {
      "Show the progress of the running or latest roll, who holds the lock, and the mark of any roll that has halted elsewhere.",
      "Exit status: 3 if the roll halted or was rolled back, or if a roll with another journal has left its mark, 1 if it was stopped early or cannot be read, and otherwise 0. With --wait: 0 when the roll is done, 3 when it halts, and 1 at the timeout."
    },
    footer = {
      "",
      "Examples:",
      "  sluice roll status --bootstrap-server kafka-1:9092",
      "  sluice roll status --management-url http://127.0.0.1:9191 --watch",
      "  sluice roll status --wait=1h"
    })
final class RollStatusCommand implements Callable<Integer> {

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final String SECONDS_LEFT = "estimatedSecondsLeft";

  private final Terminal terminal;
  @Mixin private final RollClusterOptions clusterOptions = new RollClusterOptions();
  @Mixin private final OutputOption output = new OutputOption();
  @Mixin private final TokenFileOption tokenFile = new TokenFileOption();

  @Spec private CommandSpec commandSpec = CommandSpec.create();

  @Option(names = "--watch", description = "Print every change until interrupted with Ctrl-C.")
  private boolean watch;

  @Option(
      names = "--wait",
      arity = "0..1",
      fallbackValue = "30m",
      converter = DurationConverter.class,
      paramLabel = "DURATION",
      description =
          "Wait until 'roll serve' has applied all that Kubernetes asks for now, for at most this long (30m without a value). Uses the namespace of --config, or else of the kubeconfig.")
  private @Nullable Duration maxWait;

  @Option(
      names = "--cluster-id",
      paramLabel = "ID",
      description = "Read the journal of this cluster without contacting Kafka.")
  private @Nullable String clusterId;

  @Option(
      names = "--management-url",
      converter = ManagementUrlConverter.class,
      paramLabel = "URL",
      description = "Management URL of a running roll. See 'roll run --management-port'.")
  private java.net.@Nullable URI url;

  /** The expiry of each owner's lock in Kafka; absent if it was not read. */
  private Optional<Map<String, Instant>> locks = Optional.empty();

  private List<RollMark> marks = List.of();

  RollStatusCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (maxWait != null) {
      return awaitRoll(maxWait);
    }
    if (clusterOptions.selectsCluster() == (url != null)) {
      throw new ParameterException(
          commandSpec.commandLine(),
          "Pass either --management-url for a running roll, or --bootstrap-server or --config for the journal, or --wait on Kubernetes.");
    }
    var token = Optional.ofNullable(url).flatMap(target -> tokenFile.tokenFor(target, terminal));
    if (watch) {
      var renderer =
          terminal.interactive() ? new TerminalRenderer(terminal) : new AppendingRenderer(terminal);
      while (true) {
        renderer.render(format(fetchStatus(token)));
        Thread.sleep(POLL_INTERVAL);
      }
    }
    var status = fetchStatus(token);
    if (output.format() == OutputOption.Format.table) {
      format(status).forEach(terminal.out()::println);
    } else {
      terminal.out().println(output.serialize(status));
    }
    boolean hasForeignMark =
        status.path("marks").valueStream().anyMatch(mark -> !mark.path("own").asBoolean());
    if (hasForeignMark && status.path("locks").isEmpty()) {
      return ExitStatus.HALTED_FOR_SAFETY;
    }
    return switch (stateOf(status)) {
      case JournalEntry.Outcome.HALTED, JournalEntry.Outcome.ROLLED_BACK ->
          ExitStatus.HALTED_FOR_SAFETY;
      case JournalEntry.Outcome.STOPPED -> ExitStatus.FAILURE;
      default -> ExitStatus.SUCCESS;
    };
  }

  private int awaitRoll(Duration timeout) throws IOException, InterruptedException {
    if (watch || url != null) {
      throw new ParameterException(
          commandSpec.commandLine(),
          "--wait reads from Kubernetes, and cannot be combined with --watch or --management-url.");
    }
    Optional<PodRollSettings> settings = Optional.empty();
    if (clusterOptions.selectsCluster()) {
      if (!(clusterOptions.loadConfig(terminal).platform()
          instanceof RollConfig.PlatformConfig.Kubernetes(PodRollSettings configured))) {
        throw new ParameterException(
            commandSpec.commandLine(),
            "--wait is for 'roll serve' on Kubernetes. Pass no cluster, or a --config with platform.kubernetes.");
      }
      settings = Optional.of(configured);
    }
    try (var reader =
        KubernetesRollContext.openStatusReader(settings, Optional.ofNullable(clusterId))) {
      return new RollWaiter(terminal, output).await(reader, timeout);
    }
  }

  /**
   * Returns the result of the latest run if it has ended, or else the state of a running roller.
   */
  private static String stateOf(JsonNode status) {
    if (status.has("journal")) {
      JsonNode entries = status.path("journal");
      return entries.path(entries.size() - 1).path("result").asText();
    }
    var roll = Json.fromTree(status, RollJson.class);
    var result = roll.result();
    return result == null ? roll.state() : result.outcome();
  }

  private JsonNode fetchStatus(Optional<String> token) throws IOException, InterruptedException {
    if (url != null) {
      try (var client = new ManagementClient(url, token)) {
        return client.get("/api/v1/rolls/current");
      }
    }
    return readLastRoll();
  }

  /** Returns the journal entries of the most recent roll, and its latest progress. */
  private ObjectNode readLastRoll() throws IOException, InterruptedException {
    var config = clusterOptions.loadConfig(terminal);
    var entries = new ArrayList<JournalEntry>();
    var replay = new JournalReplay();
    if (clusterId == null) {
      clusterId = discoverClusterId(config);
    }
    RollSession.readJournal(
        new ConfiguredRollEnvironment(config),
        clusterId,
        entry -> {
          replay.accept(entry);
          if (entry instanceof JournalEntry.Request) {
            entries.clear();
          }
          if (!(entry instanceof JournalEntry.Checkpoint)) {
            entries.add(entry);
          }
        });
    var node = JsonNodeFactory.instance.objectNode();
    var journal = node.putArray("journal");
    for (JournalEntry entry : entries) {
      if (entry instanceof JournalEntry.Forecast forecast) {
        node.set("progress", Json.toTree(forecast.nodes()));
        node.remove(SECONDS_LEFT);
        forecast.secondsLeft().ifPresent(seconds -> node.put(SECONDS_LEFT, seconds));
      } else {
        journal.add(JournalCodec.toJson(entry));
      }
      boolean runEnded = entry instanceof JournalEntry.Outcome;
      node.put("runEnded", runEnded);
      if (runEnded) {
        node.remove(SECONDS_LEFT);
      }
    }
    if (locks.isPresent()) {
      var array = node.putArray("locks");
      for (var lock : locks.get().entrySet()) {
        array.addObject().put("owner", lock.getKey()).put("expiresAt", lock.getValue().toString());
      }
      var markArray = node.putArray("marks");
      for (RollMark mark : marks) {
        boolean own = replay.latestHistory().markId().filter(mark::belongsTo).isPresent();
        markArray
            .addObject()
            .put("id", mark.id())
            .put("own", own)
            .put("journal", mark.journal())
            .put("message", mark.describe());
      }
    }
    return node;
  }

  /** The journal is worth showing even if the principal may not read the lock. */
  private void readLocks(RollSession session) throws InterruptedException {
    try {
      marks = session.readMarks();
      locks = Optional.of(session.lockInspector().owners());
    } catch (IOException e) {
      terminal.err().println("Cannot read the lock: " + e.getMessage());
    }
  }

  /** Asks Kafka for the cluster ID, and falls back to the only local journal. */
  private String discoverClusterId(RollConfig config) throws IOException, InterruptedException {
    try (var session = ConfiguredRollEnvironment.openSession(config)) {
      // A watch asks Kafka only once, so it would keep showing a lock that is gone.
      if (!watch) {
        readLocks(session);
      }
      return session.cluster().clusterId();
    } catch (IOException e) {
      terminal.err().println(e.getMessage());
      List<String> ids =
          config.platform() instanceof RollConfig.PlatformConfig.Kubernetes
              ? List.of()
              : FileRollStore.listClusterIds(config.stateDir());
      // Clusters share stateDir, and a script would miss the warning below.
      if (ids.size() != 1 || watch || output.format() != OutputOption.Format.table) {
        throw new IOException(
            "To read the journal without Kafka, pass --cluster-id."
                + (ids.isEmpty() ? "" : " Clusters with a journal: " + String.join(", ", ids)),
            e);
      }
      terminal
          .out()
          .println(
              "Showing the only journal in %s. Check that %s is the ID of this cluster."
                  .formatted(config.stateDir(), ids.getFirst()));
      return ids.getFirst();
    }
  }

  private static List<String> format(JsonNode status) {
    if (status.has("journal")) {
      return formatJournal(status);
    }
    return formatRunningRoll(Json.fromTree(status, RollJson.class));
  }

  private static List<String> formatRunningRoll(RollJson roll) {
    var lines = new ArrayList<String>();
    lines.add(withState(roll.state(), roll.message()));
    lines.addAll(
        formatProgress(
            roll.progress(),
            roll.result() != null,
            Optional.ofNullable(roll.estimatedSecondsLeft())));
    for (var node : roll.nodes()) {
      lines.add("node " + node.nodeId() + " is " + node.reason() + "; " + node.requiredAction());
    }
    return lines;
  }

  private static List<String> formatJournal(JsonNode status) {
    var lines = new ArrayList<String>();
    if (status.path("journal").isEmpty()) {
      lines.add("The journal contains no roll of this cluster.");
    }
    for (var entry : status.path("journal")) {
      lines.add(formatTime(entry.path("time")) + " " + formatEntry(entry));
    }
    if (status.has("progress")) {
      var progress = Json.fromTree(status.path("progress"), RollProgress.class);
      var secondsLeft = Optional.ofNullable(status.get(SECONDS_LEFT)).map(JsonNode::asLong);
      lines.addAll(formatProgress(progress, status.path("runEnded").asBoolean(), secondsLeft));
    }
    for (var lock : status.path("locks")) {
      lines.add(
          "%s holds the lock until %s, unless it renews it. If that roller was killed, run 'sluice roll unlock'."
              .formatted(lock.path("owner").asText(), formatTime(lock.path("expiresAt"))));
    }
    for (var mark : status.path("marks")) {
      String id = mark.path("id").asText();
      if (!mark.path("own").asBoolean()) {
        lines.add(mark.path("message").asText() + " Its mark in Kafka is " + id + ".");
      } else if (status.path("runEnded").asBoolean()) {
        lines.add(
            "This roll has left %s in Kafka, so a run with another journal refuses, and 'roll check' approves no unchanged node."
                .formatted(id));
      }
    }
    return lines;
  }

  private static List<String> formatProgress(
      RollProgress progress, boolean runEnded, Optional<Long> secondsLeft) {
    var lines = new ArrayList<String>();
    addNodes(lines, "done", progress.done());
    addNodes(lines, runEnded ? "unfinished" : "in progress", progress.inProgress());
    addNodes(lines, "failed", progress.failed());
    addNodes(lines, "remaining", progress.remaining());
    boolean hasWorkLeft = !progress.inProgress().isEmpty() || !progress.remaining().isEmpty();
    if (hasWorkLeft && !runEnded) {
      Optional<String> estimate =
          secondsLeft.map(Duration::ofSeconds).map(PlannerMessageFormat::duration);
      lines.add("estimated time left: " + estimate.orElse("no estimate yet"));
    }
    return lines;
  }

  private static void addNodes(List<String> lines, String label, List<Integer> nodeIds) {
    if (!nodeIds.isEmpty()) {
      lines.add(label + ": " + PlannerMessageFormat.nodes(nodeIds));
    }
  }

  private static String formatTime(JsonNode time) {
    return PlannerMessageFormat.time(Instant.parse(time.asText()));
  }

  private static String formatEntry(JsonNode entry) {
    return switch (entry.path("type").asText()) {
      case "request" -> "roll requested: " + entry.path("reason").asText("apply the desired state");
      case "batch" -> formatBatch(entry);
      case "event" -> entry.path("message").asText();
      case "outcome" -> withState(entry.path("result").asText(), entry.path("message").asText());
      default -> entry.path("type").asText();
    };
  }

  private static String formatBatch(JsonNode batch) {
    var targets = new StringJoiner("; ");
    for (var action : batch.path("actions").properties()) {
      targets.add("node " + action.getKey() + ": " + action.getValue().asText());
    }
    var others = new StringJoiner("; ", " (other nodes: ", ")").setEmptyValue("");
    for (var state : batch.path("otherNodes").properties()) {
      List<String> nodeIds = state.getValue().valueStream().map(JsonNode::asText).toList();
      others.add(String.join(", ", nodeIds) + " " + state.getKey());
    }
    return targets.toString() + others;
  }

  /** Puts the state before the message, except in the states whose messages already name it. */
  private static String withState(String state, String message) {
    return switch (state) {
      case "waiting",
          "paused",
          JournalEntry.Outcome.HALTED,
          JournalEntry.Outcome.ROLLED_BACK,
          JournalEntry.Outcome.STOPPED ->
          message;
      default -> state + ": " + message;
    };
  }
}
