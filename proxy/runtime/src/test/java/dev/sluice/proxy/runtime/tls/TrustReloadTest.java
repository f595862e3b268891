// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestResolverProvider;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.VirtualClusterConfigs;
import dev.sluice.proxy.runtime.cluster.DryRunResult;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import io.netty.pkitesting.CertificateBuilder;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a change of the trust settings does to open connections. */
@Tag("tls")
@Tag("integration")
class TrustReloadTest {

  /** The correlation ID of a request that must not reach the broker. */
  private static final int FORBIDDEN = 666;

  @TempDir private static Path dir;
  private static ProxyTlsFixture tls;
  private static TestCertificateAuthority root;
  private static TestCertificateAuthority intermediate;
  private static IssuedCertificate server;
  private static IssuedCertificate alice;
  private static IssuedCertificate bob;
  private static Optional<PrivateKeyConfig> serverKey;

  private final int port = FreePorts.allocateRange(2 * (ProxyFixture.NODES + 1));
  private final Endpoint address = new Endpoint("127.0.0.1", port);
  private final Set<Integer> received = ConcurrentHashMap.newKeySet();
  private final StubBroker broker = new StubBroker(this::recordAndEcho);

  @BeforeAll
  static void issueCertificates() {
    tls = new ProxyTlsFixture(dir);
    root = tls.authority();
    intermediate = root.createIntermediate("intermediate");
    server = tls.issue("server");
    alice = intermediate.issue("alice");
    bob = root.issue("bob");
    serverKey = tls.serverConfig(server).key();
  }

  @AfterEach
  void tearDown() throws IOException {
    broker.close();
    assertThat(received).doesNotContain(FORBIDDEN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"older", "same second", "cut off", "renamed gateway"})
  void shouldRefuseToUndoRevocation(String change) throws Exception {
    var newer = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    var older = newer.minusSeconds(60);
    try (var proxy = start(cluster(trusting(withCrlIssuedAt(older))))) {
      var revoking = trusting(withCrlIssuedAt(newer, bob));
      reload(proxy, cluster(revoking));

      var next =
          switch (change) {
            case "older" -> cluster(trusting(withCrlIssuedAt(older)));
            case "same second" -> cluster(trusting(withCrlIssuedAt(newer)));
            case "cut off" -> {
              var file = Files.writeString(revoking.files().getLast().path(), root.root().toPem());
              yield cluster(trusting(pemStore(file)));
            }
            default -> cluster(gateway("renamed", port, trusting(withCrlIssuedAt(older))));
          };
      var report = tryReload(proxy, next);

      assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
      assertThat(report.clusters().getFirst().message()).contains("CRL", "CN=test");
      try (var revoked = connect(bob)) {
        assertClosed(revoked);
      }
      reload(proxy, cluster(trusting(withCrlIssuedAt(newer.plusSeconds(1)))));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"drain and start", "remove and add", "rename"})
  void shouldRefuseToUndoRevocationWithoutServingGeneration(String path) throws Exception {
    var newer = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    var revoking = trusting(withCrlIssuedAt(newer, bob));
    var file = revoking.files().getLast().path();
    try (var proxy = start(cluster(revoking))) {
      var commands = proxy.proxy();
      ProxyOperations.awaitResult(commands.runToCompletion(ProxyFixture.NAME, commands::drain));
      Files.writeString(file, withCrlIssuedAt(newer.minusSeconds(60)));
      var older = cluster(trusting(pemStore(file)));

      var message =
          switch (path) {
            case "drain and start" ->
                ProxyOperations.awaitResult(
                        commands.runToCompletion(ProxyFixture.NAME, commands::start))
                    .status()
                    .lifecycle()
                    .reason()
                    .message();
            case "remove and add" -> {
              ProxyOperations.awaitResult(commands.reload(List.of()));
              yield tryReload(proxy, older).toString();
            }
            default ->
                tryReload(
                        proxy,
                        VirtualClusterConfigs.create(
                            "renamed",
                            TestLimits.NEVER,
                            older.bootstrapServers(),
                            older.gateways(),
                            older.limits()))
                    .toString();
          };

      assertThat(message).contains("could undo a revocation");
      ProxyFixture.assertRefusedAt(address);
      assertThat(commands.isStopping()).as("the failure policy has applied").isFalse();
    }
  }

