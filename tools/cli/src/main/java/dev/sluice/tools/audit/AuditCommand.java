// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.audit;

import static java.util.Objects.requireNonNull;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.DurationConverter;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.CommandConfig;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditVerdict;
import dev.sluice.audit.report.ReportJson;
import dev.sluice.audit.report.ReportTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code sluice audit}. */
@Command(
    name = "audit",
    description = {
      "Run Kafka clients, and report errors and lost, duplicated or reordered records.",
      "The audit warms up the clients, measures a baseline, and then enters the event phase, during which you run the operation to test, such as a reload or a roll. Exits with status 0 if every client stays within the --max-* limits."
    },
    footer = {
      "",
      "Examples:",
      "  sluice audit --bootstrap-server localhost:9192 --duration 60s",
      "  sluice audit --bootstrap-server localhost:9192 --clients java-plain,kafkajs"
          + " --max-pause 500ms-above-baseline",
      "",
      "Only the Java clients are built in. To use the others, run tools/audit/clients/setup, and then the audit, in the root of Sluice's source checkout."
    })
public final class AuditCommand implements Callable<Integer> {

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);
  private static final Path DEFAULT_CLIENTS_DIR = Path.of("tools", "audit", "target", "clients");

  private final Terminal terminal;
  @Mixin private final OutputOption output = new OutputOption();
  @Mixin private final AuditThresholdOptions thresholdOptions = new AuditThresholdOptions();
  @Spec private @Nullable CommandSpec commandSpec;

  @Option(
      names = "--bootstrap-server",
      required = true,
      paramLabel = "HOST:PORT",
      description = "Bootstrap address of the proxy or cluster to test.")
  private String bootstrapServer = "";

  @Option(
      names = "--direct-bootstrap-server",
      paramLabel = "HOST:PORT",
      description =
          "Address of the same cluster that bypasses the proxy, used to create and verify topics. Omit it if a filter renames topics, as TopicPrefix does.")
  private @Nullable String directBootstrapServer;

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description =
          "Java client properties with the TLS and SASL settings for both addresses. A client that cannot use them is skipped.")
  private @Nullable Path commandConfig;

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      defaultValue = "60s",
      converter = DurationConverter.class,
      description = "How long to run after the warm-up (default: ${DEFAULT-VALUE}).")
  private Duration duration = Duration.ofSeconds(60);

  @Option(
      names = "--baseline",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Length of the baseline phase (default: a third of --duration).")
  private @Nullable Duration baseline;

  @Option(
      names = "--clients",
      paramLabel = "NAMES",
      defaultValue = "java",
      description =
          "Clients to run: all, java, others, or comma-separated names (default: ${DEFAULT-VALUE}).")
  private String clients = "java";

  @Option(
      names = "--clients-dir",
      paramLabel = "DIR",
      description = "Directory in which tools/audit/clients/setup installed the non-Java clients.")
  private Path clientsDir = DEFAULT_CLIENTS_DIR;

  @Option(
      names = "--rate",
      paramLabel = "RECORDS",
      defaultValue = "200",
      description = "Records per second for each producer (default: ${DEFAULT-VALUE}).")
  private int rate;

  @Option(
      names = "--record-size",
      paramLabel = "BYTES",
      defaultValue = "200",
      description = "Size of each record value (default: ${DEFAULT-VALUE}).")
  private int recordSize;

  public AuditCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    var config = parseOption(this::buildConfig);
    var thresholds = parseOption(thresholdOptions::thresholds);
    var baselineDuration = baseline == null ? duration.dividedBy(3) : baseline;
    try (var _ = new ShutdownHook();
        var audit = Audit.start(config, new LogbackSource())) {
      audit.skipped().forEach(client -> terminal.err().println("SKIPPED: " + client));
      audit
          .warmUp(step -> terminal.err().println("warm-up: " + step))
          .forEach(client -> terminal.err().println("No progress yet: " + client));
      runPhase(audit, AuditPhase.BASELINE, baselineDuration);
      audit.enterPhase(AuditPhase.EVENT);
      runPhase(audit, AuditPhase.EVENT, duration.minus(baselineDuration));
      terminal.err().println("Stopping the clients and verifying every record ...");
      var report = audit.finish();
      return printReport(report, thresholds.evaluate(report));
    } catch (IllegalStateException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()), e);
    } catch (InterruptedException e) {
      throw new CommandFailedException("The audit was interrupted and has no result.", e);
    }
  }

  private AuditConfig buildConfig() {
    var config =
        AuditConfig.of(bootstrapServer)
            .withClients(ClientSelection.parse(clients))
            .withLoad(new LoadProfile(rate, recordSize))
            .withClientsDir(clientsDir);
    if (commandConfig != null) {
      config = config.withCommandConfig(CommandConfig.read(commandConfig));
    }
    return directBootstrapServer == null
        ? config
        : config.withDirectBootstrapServers(directBootstrapServer);
  }

  private void runPhase(Audit audit, AuditPhase phase, Duration phaseDuration)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + phaseDuration.toNanos();
    terminal.err().printf("Starting %s phase (%ds)%n", phase.label(), phaseDuration.toSeconds());
    for (long remainingNanos = phaseDuration.toNanos();
        remainingNanos > 0;
        remainingNanos = deadlineNanos - System.nanoTime()) {
      Thread.sleep(Duration.ofNanos(Math.min(remainingNanos, PROGRESS_INTERVAL.toNanos())));
      terminal
          .err()
          .printf(
              "%s: records sent %d, requests cancelled %d, exceptions %d%n",
              phase.label(),
              audit.sentCount(),
              audit.incidentCount(AuditMetric.CANCELLED),
              audit.incidentCount(AuditMetric.EXCEPTIONS));
    }
  }

  private int printReport(AuditReport report, AuditVerdict verdict) {
    if (output.format() == OutputOption.Format.table) {
      ReportTable.format(report, verdict).forEach(terminal.out()::println);
    } else {
      terminal.out().println(output.serialize(Json.toTree(ReportJson.of(report, verdict))));
    }
    return verdict.passed() ? ExitStatus.SUCCESS : ExitStatus.FAILURE;
  }

  /** Reports an invalid option value as a usage error. */
  private <T> T parseOption(Supplier<T> parser) {
    try {
      return parser.get();
    } catch (IllegalArgumentException e) {
      throw new ParameterException(
          requireNonNull(commandSpec).commandLine(), String.valueOf(e.getMessage()), e);
    }
  }

  /** Delays exit on Ctrl-C until the audit has stopped its clients and deleted its topics. */
  private static final class ShutdownHook implements AutoCloseable {

    private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(30);

    private final Thread auditThread = Thread.currentThread();
    private final CountDownLatch cleanedUp = new CountDownLatch(1);
    private final Thread hook = new Thread(this::interrupt, "audit-interruption");

    ShutdownHook() {
      Runtime.getRuntime().addShutdownHook(hook);
    }

    private void interrupt() {
      auditThread.interrupt();
      try {
        cleanedUp.await(CLEANUP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void close() {
      cleanedUp.countDown();
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException e) {
        // The JVM is already shutting down and running this hook.
      }
    }
  }
}
