package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.cli.client.ManagementClient;
import dev.sluice.app.cli.client.ManagementClientOptions;
import dev.sluice.app.cli.client.PathEncoder;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.ProgressLine;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.DrainJson;
import dev.sluice.app.proxy.api.ImpactJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Options and logic shared by the commands that run an operation on one virtual cluster. */
final class VirtualClusterCommandMixin {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Timeout for operations that have no drain deadline, such as initialization. */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  /** Additional time to wait after a drain's deadline. */
  private static final Duration DEADLINE_GRACE_PERIOD = Duration.ofSeconds(5);

  /**
   * Time to wait for the drain report, which appears only after force-closed connections are
   * counted.
   */
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

  @Mixin private final ManagementClientOptions management = new ManagementClientOptions();
  @Mixin private final OutputOption output = new OutputOption();

  @Parameters(paramLabel = "NAME", description = "The name of the virtual cluster.")
  private String name = "";

  /**
   * An operation of the management API.
   *
   * @param path the last path segment, including the query
   * @param targetState the state that indicates success
   * @param inProgress tests whether a status shows the operation still running
   * @param drains whether the operation produces a drain report
   */
  record Operation(
      String path, String targetState, Predicate<VirtualClusterJson> inProgress, boolean drains) {}

  /** Submits the operation, waits for it, prints the result and returns the exit status. */
  int execute(Operation operation, Terminal terminal) throws InterruptedException {
    var path = clusterPath();
    JsonNode before;
    JsonNode status;
    try (var client = management.createClient(terminal)) {
      before = client.get(path);
      status = submitAndAwait(client, path, operation, new ProgressLine(terminal));
      if (operation.drains()) {
        status = awaitDrainReport(client, path, before, status);
      }
    }
    printResult(operation, status, terminal);
    if (operation.targetState().equals("stopped")) {
      failIfForceClosed(parse(before).lastDrain(), parse(status).lastDrain());
    }
    return ExitStatus.SUCCESS;
  }

  /**
   * Prints what an operation would do to the clients.
   *
   * @param operation the last path segment, including a query that requests a dry run
   */
  int dryRun(String operation, Terminal terminal) throws InterruptedException {
    JsonNode impact;
    try (var client = management.createClient(terminal)) {
      impact = client.post(clusterPath() + "/" + operation);
    }
    if (output.format() == OutputOption.Format.table) {
      ImpactTable.format(name, Json.fromTree(impact, ImpactJson.class))
          .forEach(terminal.out()::println);
      terminal.out().println("Dry run; nothing was changed.");
    } else {
      terminal.out().println(output.serialize(impact));
    }
    return impact.has("warning") ? ExitStatus.FAILURE : ExitStatus.SUCCESS;
  }

  private String clusterPath() {
    return "/api/v1/virtual-clusters/" + PathEncoder.encode(name);
  }

  private void failIfForceClosed(
      DrainJson.@Nullable Report previous, DrainJson.@Nullable Report report) {
    if (report == null || report.equals(previous)) {
      return;
    }
    int forced = report.totals().outcomes().getOrDefault("forced", 0);
    if (forced > 0) {
      throw new CommandFailedException(
          "Drain of %s timed out; force-closed %s. The virtual cluster is stopped. Increase drainTimeout if its clients need more time."
              .formatted(name, Plurals.count(forced, "connection")));
    }
  }

  private JsonNode submitAndAwait(
      ManagementClient client, String path, Operation operation, ProgressLine progress)
      throws InterruptedException {
    var status = client.post(path + "/" + operation.path());
    var deadline = Instant.now().plus(DEFAULT_TIMEOUT);
    while (operation.inProgress().test(parse(status)) && Instant.now().isBefore(deadline)) {
      progress.update(name + ": " + DrainFormatter.formatProgress(parse(status)));
      Thread.sleep(POLL_INTERVAL);
      status = client.get(path);
      deadline = extendDeadline(deadline, parse(status).drain());
    }
    progress.clear();
    return status;
  }

  private static Instant extendDeadline(Instant deadline, @Nullable DrainJson drain) {
    if (drain == null || drain.deadline() == null) {
      return deadline;
    }
    var extended = drain.deadline().plus(DEADLINE_GRACE_PERIOD);
    return extended.isAfter(deadline) ? extended : deadline;
  }

  private static JsonNode awaitDrainReport(
      ManagementClient client, String path, JsonNode before, JsonNode finalStatus)
      throws InterruptedException {
    var status = finalStatus;
    var deadline = Instant.now().plus(REPORT_TIMEOUT);
    while (Objects.equals(parse(status).lastDrain(), parse(before).lastDrain())
        && Instant.now().isBefore(deadline)) {
      Thread.sleep(POLL_INTERVAL);
      status = client.get(path);
    }
    return status;
  }

  private void printResult(Operation operation, JsonNode response, Terminal terminal) {
    var status = parse(response);
    var state = status.state();
    var message =
        name
            + (state.equals("failed") ? " has " : " is ")
            + state
            + ": "
            + status.reason().message();
    boolean succeeded =
        state.equals(operation.targetState()) && !operation.inProgress().test(status);
    if (output.format() != OutputOption.Format.table) {
      terminal.out().println(output.serialize(response));
    } else if (succeeded) {
      terminal.out().println(message);
      if (operation.drains()) {
        DrainFormatter.formatReport(status.lastDrain()).forEach(terminal.out()::println);
      }
    }
    if (!succeeded) {
      throw new CommandFailedException(message);
    }
  }

  private static VirtualClusterJson parse(JsonNode response) {
    return Json.fromTree(response, VirtualClusterJson.class);
  }
}