  @Test
  void shouldKeepRevocationThatWasLoadedWhileDrained() throws Exception {
    var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    var older = withCrlIssuedAt(now.minusSeconds(60));
    var trust = trusting(older);
    var file = trust.files().getLast().path();
    try (var proxy = start(cluster(trust))) {
      var commands = proxy.proxy();
      ProxyOperations.awaitResult(commands.runToCompletion(ProxyFixture.NAME, commands::drain));
      Files.writeString(file, withCrlIssuedAt(now, bob));
      ProxyOperations.awaitResult(commands.applyRevocations());
      Files.writeString(file, older);

      var start =
          ProxyOperations.awaitResult(commands.runToCompletion(ProxyFixture.NAME, commands::start));

      assertThat(start.status().lifecycle().reason().message()).contains("could undo a revocation");
    }
  }

  @Test
  void shouldRefuseOlderCrlForAddedVirtualClusterThatUsesSameFile() throws Exception {
    var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    var revoking = trusting(withCrlIssuedAt(now, bob));
    var file = revoking.files().getLast().path();
    try (var proxy = start(cluster(revoking))) {
      Files.writeString(file, withCrlIssuedAt(now.minusSeconds(60)));
      var gateway =
          gateway(
              "other", FreePorts.allocateRange(ProxyFixture.NODES + 1), trusting(pemStore(file)));
      var added =
          VirtualClusterConfigs.create(
              "added",
              TestLimits.NEVER,
              List.of(broker.endpoint()),
              List.of(gateway),
              LimitsConfig.DEFAULT);

      var report =
          ProxyOperations.awaitResult(proxy.proxy().reload(List.of(cluster(revoking), added)));

      assertThat(report.toString()).contains("could undo a revocation");
      assertThat(proxy.proxy().virtualCluster("added")).isEmpty();
    }
  }

  /** A CA that was restored from a backup issues such a CRL. */
  @Test
  void shouldRefuseLaterCrlWithLowerNumber() throws Exception {
    var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    var revoking = withCrl(root.derCrl(2, now.minusSeconds(60), now.plusSeconds(3600), bob));
    try (var proxy = start(cluster(trusting(revoking)))) {
      var restored = withCrl(root.derCrl(1, now, now.plusSeconds(3600)));

      assertThat(tryReload(proxy, cluster(trusting(restored))).toString())
          .contains("lower number", "could undo a revocation");
    }
  }

  @Test
  void shouldRevokeWhileBootstrapServerDoesNotResolve() throws Exception {
    var host = "kafka-" + port + ".temporary.test";
    var servers = List.of(new Endpoint(host, broker.endpoint().port()));
    TestResolverProvider.LOOPBACK_NAMES.add(host);
    try (var proxy =
            start(
                ConfigOverrides.withUpstream(
                    cluster(trusting(withCrls())), servers, Optional.empty()));
        var revoked = connect(alice)) {
      assertServed(revoked);
      TestResolverProvider.LOOPBACK_NAMES.remove(host);

      reload(
          proxy,
          ConfigOverrides.withUpstream(
              cluster(trusting(withCrls(alice))), servers, Optional.empty()));

      assertClosed(revoked);
    }
  }

  private static String withCrlIssuedAt(Instant thisUpdate, IssuedCertificate... revoked) {
    return withCrl(root.derCrl(thisUpdate, thisUpdate.plus(Duration.ofDays(1)), revoked));
  }

  private static String withCrl(byte[] crl) {
    return root.root().toPem()
        + "-----BEGIN X509 CRL-----\n"
        + Base64.getMimeEncoder().encodeToString(crl)
        + "\n-----END X509 CRL-----\n";
  }

