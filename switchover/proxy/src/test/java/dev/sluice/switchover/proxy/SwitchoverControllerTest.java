package dev.sluice.switchover.proxy;

import static dev.sluice.proxy.ProxyFixture.NAME;
import static dev.sluice.proxy.ProxyOperations.awaitResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.ClientIdentity;
import dev.sluice.lifecycle.Readiness;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.ConfigOverrides;
import dev.sluice.proxy.KafkaFrames;
import dev.sluice.proxy.ProxyFixture;
import dev.sluice.proxy.ProxyTlsFixture;
import dev.sluice.proxy.ScriptedFilter;
import dev.sluice.proxy.TestLimits;
import dev.sluice.proxy.TestSocket;
import dev.sluice.proxy.config.AuthenticationConfig;
import dev.sluice.proxy.config.ClientPrincipal;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.LoginConfig;
import dev.sluice.proxy.config.RoutingSnapshot;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.login.ScramVerifier;
import dev.sluice.proxy.login.UsersFile;
import dev.sluice.proxy.metrics.ApiUsage;
import dev.sluice.proxy.reload.ReloadReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.InstancePhase;
import dev.sluice.switchover.protocol.InstanceState;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import dev.sluice.switchover.protocol.LoginReport;
import dev.sluice.switchover.proxy.config.MapFile;
import dev.sluice.switchover.proxy.config.SwitchoverConfig;
import dev.sluice.switchover.proxy.config.SwitchoverFilters;
import dev.sluice.switchover.proxy.config.SwitchoverTarget;
import dev.sluice.switchover.proxy.login.TargetLoginCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The source has broker 1 and the target broker 2. The proxy's clock moves only when told to. */
class SwitchoverControllerTest {

  private static final String MAP = "first";

  private final SwitchoverStubCluster source = new SwitchoverStubCluster("old", 1);
  private final SwitchoverStubCluster target = new SwitchoverStubCluster("new", 2);
  private final ScriptedFilter mapFilter = new ScriptedFilter(ApiSelector.NONE).rewritingNames();
  private final VirtualClusterConfig plain =
      plain(TestLimits.NEVER, FreePorts.allocateRange(ProxyFixture.NODES + 1));
  private final StubFilters filters = new StubFilters();
  private final VirtualClusterConfig config = withSwitchover(plain);
  private final AtomicInteger correlationIds = new AtomicInteger(1000);

  private volatile Instant now = Instant.now();

  SwitchoverControllerTest() throws IOException {
    target.log.add("prepared - 0 ");
  }

  @AfterEach
  void closeClusters() throws IOException {
    source.close();
    target.close();
  }

  @Test
  void shouldAnswerRequestsInFlightAndServeQueuedConnectionsOnTarget() throws Exception {
    try (var proxy = serving(config);
        var producer = TestSocket.connect(proxy.node(1));
        var consumer = TestSocket.connect(proxy.node(1));
        var idle = proxy.connect()) {
      assertServedBy(source, idle);
      var produce = KafkaFrames.produce(1, -1, 0);
      producer.write(produce);
      consumer.write(
          KafkaFrames.request(
              ApiKeys.FETCH, 12, 2, new FetchRequestData().setMaxWaitMs(3_600_000)));
      await().until(() -> source.received.containsAll(List.of(1, 2)));
      assertThat(sync(proxy).apisInUse())
          .contains(new ApiUsage.Entry(ApiKeys.PRODUCE.id, (short) 9, "a-client"))
          .hasSize(3);

      now = now.plusSeconds(1); // New connections would get a grace period.
      start(1);
      assertThat(KafkaFrames.correlationIdOfResponse(consumer.readFrame())).isEqualTo(2);
      assertThat(sync(proxy).phase()).isEqualTo(InstancePhase.PAUSING);
      proxy.awaitPendingTasks();
      producer.write(KafkaFrames.heartbeat(4));
      proxy.awaitPendingTasks();
      source.produceResponses.release();
      assertThat(producer.readFrame()).isEqualTo(KafkaFrames.echoResponse(produce));

      var paused = awaitPhase(proxy, InstancePhase.PAUSED);
      assertThat(paused.unansweredRequests()).isZero();
      assertThat(source.received).as("sent after the pause began").doesNotContain(4);
      assertThat(paused.serving()).isEqualTo(Serve.NOTHING);
      assertThat(mapFilter.createCount).as("prepared before the decision").hasValue(1);
      assertThat(Readiness.of(proxy.status().lifecycle(), Map.of(), now).ready()).isTrue();
      assertThat(proxy.status().connections()).isZero();

      try (var queued = TestSocket.connect(proxy.node(1))) { // The target has no broker 1.
        queued.write(KafkaFrames.heartbeat(3));
        append("committed", 1);
        assertThat(KafkaFrames.correlationIdOfResponse(queued.readFrame())).isEqualTo(3);
      }
      assertThat(target.received).containsExactly(3);
      assertThat(awaitPhase(proxy, InstancePhase.MOVED).serving()).isEqualTo(Serve.TARGET);
      assertThat(proxy.clusterManager().registries().clusterIds().find(config)).contains("new");
      assertThat(proxy.clusterManager().registries().clusterIds().changeWarning(config)).isEmpty();
    }
  }

