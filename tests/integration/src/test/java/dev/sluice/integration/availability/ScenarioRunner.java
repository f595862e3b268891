package dev.sluice.integration.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.config.AuditRunId;
import dev.sluice.integration.fixture.RawKafkaClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Runs one scenario with its own proxy processes and clients, and keeps their logs. */
final class ScenarioRunner {

  private static final Duration PROBE_PAUSE = Duration.ofMillis(200);
  private static final Duration TAKE_OVER_PROBE_PAUSE = Duration.ofMillis(20);
  private static final int RECORDS_AFTER_EVENT = 10;

  private final ScenarioType scenario;
  private final TargetCluster target;
  private final RunOptions options;
  private final Path directory;
  private final List<String> failures = new ArrayList<>();
  private final List<Long> firstResponsesMs = new ArrayList<>();
  private List<ClientResult> clients = List.of();
  private List<String> skipped = List.of();
  private List<ProxyDeployment.Drain> drains = List.of();
  private ScenarioResult.Connections connections = new ScenarioResult.Connections(0, 0, 0);
  private int completedEvents;

  private interface Step {
    void run() throws Exception;
  }

  ScenarioRunner(ScenarioType scenario, TargetCluster target, RunOptions options, Path directory) {
    this.scenario = scenario;
    this.target = target;
    this.options = options;
    this.directory = directory;
  }

  /** Runs the scenario. A step that fails is part of the result. */
  ScenarioResult run() throws IOException {
    var delay = scenario == ScenarioType.NO_DELAY ? Duration.ZERO : options.shutdownDelay();
    try (var timeline = new Timeline(directory.resolve("timeline.log"));
        var proxies =
            new ProxyDeployment(
                target,
                scenario.loadBalanced(),
                delay,
                options.jvmOptions(),
                directory,
                timeline)) {
      attempt(
          "the scenario",
          () -> {
            proxies.start();
            if (scenario == ScenarioType.FIRST_CONNECTION) {
              connectToNewInstances(proxies, (TargetCluster.Secured) target);
            } else {
              runUnderLoad(proxies, timeline);
            }
          });
      drains = proxies.drains();
    }
    return new ScenarioResult(
        scenario,
        completedEvents,
        clients,
        connections,
        drains,
        firstResponsesMs,
        skipped,
        failures);
  }

  private void attempt(String name, Step step) {
    try {
      step.run();
    } catch (Exception | AssertionError e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      e.printStackTrace(System.out);
      failures.add(name + " failed: " + e);
    }
  }

  private void runUnderLoad(ProxyDeployment proxies, Timeline timeline) throws Exception {
    try (var load = new ClientLoad(directory, timeline)) {
      load.start(target.auditConfig(proxies.bootstrapServers()), options);
      long earlierFailures = proxies.failedLoadBalancerAttempts();
      var probe = new ConnectionProbe(timeline);
      try (probe) {
        startProbes(probe, proxies);
        Thread.sleep(options.baseline()); // The baseline is a measurement period.
        load.beginEvents();
        if (scenario == ScenarioType.TAKE_OVER) {
          attempt("the check of a failed take-over", () -> failTakeOver(proxies, load));
        }
        attempt("an event", () -> runEvents(proxies, load, timeline));
      }
      connections =
          new ScenarioResult.Connections(
              probe.attempts(),
              probe.refused() + proxies.failedLoadBalancerAttempts() - earlierFailures,
              probe.unanswered());
      clients = load.finish();
      skipped = load.skipped();
      failures.addAll(load.problems());
    }
  }

  private void startProbes(ConnectionProbe probe, ProxyDeployment proxies) {
    boolean takeOver = scenario == ScenarioType.TAKE_OVER;
    var count = new AtomicLong();
    probe.start(
        "gateway",
        takeOver ? TAKE_OVER_PROBE_PAUSE : PROBE_PAUSE,
        () -> {
          int nodeId = (int) (count.getAndIncrement() % (ProxyDeployment.BROKERS + 1));
          try (var client = target.connect(proxies.port(nodeId))) {
            sendApiVersions(client);
          }
        });
    if (takeOver) {
      probe.start(
          "management port",
          TAKE_OVER_PROBE_PAUSE,
          () ->
              ConnectionProbe.httpGet(
                  ProxyDeployment.CLIENT_HOST, proxies.managementPort(), "/livez"));
    }
  }