  @ParameterizedTest
  @EnumSource(SwitchMode.class)
  void shouldCloseRevokedClientThatStallsTheDrain(SwitchMode mode) throws Exception {
    try (var proxy = start(cluster(trusting(withCrls())));
        var revoked = connect(alice)) {
      var request = KafkaFrames.heartbeat(FORBIDDEN, 100);
      assertServed(revoked).write(request, 0, 50);
      proxy.awaitRequestsInFlight(1);

      ProxyOperations.switchTo(proxy, cluster(trusting(withCrls(alice))), mode);

      assertClosed(revoked, Arrays.copyOfRange(request, 50, request.length));
      proxy.awaitDisconnect(DisconnectCause.UNTRUSTED);
      ProxyOperations.awaitReloadComplete(proxy);
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("is revoked");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"certificate revoked", "intermediate revoked", "CA removed"})
  void shouldCloseOnlyClientsThatAreNoLongerTrusted(String change) throws Exception {
    var other = TestCertificateAuthority.create("other");
    var ca = root.root().toPem();
    var after =
        switch (change) {
          case "certificate revoked" -> withCrls(alice);
          case "intermediate revoked" -> ca + root.crl(intermediate.root()) + intermediate.crl();
          default -> ca;
        };
    try (var proxy = start(cluster(trusting(ca + other.root().toPem())));
        var untrusted = connect(change.equals("CA removed") ? other.issue("carol") : alice);
        var trusted = connect(bob)) {
      assertServed(untrusted);
      assertServed(trusted);

      var next = cluster(trusting(after));
      var request = List.of(next);
      var plan =
          ProxyOperations.awaitResult(proxy.proxy().planReload(request)).clusters().getFirst();
      assertThat(((DryRunResult.Planned) plan.dryRun().orElseThrow()).impact().clients())
          .map(
              group ->
                  group.client().principal().orElseThrow() + " " + group.client().impact().effect())
          .containsExactly(
              change.equals("CA removed") ? "CN=carol DISCONNECT" : "CN=alice DISCONNECT",
              "CN=bob KEEP");
      assertServed(untrusted);

      reload(proxy, next);

      assertClosed(untrusted);
      assertServed(trusted);
    }
  }

  @Test
  void shouldApplyChangedFilesOnRestart() throws Exception {
    var config = trusting(withCrls());
    try (var proxy = start(cluster(config));
        var revoked = connect(alice);
        var trusted = connect(bob)) {
      assertServed(revoked);
      assertServed(trusted);
      Files.writeString(config.files().getLast().path(), withCrls(alice));

      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.KEEP_CONNECTIONS));

