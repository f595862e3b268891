package dev.sluice.tools.demo;

import dev.sluice.app.cli.proxy.ProxyCommand;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.JavaClientProfile;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.mirror.MirroredClusters;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.common.GroupState;

/**
 * Moves a virtual cluster there and back under load, with the commands that an operator uses. Not
 * thread-safe.
 */
final class SwitchoverDemo {

  private static final String CLIENTS = "java-idempotent,java-classic";
  private static final LoadProfile LOAD = new LoadProfile(100, LoadProfile.DEFAULT.valueBytes());
  private static final Duration LOAD_TIME = Duration.ofSeconds(2);

  /** On a busy machine, a run can abort. */
  private static final int MAX_ATTEMPTS = 3;

  /** A group rereads what it had not committed, and a retry can reorder without idempotence. */
  private static final AuditThresholds THRESHOLDS =
      AuditThresholds.DEFAULT
          .withMaxCount(AuditMetric.DUPLICATED, Long.MAX_VALUE)
          .withMaxCount(AuditMetric.REORDERED, Long.MAX_VALUE)
          .withMaxCount(AuditMetric.EXCEPTIONS, Long.MAX_VALUE);

  private final MirroredClusters clusters;
  private final DemoOutput output;
  private final InProcessCommandRunner commandRunner;
  private final Path proxyFile;
  private final Path switchoverFile;

  /** The bootstrap port, which is followed by those of two brokers. */
  private final int port = FreePorts.allocateRange(3);

  private final int managementPort = FreePorts.allocate();
  private final String managementUrl = "http://127.0.0.1:" + managementPort;

  SwitchoverDemo(
      MirroredClusters clusters, DemoOutput output, InProcessCommandRunner commandRunner) {
    this.clusters = clusters;
    this.output = output;
    this.commandRunner = commandRunner;
    proxyFile = clusters.source().dir().resolve("sluice.yaml");
    switchoverFile = clusters.source().dir().resolve("switchover.yaml");
  }

  /** Returns whether the audit passed. Throws if a step fails. */
  boolean run(ProxyConfigLoader loader) throws IOException, InterruptedException {
    writeProxyFile(upstream(clusters.source()), "");
    var loaded = loader.load(proxyFile);
    if (!(loaded instanceof ProxyConfigLoader.Result.Accepted accepted)) {
      throw new IllegalStateException("Invalid proxy configuration: " + loaded);
    }
    try (var server =
        ProxyServer.start(
            accepted.config(), new ReloadableConfigFile(loader, Optional.of(proxyFile)))) {
      try {
        return printResult(moveUnderLoad());
      } finally {
        server.proxy().stop("the demo finished");
        ProxyCommand.awaitExitStatus(server);
      }
    }
  }

  private static String upstream(LocalCluster kafka) {
    return "{ bootstrapServers: \"%s\" }".formatted(kafka.bootstrapServers());
  }

  private void writeProxyFile(String targetCluster, String switchover) throws IOException {
    Files.writeString(
        proxyFile,
        """
        management: { port: %d }
        reload: { watch: false }
        virtualClusters:
          - name: orders
            targetCluster: %s
            %s
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  bindAddress: 127.0.0.1
                  nodeIdRanges: [ { name: brokers, start: 1, end: 2 } ]
        """
            .formatted(managementPort, targetCluster, switchover, port));
  }

  /** Takes the guide's steps, and returns the {@code targetCluster} that they end with. */
  private String move(String targetCluster, LocalCluster from, LocalCluster to, String... options)
      throws IOException, InterruptedException {
    Files.writeString(
        switchoverFile,
        """
        virtualCluster: orders
        instances: [ "%s" ]
        source: %s
        target: %s
        mirror: { connectUrl: "%s" }
        # The demo's target has only one broker.
        acceptDifferences: [ replication.factor, default.replication.factor, offsets.topic.replication.factor, transaction.state.log.replication.factor ]
        """
            .formatted(managementUrl, upstream(from), upstream(to), clusters.mirror().url()));
    var file = switchoverFile.toString();
    writeProxyFile(targetCluster, "switchover: { to: %s }".formatted(upstream(to)));
    var _ = sluice("reload", "--management-url", managementUrl);
    var run =
        Stream.concat(Stream.of("switchover", "run", "-c", file, "--yes"), Stream.of(options));
    var _ = sluice(run.toArray(String[]::new));
    var finished = sluice("switchover", "finish", "-c", file, "-o", "json").replaceAll("\\R", " ");
    writeProxyFile(finished, "");
    var _ = sluice("reload", "--management-url", managementUrl);
    return finished;
  }