  private void runEvents(ProxyDeployment proxies, ClientLoad load, Timeline timeline)
      throws Exception {
    for (; completedEvents < scenario.events(options); completedEvents++) {
      timeline.add("EVENT " + (completedEvents + 1));
      long startNanos = System.nanoTime();
      switch (scenario) {
        case REPLACEMENT, NO_DELAY -> proxies.replace(completedEvents, "TERM");
        case SIGKILL, RESTART -> proxies.replace(completedEvents, "KILL");
        case TAKE_OVER -> proxies.takeOver();
        case MIXED -> runMixedEvent(proxies);
        case FIRST_CONNECTION -> throw new IllegalStateException("Runs without clients");
      }
      load.awaitRecords(RECORDS_AFTER_EVENT);
      if (scenario == ScenarioType.RESTART) {
        // After an outage, some clients back off for longer than the event interval.
        load.awaitAllClientsResumed();
      }
      // Spaces the events, so that one pause does not span two of them.
      Thread.sleep(options.eventInterval().minusNanos(System.nanoTime() - startNanos));
    }
  }

  /** Each event moves the clients to the instance that the next one replaces. */
  private void runMixedEvent(ProxyDeployment proxies) throws Exception {
    switch (completedEvents) {
      case 0 -> proxies.replace(0, "TERM");
      case 1 -> proxies.replace(1, "KILL");
      default -> {
        long before = proxies.failedLoadBalancerAttempts();
        proxies.takeOver();
        assertThat(proxies.failedLoadBalancerAttempts() - before)
            .as("connections refused during the take-over")
            .isZero();
      }
    }
  }

  /** Checks that the clients' connections, and an idle one on each port, stay open. */
  private void failTakeOver(ProxyDeployment proxies, ClientLoad load) throws Exception {
    var idle = new ArrayList<RawKafkaClient>();
    try {
      for (int nodeId = 0; nodeId <= ProxyDeployment.BROKERS; nodeId++) {
        idle.add(target.connect(proxies.port(nodeId)));
        target.authenticate(idle.getLast());
        sendApiVersions(idle.getLast());
      }
      proxies.failTakeOver();
      load.awaitRecords(RECORDS_AFTER_EVENT);
      for (var client : idle) {
        sendApiVersions(client);
      }
      assertThat(load.disconnects()).as("disconnects of Java clients").isZero();
    } finally {
      for (var client : idle) {
        client.close();
      }
    }
  }

  private static void sendApiVersions(RawKafkaClient client) throws IOException {
    var _ = client.sendAndReceive(new ApiVersionsRequestData(), (short) 0);
  }

  /** Only a partition's leader answers ListOffsets, which shows where the connection leads. */
  private void connectToNewInstances(ProxyDeployment proxies, TargetCluster.Secured secured)
      throws Exception {
    var topic = AuditRunId.PREFIX + "leaders";
    secured.cluster().createTopic(topic);
    for (; completedEvents < scenario.events(options); completedEvents++) {
      if (completedEvents > 0) {
        proxies.replace(0, "KILL");
      }
      int nodeId = ProxyDeployment.BROKERS - completedEvents % ProxyDeployment.BROKERS;
      var partition =
          new ListOffsetsRequestData.ListOffsetsPartition()
              .setPartitionIndex(nodeId - 1)
              .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
      var request =
          new ListOffsetsRequestData()
              .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
              .setTopics(
                  List.of(
                      new ListOffsetsRequestData.ListOffsetsTopic()
                          .setName(topic)
                          .setPartitions(List.of(partition))));
      long startNanos = System.nanoTime();
      try (var client = secured.connect(proxies.port(nodeId))) {
        secured.authenticate(client);
        var response = (ListOffsetsResponseData) client.sendAndReceive(request, (short) 5);
        firstResponsesMs.add(Duration.ofNanos(System.nanoTime() - startNanos).toMillis());
        assertThat(Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode()))
            .as("ListOffsets on the port of broker %d", nodeId)
            .isEqualTo(Errors.NONE);
      }
    }
  }
}