      assertClosed(revoked);
      assertServed(trusted);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"clientAuth", "protocol", "cipher suite", "renamed", "moved", "plaintext"})
  void shouldCloseSessionThatNewSettingsDoNotAllow(String change) throws Exception {
    var requested = new TrustConfig.Store(pemStore(root.root().toPem()), ClientAuth.REQUESTED);
    var before = new TlsConfig(serverKey, requested, AllowDenyList.DEFAULT, AllowDenyList.DEFAULT);
    var required = trusting(root.root().toPem());
    boolean plaintext = change.equals("plaintext");
    try (var proxy = start(cluster(gateway("local", port, plaintext ? null : before)));
        var client = plaintext ? TestSocket.connect(address) : connect(null)) {
      assertServed(client);
      var after =
          switch (change) {
            case "protocol" -> {
              var deny = new AllowDenyList(List.of(), List.of("TLSv1.3"));
              yield cluster(new TlsConfig(serverKey, requested, deny, AllowDenyList.DEFAULT));
            }
            case "cipher suite" -> {
              var suite = ((SSLSocket) client.socket()).getSession().getCipherSuite();
              var deny = new AllowDenyList(List.of(), List.of(suite));
              yield cluster(new TlsConfig(serverKey, requested, AllowDenyList.DEFAULT, deny));
            }
            case "renamed" -> cluster(gateway("renamed", port, required));
            case "moved" -> cluster(gateway("renamed", port + ProxyFixture.NODES + 1, required));
            default -> cluster(required);
          };

      ProxyOperations.switchTo(proxy, after, SwitchMode.HANDOVER);

      assertClosed(client);
      proxy.awaitDisconnect(DisconnectCause.UNTRUSTED);
    }
  }

  @ParameterizedTest
  @CsvSource({"TLSv1.2,false", "TLSv1.3,false", "TLSv1.3,true"})
  void shouldCheckHandshakeThatStartedBeforeReload(String protocol, boolean sni) throws Exception {
    var before = trusting(withCrls());
    var after = trusting(withCrls(alice));
    try (var proxy = start(cluster(sni ? sniGateway(before) : gateway("local", port, before)));
        var revokedSocket = new PausingSocket();
        var trustedSocket = new PausingSocket()) {
      var revoked = startHandshake(revokedSocket, alice, protocol);
      var trusted = startHandshake(trustedSocket, bob, protocol);

      reload(proxy, cluster(sni ? sniGateway(after) : gateway("local", port, after)));
      revokedSocket.resumed.complete(true);
      trustedSocket.resumed.complete(true);

      assertThatThrownBy(() -> revoked.get().write(KafkaFrames.heartbeat(FORBIDDEN)).readFrame())
          .isInstanceOfAny(IOException.class, ExecutionException.class);
      proxy.awaitDisconnect(DisconnectCause.UNTRUSTED);
      assertServed(trusted.get());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void shouldNotResumeSessionOfRevokedClient(String protocol) throws Exception {
    var context = tls.sslContext(alice);
    try (var proxy = start(cluster(trusting(withCrls())))) {
      var created = new HashSet<Long>();
      for (int i = 0; i < 2; i++) {
        var socket = wrap(new Socket(address.host(), port), context, protocol);
        try (var client = new TestSocket(socket)) {
          assertServed(client);
          created.add(socket.getSession().getCreationTime());
        }
      }
      assertThat(created).as("the second connection resumes the session").hasSize(1);

      reload(proxy, cluster(trusting(withCrls(alice))));

      try (var client = new TestSocket(wrap(new Socket(address.host(), port), context, protocol))) {
        assertClosed(client);
      }
      proxy.awaitDisconnect(DisconnectCause.TLS_FAILED);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  @Tag("acceptance")
  void shouldNotResumeSessionAfterCertificateHasExpired(String protocol) throws Exception {
    var ca =
        new CertificateBuilder().subject("CN=ca").setIsCertificateAuthority(true).buildSelfSigned();
    try (var proxy = start(cluster(trusting(ca.getRootCertificatePEM())))) {
      var expiry = new AtomicReference<>(Instant.now());
      Callable<SSLContext> firstConnection =
          () -> {
            var notAfter = Instant.now().plusSeconds(3);
            expiry.set(notAfter);
            var carol =
                new CertificateBuilder().subject("CN=carol").notAfter(notAfter).buildIssuedBy(ca);
            var issued =
                tls.sslContext(
                    new IssuedCertificate(
                        carol.getKeyPair().getPrivate(), List.of(carol.getCertificatePath())));
            try (var client =
                new TestSocket(wrap(new Socket(address.host(), port), issued, protocol))) {
              assertServed(client);
            }
            return issued;
          };
      // Retries, because the certificate can expire before it is used.
      var context =
          await()
              .ignoreExceptionsInstanceOf(IOException.class)
              .until(firstConnection, Objects::nonNull);
      await().until(() -> Instant.now().isAfter(expiry.get()));

      try (var client = new TestSocket(wrap(new Socket(address.host(), port), context, protocol))) {
        assertClosed(client);
      }
      proxy.awaitDisconnect(DisconnectCause.UNTRUSTED);
    }
  }

  @Test
  void shouldTellClientThatItsCertificateIsNotTrusted() throws Exception {
    try (var _ = start(cluster(trusting(withCrls(alice))));
        var plain = new WriteErrorIgnoringSocket(address);
        var client = new TestSocket(wrap(plain, tls.sslContext(alice), "TLSv1.3"))) {
      assertThatThrownBy(client::readFrame)
          .hasMessageFindingMatch("bad_certificate|certificate_unknown");
    }
  }

  @Test
  void shouldKeepConnectionsIfReloadFails() throws Exception {
    try (var proxy = start(cluster(trusting(withCrls())));
        var client = connect(bob)) {
      assertServed(client);
      var forged = root.root().toPem() + TestCertificateAuthority.create("test").crl(bob);

      var report = tryReload(proxy, cluster(trusting(forged)));

      assertThat(report.clusters().getFirst().message())
          .contains("gateway local: tls.trust: The signature of the CRL of 'CN=test'");
      assertServed(client);
    }
  }

  @Test
  void shouldCloseConnectionsToRevokedBrokerAndNotOpenNewOnes() throws Exception {
    var discoveries = new AtomicInteger();
    StubBroker.Script discovery =
        socket -> {
          discoveries.incrementAndGet();
          var metadata = new MetadataResponseData();
          socket.write(
              KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata));
        };
    try (var upstream = new StubBroker(tls.listen(server), this::recordAndEcho, discovery);
        var proxy = start(withUpstream(upstream, withCrls()));
        var client = proxy.connect()) {
      assertServed(client);
      reload(proxy, withUpstream(upstream, withCrls(alice)));
      assertServed(client);

      reload(proxy, withUpstream(upstream, root.root().toPem() + root.crl(server)));

      int discoveriesBefore = discoveries.get();
      assertClosed(client);
      proxy.awaitDisconnect(DisconnectCause.UNTRUSTED);
      try (var later = TestSocket.connect(proxy.node(1))) {
        assertClosed(later);
      }
      assertThat(proxy.log().connectionWarnings())
          .hasSize(2)
          .allMatch(line -> line.contains("is revoked"));
      assertThat(discoveries).hasValue(discoveriesBefore);
    }
  }

  @Test
  void shouldNotConnectToRevokedBrokerWithSettingsOfDrainingGeneration() throws Exception {
    try (var upstream = new StubBroker(tls.listen(server), this::recordAndEcho, _ -> {});
        var proxy = start(withUpstream(upstream, withCrls()));
        var client = proxy.connect()) {
      var request = KafkaFrames.heartbeat(FORBIDDEN);
      client.write(request, 0, 2); // Too little to connect to the broker.
      await().until(() -> proxy.status().connections() == 1);
      var draining =
          proxy
              .clusterManager()
              .cluster(ProxyFixture.NAME)
              .orElseThrow()
              .generations()
              .active()
              .iterator()
              .next()
              .connections()
              .context();

      ProxyOperations.switchTo(
          proxy, withUpstream(upstream, root.root().toPem() + root.crl(server)), SwitchMode.DRAIN);

      var attempt =
          draining
              .upstream()
              .connect(
                  OptionalInt.empty(), Optional.empty(), draining.proxy().workerGroup().next());
      assertThat(attempt.await().cause()).hasMessageContaining("is revoked");
    }
  }

  private void recordAndEcho(TestSocket client) throws IOException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      received.add(KafkaFrames.correlationIdOfRequest(frame.get()));
      client.write(KafkaFrames.echoResponse(frame.get()));
    }
  }

  private static TestSocket assertServed(TestSocket client) throws IOException {
    assertThat(client.write(KafkaFrames.heartbeat(1)).readFrame())
        .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    return client;
  }

  private static void assertClosed(TestSocket client) {
    assertClosed(client, KafkaFrames.heartbeat(FORBIDDEN));
  }

  private static void assertClosed(TestSocket client, byte[] request) {
    assertThatThrownBy(() -> client.write(request).readFrame())
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(SocketTimeoutException.class);
  }

  /**
   * Lets a client read an alert that arrives while it is still writing its handshake. {@link
   * SSLSocket} writes each handshake message separately, and would report only the broken pipe.
   */
  private static final class WriteErrorIgnoringSocket extends Socket {

    WriteErrorIgnoringSocket(Endpoint endpoint) throws IOException {
      super(endpoint.host(), endpoint.port());
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int offset, int length) {
          try {
            out.write(bytes, offset, length);
          } catch (IOException _) {
            // The next read reports why the proxy closed the connection.
          }
        }
      };
    }
  }

  /** Holds back everything that a client sends after its ClientHello. */
  private static final class PausingSocket extends Socket {
    final CompletableFuture<Boolean> paused = new CompletableFuture<>();
    final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private boolean helloSent;

    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          if (helloSent) {
            paused.complete(true);
            resumed.join();
          }
          helloSent = true;
          out.write(bytes, offset, length);
        }
      };
    }
  }

  private FutureTask<TestSocket> startHandshake(
      PausingSocket plain, IssuedCertificate certificate, String protocol) throws Exception {
    plain.connect(new InetSocketAddress(address.host(), port));
    var socket = wrap(plain, tls.sslContext(certificate), protocol);
    var handshake =
        new FutureTask<>(
            () -> {
              socket.startHandshake();
              return new TestSocket(socket);
            });
    Thread.ofVirtual().start(handshake);
    plain.paused.get(60, TimeUnit.SECONDS);
    return handshake;
  }

  private TestSocket connect(@Nullable IssuedCertificate certificate) throws IOException {
    return new TestSocket(
        wrap(new Socket(address.host(), port), tls.sslContext(certificate), "TLSv1.3"));
  }

  private SSLSocket wrap(Socket plain, SSLContext context, String protocol) throws IOException {
    var socket =
        (SSLSocket) context.getSocketFactory().createSocket(plain, "one.example", port, true);
    socket.setEnabledProtocols(new String[] {protocol});
    return socket;
  }

  /** Returns the root certificate, its empty CRL and the intermediate's CRL. */
  private static String withCrls(IssuedCertificate... revokedByIntermediate) {
    return root.root().toPem() + root.crl() + intermediate.crl(revokedByIntermediate);
  }

  private static KeyStoreConfig pemStore(String pem) throws IOException {
    return pemStore(Files.writeString(Files.createTempFile(dir, "trust", ".pem"), pem));
  }

  private static KeyStoreConfig pemStore(Path file) {
    return new KeyStoreConfig(FileReference.read(file), KeyStoreConfig.Type.PEM, Optional.empty());
  }

  private static TlsConfig trusting(String pem) throws IOException {
    return trusting(pemStore(pem));
  }

  private static TlsConfig trusting(KeyStoreConfig store) {
    var trust = new TrustConfig.Store(store, ClientAuth.REQUIRED);
    return new TlsConfig(serverKey, trust, AllowDenyList.DEFAULT, AllowDenyList.DEFAULT);
  }

  private static GatewayConfig gateway(String name, int port, @Nullable TlsConfig config) {
    var plain = ProxyFixture.gatewayConfig("127.0.0.1", port);
    return new GatewayConfig(
            name,
            plain.bindAddress(),
            plain.bootstrapAddress(),
            plain.nodeRouting(),
            plain.advertisedBrokerAddressPattern())
        .withTls(Optional.ofNullable(config));
  }

  private GatewayConfig sniGateway(TlsConfig config) {
    return new GatewayConfig(
            "shared",
            Optional.of("127.0.0.1"),
            new Endpoint("one.example", port),
            new NodeRouting.BySniHost(port),
            "broker-$(nodeId).one.example")
        .withTls(Optional.of(config));
  }

  private VirtualClusterConfig cluster(TlsConfig config) {
    return cluster(gateway("local", port, config));
  }

  private VirtualClusterConfig cluster(GatewayConfig gateway) {
    return VirtualClusterConfigs.create(
        ProxyFixture.NAME,
        TestLimits.NEVER,
        List.of(broker.endpoint()),
        List.of(gateway),
        LimitsConfig.DEFAULT);
  }

  private VirtualClusterConfig withUpstream(StubBroker upstream, String pem) throws IOException {
    return ConfigOverrides.withUpstream(
        cluster(gateway("local", port, null)),
        List.of(upstream.endpoint()),
        Optional.of(trusting(pem)));
  }

  private static ProxyFixture start(VirtualClusterConfig cluster) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster));
    proxy.awaitServing(cluster.name());
    return proxy;
  }

  private static void reload(ProxyFixture proxy, VirtualClusterConfig cluster) {
    var report = tryReload(proxy, cluster);
    assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
  }

  private static ReloadReport tryReload(ProxyFixture proxy, VirtualClusterConfig cluster) {
    return ProxyOperations.awaitResult(proxy.proxy().reload(List.of(cluster)));
  }
}
