package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.AuditPlan;
import dev.sluice.audit.ClientSelection;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Change;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.proxy.DrainConfig;
import dev.sluice.proxy.DrainReport;
import dev.sluice.proxy.DrainStrategy;
import dev.sluice.proxy.RestartMode;
import dev.sluice.proxy.VirtualClusterStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Measures how virtual cluster restarts and drains affect clients, and prints the figures used in
 * the guide.
 *
 * <p>{@link RestartIT} runs a shorter check in the default build.
 */
@ExtendWith(KafkaCluster.class)
class WhatClientsNoticeIT {

  private static final String NAME = "orders";
  private static final int MANY = 50;
  private static final int FEW = 5;
  private static final int DRAINS = 10;

  /** Allows two outliers in fifty events and none in five. */
  private static final int OF_SO_MANY_ONE_MAY_SHOW = 25;

  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);
  private static final Duration ABSENCE = Duration.ofSeconds(5);
  private static final Path PROGRAMS = Path.of("../..", "tools", "audit", "target", "clients");

  /** Control case: the same load without any event. */
  @Test
  @Tag("acceptance")
  void java_clients_notice_nothing_of_nothing(EmbeddedCluster kafka) throws Exception {
    try (var proxy = RunningProxy.inFrontOf(kafka, NAME)) {
      var noticed = Noticed.of(plan(proxy, kafka, ClientSelection.JAVA), MANY, _ -> {});
      System.out.println(noticed.told("nothing happened"));
      System.out.println(noticed.row("nothing happened"));
      assertThat(noticed.breaches()).isEmpty();
      assertUnnoticed(noticed, MANY);
    }
  }

  @Test
  @Tag("acceptance")
  void java_clients_notice_nothing_of_fifty_restarts(EmbeddedCluster kafka) throws Exception {
    var noticed = restarts(kafka, ClientSelection.JAVA, MANY, RestartMode.KEPT);

    assertThat(noticed.breaches()).isEmpty();
    assertThat(noticed.count(AuditMetric.CANCELLED)).as("cancelled requests").isZero();
    assertThat(noticed.count(AuditMetric.DISCONNECTS)).as("connections that ended").isZero();
    assertThat(noticed.count(AuditMetric.REBALANCES)).as("rebalances").isZero();
    assertUnnoticed(noticed, MANY);
  }

  @Test
  @Tag("acceptance")
  void java_clients_notice_little_of_fifty_restarts_that_close_connections(EmbeddedCluster kafka)
      throws Exception {
    var noticed = restarts(kafka, ClientSelection.JAVA, MANY, RestartMode.CLOSED);

    assertThat(noticed.breachesOfClosing()).isEmpty();
    assertUnnoticed(noticed, MANY);
  }

  @Test
  @Tag("acceptance")
  void applications_in_other_languages_see_no_error_of_restarts(EmbeddedCluster kafka)
      throws Exception {
    var noticed = restartsOfPrograms(kafka, RestartMode.KEPT);

    assertThat(noticed.breaches()).isEmpty();
    assertThat(noticed.count(AuditMetric.DISCONNECTS)).as("connections that ended").isZero();
    assertThat(noticed.count(AuditMetric.REBALANCES)).as("rebalances").isZero();
  }

  @Test
  @Tag("acceptance")
  void applications_in_other_languages_lose_nothing_by_restarts_that_close_connections(
      EmbeddedCluster kafka) throws Exception {
    var noticed = restartsOfPrograms(kafka, RestartMode.CLOSED);

    assertThat(noticed.breachesOfClosingPrograms()).isEmpty();
  }

  /**
   * Runs each consumer with only the producer that it needs, so that other clients cannot influence
   * the restart.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "java-acks0",
        "java-acks1,java-share",
        "java-plain,java-classic",
        "java-idempotent,java-streams",
        "java-transactional,java-consumer"
      })
  @Tag("acceptance")
  void a_java_client_alone_notices_nothing_of_restarts(String clients, EmbeddedCluster kafka)
      throws Exception {
    var noticed = restarts(kafka, ClientSelection.parse(clients), FEW, RestartMode.KEPT);

    assertThat(noticed.breaches()).isEmpty();
    assertThat(noticed.count(AuditMetric.CANCELLED)).as("cancelled requests").isZero();
    assertThat(noticed.count(AuditMetric.DISCONNECTS)).as("connections that ended").isZero();
    assertThat(noticed.count(AuditMetric.REBALANCES)).as("rebalances").isZero();
    assertUnnoticed(noticed, FEW);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "confluent-kafka",
        "kafka-python",
        "aiokafka",
        "kafkajs",
        "franz-go",
        "sarama",
        "kcat"
      })
  @Tag("acceptance")
  void a_client_in_another_language_alone_notices_nothing_of_restarts(
      String client, EmbeddedCluster kafka) throws Exception {
    assumeProgramsAreThere();
    var noticed = restarts(kafka, ClientSelection.parse(client), FEW, RestartMode.KEPT);

    assertThat(noticed.breaches()).isEmpty();
    assertThat(noticed.count(AuditMetric.DISCONNECTS)).as("connections that ended").isZero();
    assertThat(noticed.count(AuditMetric.REBALANCES)).as("rebalances").isZero();
  }

  private static Noticed restartsOfPrograms(EmbeddedCluster kafka, RestartMode clients)
      throws Exception {
    assumeProgramsAreThere();
    return restarts(kafka, ClientSelection.PROGRAMS, MANY, clients);
  }

  private static void assumeProgramsAreThere() {
    boolean there = Files.isDirectory(PROGRAMS.resolve("bin"));
    if (!there) {
      System.err.println(
          "SKIPPED: clients of other languages: run tools/audit/clients/setup first");
    }
    assumeTrue(there, "clients of other languages are not set up");
  }

  @Test
  @Tag("acceptance")
  void java_clients_come_back_after_drains_with_nothing_lost(EmbeddedCluster kafka)
      throws Exception {
    var noticed = drains(kafka, DrainStrategy.QUIET);

    // After several seconds of downtime, a classic group resumes from its last commit and reads
    // duplicates.
    assertThat(noticed.breachesOfClosing())
        .allMatch(breach -> breach.startsWith("java-classic: duplicated"));
    assertThat(noticed.cancelled("PRODUCE")).isZero();
  }

  /** Control case: connections are closed without quiescing. */
  @Test
  @Tag("acceptance")
  void connections_that_are_closed_at_once_are_noticed(EmbeddedCluster kafka) throws Exception {
    assertThat(drains(kafka, DrainStrategy.AT_ONCE).cancelled("PRODUCE")).isPositive();
  }

  /** Control case: the proxy stops reading, waits, and then closes. */
  @Test
  @Tag("acceptance")
  void connections_that_are_closed_unread_are_noticed(EmbeddedCluster kafka) throws Exception {
    assertThat(drains(kafka, DrainStrategy.UNREAD).cancelled("PRODUCE")).isPositive();
  }

  private static Noticed restarts(
      EmbeddedCluster kafka, ClientSelection clients, int events, RestartMode connections)
      throws Exception {
    try (var proxy = RunningProxy.inFrontOf(kafka, NAME)) {
      var noticed =
          Noticed.of(plan(proxy, kafka, clients), events, _ -> restart(proxy, connections));
      var title = "restarted, connections " + connections;
      System.out.println(noticed.told(title));
      System.out.println(noticed.row(title));
      return noticed;
    }
  }

  private static void restart(RunningProxy proxy, RestartMode connections) throws Exception {
    var begun = Instant.now();
    of(proxy.proxy().restart(NAME, connections));
    awaitCalm(proxy);
    var drain = reported(proxy, begun);
    System.out.println(drain);
    assertThat(drain.connections()).as("connections under load").isPositive();
  }

  private static Noticed drains(EmbeddedCluster kafka, DrainStrategy manner) throws Exception {
    try (var proxy = RunningProxy.inFrontOf(kafka, DrainConfig.DEFAULT.by(manner), NAME)) {
      var noticed =
          Noticed.of(plan(proxy, kafka, ClientSelection.JAVA), DRAINS, _ -> drainAndStart(proxy));
      var title = "drained " + manner + ", started again 5 s later";
      System.out.println(noticed.told(title));
      System.out.println(noticed.row(title));
      return noticed;
    }
  }

  private static void drainAndStart(RunningProxy proxy) throws Exception {
    var begun = Instant.now();
    of(proxy.proxy().drain(NAME));
    await()
        .atMost(LIMIT)
        .until(() -> view(proxy).life().state() instanceof VirtualClusterState.Stopped);
    System.out.println(reported(proxy, begun));
    Thread.sleep(ABSENCE); // The outage is part of the scenario.
    of(proxy.proxy().start(NAME));
    awaitCalm(proxy);
  }

  private static void of(Optional<CompletionStage<TransitionResult>> asked) throws Exception {
    var _ = asked.orElseThrow().toCompletableFuture().get(10, TimeUnit.SECONDS);
  }

  private static AuditPlan plan(
      RunningProxy proxy, EmbeddedCluster kafka, ClientSelection clients) {
    return AuditPlan.of(proxy.bootstrapServers(NAME))
        .withWitness(kafka.bootstrapServers())
        .withClients(clients)
        .withPrograms(PROGRAMS);
  }

  private static void awaitCalm(RunningProxy proxy) {
    await()
        .atMost(LIMIT)
        .until(
            () ->
                view(proxy).life().state() instanceof VirtualClusterState.Serving serving
                    && serving.change() instanceof Change.None);
  }

  private static DrainReport reported(RunningProxy proxy, Instant begun) {
    return await()
        .atMost(LIMIT)
        .until(
            () -> view(proxy).lastDrain(),
            drain -> drain.filter(one -> !one.since().isBefore(begun)).isPresent())
        .orElseThrow();
  }

  private static VirtualClusterStatus view(RunningProxy proxy) {
    return proxy.proxy().virtualCluster(NAME).orElseThrow();
  }

  private static void assertUnnoticed(Noticed noticed, int events) {
    int mayShow = events / OF_SO_MANY_ONE_MAY_SHOW;
    assertThat(noticed.cancelled("PRODUCE")).as("cancelled Produce requests").isZero();
    assertThat(noticed.cancelled("OFFSET_COMMIT")).as("cancelled OffsetCommit requests").isZero();
    assertThat(noticed.count(AuditMetric.REBOOTSTRAPS)).as("re-bootstraps").isZero();
    assertThat(noticed.count("java-consumer", AuditMetric.REBALANCES)).isZero();
    assertThat(noticed.count("java-classic", AuditMetric.REBALANCES)).isLessThanOrEqualTo(1);
    assertThat(noticed.eventsWithWarnings(Noticed.THROTTLE_NOTICE))
        .as("restarts with warnings beyond the notice of a pause")
        .isLessThanOrEqualTo(mayShow);
    assertThat(noticed.eventsWithPauses(LONGEST_PAUSE))
        .as("restarts with a pause of " + LONGEST_PAUSE + " beyond the baseline")
        .isLessThanOrEqualTo(mayShow);
  }
}