  @Test
  void shouldCountUnansweredProduceAndResumeAfterAbort() throws Exception {
    var impatient =
        plain(Duration.ofMillis(100), plain.gateways().getFirst().bootstrapAddress().port());
    try (var proxy = serving(withSwitchover(impatient));
        var producer = proxy.connect()) {
      producer.write(KafkaFrames.produce(1, -1, 0));
      await().until(() -> source.received.contains(1));

      start(1);
      assertThat(awaitPhase(proxy, InstancePhase.PAUSED).unansweredRequests()).isEqualTo(1);
      try (var queued = proxy.connect()) {
        append("aborted", 1);
        now = now.plusSeconds(10);
        var _ = sync(proxy);
        assertThat(sync(proxy).serving()).as("while the fence is removed").isEqualTo(Serve.NOTHING);
        append("unfenced", 1);
        assertServedBy(source, queued);
      }
      assertThat(awaitPhase(proxy, InstancePhase.READY).attempt()).contains("1");
      await().until(() -> mapFilter.closeCount.get() == 1);
      assertThat(proxy.status().lifecycle().generation()).as("the drained generation").isOne();

      start(2);
      assertThat(awaitPhase(proxy, InstancePhase.PAUSED).unansweredRequests()).isZero();
    }
  }

  @Test
  void shouldReportAndDrainClientWithoutLoginOnTargetAndServeItAfterAbort(@TempDir Path dir)
      throws Exception {
    var mapped =
        ConfigOverrides.withLogins(
            plain, Optional.empty(), List.of(login(ClientPrincipal.ANONYMOUS, dir)));
    try (var proxy =
            serving(
                withSwitchover(
                    mapped,
                    target,
                    Optional.empty(),
                    login(ClientPrincipal.certificate("CN=other"), dir)));
        var producer = proxy.connect()) {
      assertThat(checkLogins(proxy).refusals()).as("before its first request").isEmpty();
      var produce = KafkaFrames.produce(1, -1, 0);
      producer.write(produce);
      await().until(() -> source.received.contains(1));
      assertThat(checkLogins(proxy).refusals())
          .singleElement()
          .asString()
          .contains("an anonymous client is not in");

      start(1);
      proxy.awaitState(NAME, Draining.class);
      proxy.awaitPendingTasks();
      source.produceResponses.release();
      assertThat(producer.readFrame()).isEqualTo(KafkaFrames.echoResponse(produce));
      awaitPhase(proxy, InstancePhase.PAUSED);
      append("aborted", 1);
      append("unfenced", 1);
      assertServedBy(source, proxy);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldRequireOnTargetWhatSourceAllows(boolean sourceHasLogins, @TempDir Path dir)
      throws Exception {
    var login = login(ClientPrincipal.ANONYMOUS, dir);
    var from =
        ConfigOverrides.withLogins(
            plain, Optional.empty(), sourceHasLogins ? List.of(login) : List.of());
    int read = 1 << AclOperation.READ.code();
    source.authorizedOperations = read | (1 << AclOperation.WRITE.code());
    target.authorizedOperations = read;
    try (var proxy = serving(withSwitchover(from, target, Optional.empty(), login))) {
      assertThat(checkLogins(proxy).refusals())
          .singleElement()
          .asString()
          .contains("lacks WRITE on TOPIC orders", "an anonymous client has it");

      source.authorizedOperations = read;
      assertThat(checkLogins(proxy).refusals()).isEmpty();

      source.authorizedOperations = MetadataResponse.AUTHORIZED_OPERATIONS_OMITTED;
      assertThat(checkLogins(proxy).refusals()).singleElement().asString().contains("may allow");

      target.authorizedOperations = MetadataResponse.AUTHORIZED_OPERATIONS_OMITTED;
      assertThat(checkLogins(proxy).refusals()).singleElement().asString().contains("Cannot find");
    }
  }

  @Test
  void shouldPauseWithoutTryingLoginsAgain(@TempDir Path dir) throws Exception {
    try (var proxy = serving(withTargetUser("app", dir))) {
      assertThat(checkLogins(proxy).refusals()).isEmpty();
      assertThat(target.logins.getAndSet(0)).isPositive();

      start(1);
      awaitPhase(proxy, InstancePhase.PAUSED);

      assertThat(target.logins).hasValue(0);
    }
  }

  @Test
  void shouldNotPauseWithLoginThatWasReloadedSinceCheck(@TempDir Path dir) throws Exception {
    try (var proxy = serving(withTargetUser("app", dir))) {
      assertThat(checkLogins(proxy).refusals()).isEmpty();
      assertThat(reload(proxy, withTargetUser("other", dir)).outcome()).isEqualTo(Outcome.APPLIED);

      start(1);

      assertThat(awaitRefusalToPause(proxy)).contains("have not been checked");
    }
  }

  @Test
  void shouldNotPauseAfterRefusedCheckButFollowCommit(@TempDir Path dir) throws Exception {
    source.authorizedOperations = 1 << AclOperation.READ.code();
    try (var proxy = serving(withTargetUser("app", dir))) {
      assertThat(checkLogins(proxy).refusals()).isNotEmpty();

      start(1);
      assertThat(awaitRefusalToPause(proxy)).contains("have not been checked");

      append("committed", 1);
      await().until(() -> sync(proxy).serving() != Serve.SOURCE);
      now = now.plusSeconds(2);
      awaitPhase(proxy, InstancePhase.MOVED);
    }
  }

  private static String awaitRefusalToPause(ProxyFixture proxy) {
    var progress =
        await()
            .until(() -> sync(proxy), it -> it.error().isPresent() || it.serving() != Serve.SOURCE);
    assertThat(progress.serving()).isEqualTo(Serve.SOURCE);
    return progress.error().orElseThrow();
  }

  private VirtualClusterConfig withTargetUser(String user, Path dir) throws IOException {
    var file =
        Files.write(
            dir.resolve("target.properties"),
            List.of(
                "sasl.mechanism=PLAIN",
                "sasl.jaas.config=%s required username=%s password=secret;"
                    .formatted(PlainLoginModule.class.getName(), user)));
    return withSwitchover(
        plain,
        target,
        Optional.empty(),
        LoginConfig.read(List.of(ClientPrincipal.ANONYMOUS), file));
  }

  @Test
  void shouldRefuseTargetThatDropsLogins(@TempDir Path dir) throws Exception {
    var mapped =
        ConfigOverrides.withLogins(
            plain, Optional.empty(), List.of(login(ClientPrincipal.ANONYMOUS, dir)));
    try (var proxy = serving(withSwitchover(mapped))) {
      assertThat(sync(proxy).mapsLogins()).isTrue();
      assertThat(checkLogins(proxy).refusals()).singleElement().asString().contains("would lose");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "SCRAM-SHA-256, alice, no verifier for its SCRAM-SHA-256",
    "SCRAM-SHA-512, bob, user bob is not in",
    "SCRAM-SHA-512, , delegation token",
    "PLAIN, alice, PLAIN needs",
    "GSSAPI, , it uses GSSAPI",
    "OAUTHBEARER, alice, it uses OAUTHBEARER",
    ", , will require SASL"
  })
  void shouldPredictRefusalOfClient(
      @Nullable String mechanism, @Nullable String name, String expected, @TempDir Path dir)
      throws Exception {
    var users =
        UsersFile.empty()
            .withUsers(Map.of("alice", List.of(ScramVerifier.generate("SCRAM-SHA-512", "secret"))));
    var file = FileReference.read(Files.writeString(dir.resolve("users.txt"), users.format()));
    var mapped =
        ConfigOverrides.withLogins(
            plain,
            Optional.of(
                new AuthenticationConfig(Optional.of(file), Optional.empty(), Optional.empty())),
            List.of(login(ClientPrincipal.user("alice"), dir)));
    var identity =
        ClientIdentity.ANONYMOUS.withSasl(
            Optional.ofNullable(mechanism)
                .map(
                    it ->
                        new ClientIdentity.SaslLogin(
                            it, Optional.ofNullable(name), Optional.empty())));
    try (var proxy = serving(mapped)) {
      var generation = proxy.clusterManager().cluster(NAME).orElseThrow().generations().get(1);
      var check =
          new TargetLoginCheck(
              generation,
              generation,
              generation.connections().context().proxy().workerGroup().next());

      assertThat(check.findProblem(identity, plain.gateways().getFirst()).orElseThrow())
          .contains(expected);
    }
  }

  private static LoginConfig login(ClientPrincipal client, Path dir) throws IOException {
    return LoginConfig.read(
        List.of(client),
        Files.writeString(dir.resolve("login.properties"), "security.protocol=PLAINTEXT"));
  }

  private static LoginReport checkLogins(ProxyFixture proxy) {
    return awaitResult(
        SwitchoverController.call(
            proxy.proxy(),
            NAME,
            it ->
                it.checkTargetLogins(
                    new LoginReport.Request(
                        List.of("orders"),
                        List.of(),
                        List.of(),
                        Map.of(),
                        List.of(),
                        true,
                        List.of()))));
  }

  @Test
  void shouldResumeAtEndOfPauseAndStillFollowCommit() throws Exception {
    try (var proxy = paused()) {
      target.denyTopics = true;
      now = now.plus(InstanceState.MAX_PAUSE);
      try (var client = proxy.connect()) {
        assertServedBy(source, client);
        now = now.plus(Duration.ofHours(1));
        assertThat(filters.mayBeFenced.getAsBoolean()).isTrue();
        target.denyTopics = false;
        await().until(() -> sync(proxy).error().isEmpty());
        assertThat(sync(proxy).phase()).isEqualTo(InstancePhase.READY);
        assertServedBy(source, client);

        append("committed", 1);
        awaitPhase(proxy, InstancePhase.MOVED);
        assertThat(client.awaitData()).isFalse();
      }
      assertServedBy(target, proxy);
    }
  }

  @Test
  void shouldNotPauseWithoutTargetGenerationNorServeSourceAfterCommit() throws Exception {
    mapFilter.failOnInitialize("broken");
    try (var proxy = serving(config);
        var client = proxy.connect()) {
      start(1);
      await().until(() -> sync(proxy).error().orElse("").contains("broken"));
      assertThat(sync(proxy).phase()).isEqualTo(InstancePhase.PAUSING);
      assertServedBy(source, client);

      append("committed", 1);
      assertThat(client.awaitData()).isFalse();
      try (var queued = proxy.connect()) {
        mapFilter.onInitialize(() -> null);
        now = now.plusSeconds(10);
        assertServedBy(target, queued);
      }
    }
  }

  @Test
  void shouldStayOnTargetWithoutControlLogAfterRestartReloadAndTakeOver() throws Exception {
    List<RoutingSnapshot> routing;
    Map<String, String> clusterIds;
    try (var proxy = moved()) {
      target.log.clear();
      awaitResult(proxy.proxy().runToCompletion(NAME, proxy.proxy()::drain));
      awaitResult(proxy.proxy().runToCompletion(NAME, proxy.proxy()::start));
      assertServedBy(target, proxy);
      assertThat(reload(proxy).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(reload(proxy, config).warnings()).isEmpty();
      assertServedBy(target, proxy);
      routing = awaitResult(proxy.proxy().takeOver().routing());
      clusterIds = proxy.clusterManager().registries().clusterIds().snapshot();
    }
    try (var next =
        ProxyFixture.takingOver(config, routing, clusterIds, new SwitchoverSelectors())) {
      assertServedBy(target, next);
    }
  }

  @Test
  void shouldReplaceSwitchoverOnlyWithItsMap() throws Exception {
    var onTarget =
        ConfigOverrides.withUpstream(plain, List.of(target.endpoint()), Optional.empty());
    try (var proxy = moved();
        var client = proxy.connect()) {
      target.log.clear();
      for (var refused :
          List.of(
              plain,
              ConfigOverrides.withClusterId(plain, "old"),
              onTarget,
              ConfigOverrides.withClusterId(onTarget, "new"))) {
        var planned = awaitResult(proxy.proxy().planReload(List.of(refused)));
        for (var report : List.of(planned, reload(proxy, refused))) {
          assertThat(report.clusters().getFirst().outcome()).isEqualTo(Outcome.FAILED);
          assertThat(report.clusters().getFirst().message()).contains("has been switched over");
        }
        assertServedBy(target, client);
      }

      assertThat(reload(proxy, withMap("other", Optional.empty())).outcome())
          .isEqualTo(Outcome.FAILED);

      var report = reload(proxy, withMap(MAP, Optional.empty()));

      assertThat(report.outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(report.warnings()).isEmpty();
      assertServedBy(target, client);
      assertThat(reload(proxy, ConfigOverrides.withClusterId(onTarget, "new")).outcome())
          .isEqualTo(Outcome.FAILED);
    }
  }

  @Test
  void shouldServeWithMapOnlyIfItsClusterConfirmsIt() throws Exception {
    target.fenceLog.addAll(List.of("incoming move 0 " + NAME, "arrived later 0 move"));
    try (var proxy = start(withMap(MAP, Optional.empty()))) {
      assertThat(refusal(proxy)).contains("need map later");
    }
    try (var proxy =
        start(ConfigOverrides.withUpstream(plain, List.of(target.endpoint()), Optional.empty()))) {
      assertThat(refusal(proxy)).contains("need map later", "has no map");
    }
    target.denyTopics = true;
    try (var proxy = start(withMap("later", Optional.empty()))) {
      assertThat(refusal(proxy)).contains("that the map is current", "not allowed");
      target.denyTopics = false;
      await().until(() -> proxy.status().discovery().refusal().isEmpty());
      assertServedBy(target, proxy);
    }
  }

  @Test
  void shouldReturnToFirstCluster() throws Exception {
    try (var proxy = moved()) {
      source.fenceLog.addAll(List.of("prepared - 0 " + NAME, "fenced 1 0 ", "claimed 1 0 "));
      source.fenceLog.add("incoming %s 2 %s".formatted(ControlLog.topicFor("", MAP), NAME));
      source.log.add("prepared - 0 ");
      var back = SwitchoverConfig.of(withSwitchover(plain, source, Optional.empty())).target();
      assertThat(reload(proxy, withMap(MAP, back)).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(sync(proxy).phase()).isEqualTo(InstancePhase.READY);
      assertServedBy(target, proxy);

      source.log.add("started 2 0 back");
      awaitPhase(proxy, InstancePhase.PAUSED);
      source.log.add("committed 2 0 ");
      awaitPhase(proxy, InstancePhase.MOVED);

      for (var earlier : List.of(plain, config, withMap(MAP, Optional.empty()))) {
        assertThat(reload(proxy, earlier).outcome()).isEqualTo(Outcome.FAILED);
        assertServedBy(source, proxy);
      }
    }
  }

  /** Returns the configuration after the first move. */
  private VirtualClusterConfig withMap(String id, Optional<SwitchoverTarget> switchover) {
    var move = new StubMove(id, "", "old", "new");
    return new VirtualClusterConfig(
        plain.name(),
        plain.drain(),
        List.of(target.endpoint()),
        plain.gateways(),
        plain.limits(),
        plain.filters(),
        plain.upstreamTls(),
        plain.discoveryProperties(),
        Optional.of("new"),
        plain.source(),
        new SwitchoverConfig(
                switchover,
                Optional.of(new MapFile(new FileReference(Path.of(id), id), Optional.of(move), "")))
            .toSelector(),
        Optional.empty(),
        List.of());
  }

  @Test
  void shouldKeepMapRightAfterRestartOnTarget() {
    start(1);
    append("committed", 1);
    try (var proxy = serving(config)) {
      var unmapped =
          ConfigOverrides.withUpstream(plain, List.of(target.endpoint()), Optional.empty());

      assertThat(reload(proxy, unmapped).outcome()).isEqualTo(Outcome.FAILED);
    }
  }

  @Test
  void shouldNotServeSourceThatWasLeftAfterRestart() throws Exception {
    source.fenceLog.addAll(List.of("prepared - 0 orders", "fenced 1 0 ", "claimed 1 0 "));
    target.log.clear();
    for (var rolledBack : List.of(config, plain)) {
      try (var proxy = start(rolledBack)) {
        assertThat(refusal(proxy)).contains("has moved these topics");
      }
    }
  }

  @Test
  void shouldRefuseClientsOnceSourceShowsThatItWasLeft() throws Exception {
    source.fenceLog.addAll(List.of("prepared - 0 orders", "fenced 1 0 ", "claimed 1 0 "));
    for (var rolledBack : List.of(config, plain)) {
      source.denyTopics = true;
      try (var proxy = serving(rolledBack);
          var client = proxy.connect()) {
        assertServedBy(source, client);

        source.denyTopics = false;

        assertThat(client.awaitData()).isFalse();
        assertThat(proxy.status().discovery().refusal()).isPresent();
        try (var next = proxy.connect()) {
          assertThat(next.write(KafkaFrames.heartbeat(1)).awaitData()).isFalse();
        }
      }
    }
  }

  @Test
  void shouldSkipRecordsThatSluiceDidNotWrite() throws Exception {
    source.fenceLog.add("hello");
    try (var proxy = serving(plain)) {
      assertServedBy(source, proxy);
    }
    try (var proxy = serving(config)) {
      target.log.addAll(List.of("junk", "started 1 0 plan", "committed 1 0 "));
      awaitPhase(proxy, InstancePhase.MOVED);
    }
  }

  @Test
  void shouldRecoverWhenForgedFenceLogIsDeleted() throws Exception {
    source.fenceLog.addAll(List.of("prepared - 0 x", "aborted 1 0 "));
    try (var proxy = start(plain)) {
      assertThat(refusal(proxy)).contains("delete that topic");
      source.denyTopics = true;
      assertThat(
              reload(proxy, ConfigOverrides.withLimits(plain, new LimitsConfig(1 << 20, 10, 10)))
                  .outcome())
          .isEqualTo(Outcome.APPLIED);

      assertThat(refusal(proxy))
          .as("after a reload that could not read the log")
          .contains("delete that topic");
      source.denyTopics = false;

      source.fenceLog.clear();

      await().until(() -> proxy.status().discovery().refusal().isEmpty());
      assertServedBy(source, proxy);
    }
  }

  @Test
  void shouldNotReloadIntoRefusingClients() throws Exception {
    target.fenceLog.addAll(List.of("incoming move 0 " + NAME, "arrived later 0 move"));
    try (var proxy = serving(plain)) {
      var unmapped =
          ConfigOverrides.withUpstream(plain, List.of(target.endpoint()), Optional.empty());

      assertThat(reload(proxy, ConfigOverrides.withClusterId(unmapped, "new")).outcome())
          .isEqualTo(Outcome.FAILED);
      assertServedBy(source, proxy);
    }
  }

  @Test
  void shouldNotServeMapOfEarlierAttempt() throws Exception {
    try (var proxy = paused()) {
      target.log.addAll(
          List.of("aborted 1 0 ", "unfenced 1 0 ", "started 2 3 plan", "committed 2 0 "));

      awaitPhase(proxy, InstancePhase.MOVED);
      assertThat(mapFilter.createCount).hasValue(2);
    }
  }

  @Test
  void shouldStartOnlyWithReadableControlLogButKeepServingWithout() throws Exception {
    target.denyTopics = true;
    try (var proxy = start(config)) {
      assertThat(failure(proxy)).contains("not allowed to read", ControlRecord.TOPIC_PREFIX);

      target.denyTopics = false;
      await().until(() -> sync(proxy).error().isEmpty());
      awaitResult(proxy.proxy().runToCompletion(NAME, proxy.proxy()::start));
      target.denyTopics = true;
      await().until(() -> sync(proxy).error().isPresent());
      assertThat(reload(proxy, withLimits(config)).outcome()).isEqualTo(Outcome.APPLIED);
      assertServedBy(source, proxy);
    }
  }

  @Test
  void shouldWaitForDecisionWhenStartedDuringAttempt() throws Exception {
    start(1);
    append("aborted", 1);
    append("unfenced", 1);
    start(2);
    try (var proxy = start(config)) {
      var waiting = awaitPhase(proxy, InstancePhase.PAUSING);
      assertThat(waiting.attempt()).contains("2");
      assertThat(waiting.serving()).isEqualTo(Serve.NOTHING);

      append("committed", 2);
      proxy.awaitServing(NAME);
      assertServedBy(target, proxy);
      assertThat(proxy.status().lifecycle().generation()).isEqualTo(1);
    }
  }

  @Test
  void shouldAddSwitchoverInPlace() throws Exception {
    try (var proxy = serving(plain);
        var client = proxy.connect()) {
      assertServedBy(source, client);
      assertThat(
              awaitResult(
                  SwitchoverController.call(proxy.proxy(), NAME, SwitchoverController::sync)))
          .isEmpty();

      assertThat(reload(proxy, config).clusters().getFirst().message())
          .isEqualTo("Changed upstream selection.");
      assertThat(sync(proxy).apisInUse()).isEmpty();
      assertServedBy(source, client);
      assertThat(
              proxy.registry().get("sluice.switchover.phase").tag("phase", "ready").gauge().value())
          .isEqualTo(1);
      assertThat(
              proxy
                  .registry()
                  .get("sluice.switchover.serving")
                  .tag("kafka_cluster", "source")
                  .gauge()
                  .value())
          .isEqualTo(1);

      assertThat(reload(proxy, plain).warnings()).isEmpty();
      assertServedBy(source, client);
      await().until(() -> proxy.registry().find("sluice.switchover.phase").gauges().isEmpty());
    }
  }

  @Test
  void shouldRefuseMapOfAnotherSource() {
    source.clusterId = "third";
    start(1);
    append("committed", 1);
    try (var proxy = serving(plain)) {
      assertThat(reload(proxy, config).clusters().getFirst().message())
          .contains("clients of Kafka cluster old, but this virtual cluster belongs to third");
    }
  }

  @Test
  void shouldDelayReloadAndTakeOverAndRejectDrainDuringPause() throws Exception {
    try (var proxy = paused()) {
      assertThat(awaitResult(proxy.proxy().drain(NAME)))
          .isInstanceOf(TransitionResult.Rejected.class);
      assertThat(awaitResult(proxy.proxy().takeOver().suspend())).isEmpty();
      var reload = proxy.proxy().reload(List.of(withLimits(config)));
      assertThat(sync(proxy).phase()).isEqualTo(InstancePhase.PAUSED);

      append("committed", 1);
      assertThat(awaitResult(reload).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(proxy.status().config()).isEqualTo(withLimits(config));
      assertServedBy(target, proxy);
    }
  }

  @Test
  void shouldShutDownDuringPauseWithoutServingQueuedConnections() throws Exception {
    try (var proxy = paused();
        var queued = proxy.connect()) {
      queued.write(KafkaFrames.heartbeat(1));
      proxy.stop();

      assertThat(queued.awaitData()).isFalse();
      assertThat(source.received).isEmpty();
    }
  }

  @Test
  void shouldReportTargetBrokerWithoutPortAndNotPause() throws Exception {
    target.nodeId = 7;
    try (var proxy = serving(config)) {
      assertThat(sync(proxy).error().orElseThrow()).contains("no port", ": 7.", "nodeIdRanges");

      start(1);
      await().until(() -> proxy.status().lifecycle().lastFailure().isPresent());
      assertServedBy(source, proxy);
    }
  }

  /** Both brokers want the port of node 2, and the source's has it. */
  @Test
  void shouldAssignAutomaticPortsOfTargetAsNewProcessWould() throws Exception {
    source.nodeId = 3;
    target.nodeId = 5;
    var gateway = plain.gateways().getFirst();
    var automatic =
        gateway.withNodeRouting(((NodeRouting.ByPort) gateway.nodeRouting()).withAutomaticPorts(2));
    try (var proxy = serving(config.withGateways(List.of(automatic)))) {
      start(1);
      awaitPhase(proxy, InstancePhase.PAUSED);
      assertThat(proxy.status().advertisedBrokers())
          .extractingByKey("local")
          .isEqualTo(Map.of(5, proxy.node(2)));

      append("committed", 1);
      try (var unassigned = TestSocket.connect(proxy.node(1))) {
        assertServedBy(target, unassigned);
        unassigned.write(
            KafkaFrames.request(ApiKeys.LIST_GROUPS, 0, 1, new ListGroupsRequestData()));
        assertThat(unassigned.awaitData()).as("a stand-in must not list its own groups").isFalse();
      }
    }
  }

  @Test
  @Tag("tls")
  void shouldReadControlLogWithTls(@TempDir Path dir) throws Exception {
    var tls = new ProxyTlsFixture(dir);
    try (var secured = new SwitchoverStubCluster("new", 2, tls.listen(tls.issue("broker")));
        var proxy = serving(withSwitchover(plain, secured, Optional.of(tls.clientConfig())))) {
      secured.log.addAll(List.of("prepared - 0 ", "started 1 0 plan", "committed 1 0 "));
      awaitPhase(proxy, InstancePhase.MOVED);
      assertServedBy(secured, proxy);
    }
  }

  private VirtualClusterConfig plain(Duration drainTimeout, int port) {
    return ProxyFixture.clusterConfig(
        NAME, List.of(source.endpoint()), port, LimitsConfig.DEFAULT, drainTimeout);
  }

  private VirtualClusterConfig withSwitchover(VirtualClusterConfig base) {
    return withSwitchover(base, target, Optional.empty());
  }

  private VirtualClusterConfig withSwitchover(
      VirtualClusterConfig base,
      SwitchoverStubCluster to,
      Optional<TlsConfig> tls,
      LoginConfig... logins) {
    var switchover =
        new SwitchoverTarget(
            List.of(to.endpoint()),
            tls,
            Optional.empty(),
            List.of(logins),
            Optional.empty(),
            filters,
            Optional.empty());
    return new VirtualClusterConfig(
        base.name(),
        base.drain(),
        base.bootstrapServers(),
        base.gateways(),
        base.limits(),
        base.filters(),
        base.upstreamTls(),
        base.discoveryProperties(),
        base.clusterId(),
        base.source(),
        new SwitchoverConfig(Optional.of(switchover), Optional.empty()).toSelector(),
        base.authentication(),
        base.logins());
  }

  private VirtualClusterConfig withLimits(VirtualClusterConfig base) {
    return withSwitchover(ConfigOverrides.withLimits(base, new LimitsConfig(1 << 20, 10, 10)));
  }

  private void start(int attempt) {
    append("started", attempt);
  }

  private ProxyFixture start(VirtualClusterConfig cluster) {
    InstantSource time = () -> now;
    return ProxyFixture.start(cluster, time.withZone(ZoneOffset.UTC), new SwitchoverSelectors());
  }

  private void append(String type, int attempt) {
    target.log.add("%s %d %d payload".formatted(type, attempt, target.log.size() - 1));
  }

  private final class StubFilters implements SwitchoverFilters {

    volatile BooleanSupplier mayBeFenced = () -> false;

    @Override
    public List<FilterConfig> forSource(String prefix, BooleanSupplier supplier) {
      mayBeFenced = supplier;
      return List.of();
    }

    @Override
    public SwitchoverFilters.Move parse(String plan) {
      return plan.equals("back")
          ? new StubMove("second", MAP, "new", "old")
          : new StubMove(MAP, "", "old", "new");
    }
  }

  private final class StubMove implements SwitchoverFilters.Move {
    private final String id;
    private final String previous;
    private final String from;
    private final String to;

    StubMove(String id, String previous, String from, String to) {
      this.id = id;
      this.previous = previous;
      this.from = from;
      this.to = to;
    }

    @Override
    public String mapId() {
      return id;
    }

    @Override
    public String previousMapId() {
      return previous;
    }

    @Override
    public String sourceClusterId() {
      return from;
    }

    @Override
    public String targetClusterId() {
      return to;
    }

    @Override
    public String prefix() {
      return "";
    }

    @Override
    public List<FilterConfig> filters() {
      return ScriptedFilter.addTo(plain, mapFilter).filters();
    }

    @Override
    public void commit(String producers) {}

    @Override
    public String format() {
      return id;
    }
  }

  private ProxyFixture serving(VirtualClusterConfig cluster) {
    var proxy = start(cluster);
    proxy.awaitServing(NAME);
    return proxy;
  }

  private ProxyFixture paused() {
    var proxy = serving(config);
    start(1);
    awaitPhase(proxy, InstancePhase.PAUSED);
    return proxy;
  }

  private ProxyFixture moved() {
    var proxy = paused();
    append("committed", 1);
    awaitPhase(proxy, InstancePhase.MOVED);
    return proxy;
  }

  private static SwitchoverProgress sync(ProxyFixture proxy) {
    return awaitResult(SwitchoverController.call(proxy.proxy(), NAME, SwitchoverController::sync))
        .orElseThrow();
  }

  private static SwitchoverProgress awaitPhase(ProxyFixture proxy, InstancePhase phase) {
    return await().until(() -> sync(proxy), progress -> progress.phase() == phase);
  }

  private static ReloadReport reload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return awaitResult(proxy.proxy().reload(List.of(clusters)));
  }

  private static String refusal(ProxyFixture proxy) throws IOException {
    proxy.awaitServing(NAME);
    try (var client = proxy.connect()) {
      assertThat(client.write(KafkaFrames.heartbeat(1)).awaitData()).isFalse();
    }
    return proxy.status().discovery().refusal().orElseThrow();
  }

  private static String failure(ProxyFixture proxy) {
    proxy.awaitState(NAME, Failed.class);
    return proxy.status().lifecycle().reason().message();
  }

  private void assertServedBy(SwitchoverStubCluster cluster, ProxyFixture proxy)
      throws IOException {
    try (var client = proxy.connect()) {
      assertServedBy(cluster, client);
    }
  }

  private void assertServedBy(SwitchoverStubCluster cluster, TestSocket client) throws IOException {
    int id = correlationIds.incrementAndGet();
    assertThat(
            KafkaFrames.correlationIdOfResponse(
                client.write(KafkaFrames.heartbeat(id)).readFrame()))
        .isEqualTo(id);
    assertThat(cluster.received).contains(id);
  }
}