  /** The first cluster would otherwise remember them until their session timeout. */
  private void removeMovedMembers() throws InterruptedException {
    try (var admin =
        Admin.create(Map.of("bootstrap.servers", clusters.source().bootstrapServers()))) {
      for (var group : admin.listGroups().all().get()) {
        if (!group.groupState().equals(Optional.of(GroupState.EMPTY))) {
          admin
              .removeMembersFromConsumerGroup(
                  group.groupId(), new RemoveMembersFromConsumerGroupOptions())
              .all()
              .get();
        }
      }
    } catch (ExecutionException e) {
      // A member has expired meanwhile. The command checks that none is left.
      output.details().out().println("Cannot remove the members: " + e.getCause());
    }
  }

  private AuditReport moveUnderLoad() throws IOException, InterruptedException {
    // The audit also verifies through the proxy, because the target has other offsets.
    var config =
        AuditConfig.of("127.0.0.1:" + port)
            .withLoad(LOAD)
            .withClients(ClientSelection.parse(CLIENTS));
    try (var audit = Audit.start(config, new LogbackSource())) {
      output.withProgress(
          "Aging the source's offsets and leader epochs, and starting clients",
          () -> {
            ageSource();
            return audit.warmUp(output.details().out()::println);
          });
      audit.enterPhase(AuditPhase.EVENT);
      var there =
          output.withProgress(
              "Moving to the second cluster (sluice switchover run, finish)",
              () -> {
                clusters.mirror().awaitReady();
                return move(upstream(clusters.source()), clusters.source(), clusters.target());
              });
      output.withProgress(
          "Moving back (sluice switchover run --delete-old-topics, finish)",
          () -> {
            removeMovedMembers();
            return move(there, clusters.target(), clusters.source(), "--delete-old-topics");
          });
      return output.withProgress(
          "Stopping the second cluster, and verifying every record",
          () -> {
            clusters.target().nodes().forEach(LocalNode::kill);
            Thread.sleep(LOAD_TIME);
            return audit.finish();
          });
    }
  }

  private void ageSource() throws IOException, InterruptedException {
    try (var admin =
        Admin.create(Map.of("bootstrap.servers", clusters.source().bootstrapServers()))) {
      clusters.ageSource(admin.listTopics().names().get());
    } catch (ExecutionException e) {
      throw new IOException("Cannot age the source cluster: " + e.getCause(), e);
    }
  }

  /** Runs a command until it succeeds, and returns its standard output. */
  private String sluice(String... arguments) throws InterruptedException {
    var commandLine = "sluice " + String.join(" ", arguments);
    var details = output.details();
    for (int attempt = 1; true; attempt++) {
      details.out().println("$ " + commandLine);
      var out = new StringWriter();
      int status =
          commandRunner.run(new Terminal(new PrintWriter(out), details.err(), false), arguments);
      details.out().append(out.toString()).flush();
      if (status == ExitStatus.SUCCESS) {
        return out.toString();
      }
      if (attempt == MAX_ATTEMPTS) {
        throw new CommandFailedException(
            "'%s' exited with status %d.".formatted(commandLine, status));
      }
      Thread.sleep(LOAD_TIME);
    }
  }

  private boolean printResult(AuditReport report) {
    var verdict = THRESHOLDS.evaluate(report);
    ReportTable.format(report, verdict).forEach(output.details().out()::println);
    var violations = new LinkedHashSet<>(verdict.violations());
    var rows = new ArrayList<List<String>>();
    rows.add(List.of("CLIENT", "RECORDS", "LOST", "OTHER OFFSET", "DUPLICATED", "MAX PAUSE"));
    for (var client : report.clients()) {
      if (client.client().equals(JavaClientProfile.IDEMPOTENT.clientName())) {
        violations.addAll(
            AuditThresholds.DEFAULT
                .evaluate(new AuditReport(List.of(client), List.of(), List.of()))
                .violations());
      }
      var row = new ArrayList<>(List.of(client.client()));
      for (var metric :
          List.of(
              AuditMetric.CONSUMED,
              AuditMetric.LOST,
              AuditMetric.MISPLACED,
              AuditMetric.DUPLICATED)) {
        row.add(Long.toString(client.total(metric)));
      }
      row.add(client.longestPause(AuditPhase.EVENT).toMillis() + "ms");
      rows.add(row);
    }
    output.println("");
    TableFormatter.format(rows).forEach(output::println);
    output.println("The consumer group (java-classic) rereads what it had not committed.");
    output.println("");
    violations.forEach(violation -> output.println("FAILED: " + violation));
    if (violations.isEmpty()) {
      output.println(
          "PASSED: No record was lost, every record kept its offset, and no client was restarted.");
    }
    return violations.isEmpty();
  }
}
