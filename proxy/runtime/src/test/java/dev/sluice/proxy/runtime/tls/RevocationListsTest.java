// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the loading of CRLs, and their effect on TLS handshakes. */
@Tag("integration")
class RevocationListsTest {

  @TempDir private static Path dir;
  private static ProxyTlsFixture tls;
  private static TestCertificateAuthority root;
  private static TestCertificateAuthority intermediate;
  private static IssuedCertificate alice;
  private static IssuedCertificate bob;
  private static IssuedCertificate carol;
  private static Optional<PrivateKeyConfig> serverKey;

  @BeforeAll
  static void issueCertificates() {
    tls = new ProxyTlsFixture(dir);
    root = tls.authority();
    intermediate = root.createIntermediate("intermediate");
    alice = root.issue("alice");
    bob = root.issue("bob");
    carol = intermediate.issue("carol");
    serverKey = tls.serverConfig(tls.issue("server")).key();
  }

  @Test
  void shouldEnforceCrlInTrustFileAndInPemOrDerFile() throws Exception {
    var ca = root.root().toPem();
    var der = root.derCrl(Instant.now(), Instant.now().plusSeconds(600), alice);
    for (var server :
        List.of(load(ca + root.crl(alice)), load(ca, bytes(root.crl(alice))), load(ca, der))) {
      assertRejected(server, alice, "is revoked by the CRL of 'CN=test'");
      handshake(server, bob);
    }
  }

  @Test
  void shouldEnforceEveryCrlOfOneCa() throws Exception {
    var server = load(root.root().toPem() + root.crl(alice), bytes(root.crl() + root.crl(bob)));

    assertRejected(server, alice, "is revoked");
    assertRejected(server, bob, "is revoked");
  }

  @Test
  void shouldEnforceRevocationByCaWhoseClockIsAhead() throws Exception {
    var crl = root.derCrl(Instant.now().plusSeconds(300), Instant.now().plusSeconds(600), alice);

    assertRejected(load(root.root().toPem(), crl), alice, "is revoked");
  }

  @Test
  void shouldRejectRevokedIntermediateWhetherOrNotItIsInTrustStore() throws Exception {
    var ca = root.root().toPem();
    var revocation = root.crl(intermediate.root());
    handshake(load(ca + root.crl() + intermediate.crl()), carol);

    assertRejected(load(ca + revocation + intermediate.crl()), carol, "is revoked");
    var leafOnly = new IssuedCertificate(carol.key(), carol.chain().subList(0, 1));
    for (var crls : List.of(revocation, revocation + intermediate.crl())) {
      var server = load(ca + intermediate.root().toPem() + crls);
      assertRejected(server, leafOnly, "'CN=intermediate' is revoked");
      handshake(server, bob);
    }
  }

  @Test
  void shouldRejectPeerWhoseIntermediateHasNoAuthenticCrl() throws Exception {
    var trust = root.root().toPem() + root.crl();
    var forged = TestCertificateAuthority.create("intermediate").crl();

    assertRejected(load(trust), carol, "no CRL for the CA 'CN=intermediate'");
    assertRejected(load(trust + forged), carol, "no valid CRL");
  }

  @Test
  void shouldNotFetchDistributionPoint() throws Exception {
    try (var web = ServerSocketChannel.open()) {
      web.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).configureBlocking(false);
      var url = URI.create("http://127.0.0.1:" + web.socket().getLocalPort() + "/crl");
      var server = load(root.root().toPem() + root.crl());

      handshake(server, root.issueWithCrlUrl("dave", url));
      assertRejected(server, intermediate.issueWithCrlUrl("erin", url), "no CRL");
      assertThat(web.accept()).isNull();
    }
  }

  @Test
  void shouldNotLoadUnusableCrls() {
    var ca = root.root().toPem();
    var now = Instant.now();
    var crl = root.crl(alice);
    var der = root.derCrl(now, now.plusSeconds(600));
    var other = TestCertificateAuthority.create("other");

    assertNotLoaded(
        ca, root.derCrl(now.minusSeconds(60), now.minusSeconds(5)), "CRL of 'CN=test' expired at");
    assertNotLoaded(
        ca, root.derCrl(now.plusSeconds(3600), now.plusSeconds(7200)), "is not valid before");
    assertNotLoaded(ca, bytes(TestCertificateAuthority.create("test").crl()), "The signature of");
    assertNotLoaded(ca, bytes(other.crl()), "No CRL for the CA 'CN=test'");
    assertNotLoaded(ca + other.root().toPem(), bytes(crl), "No CRL for the CA 'CN=other'");
    assertNotLoaded(ca, new byte[0], "tls.trust.crlFile: No CRL in");
    assertNotLoaded(ca, bytes(ca), "tls.trust.crlFile: No CRL in");
    assertNotLoaded(ca, bytes("nonsense"), "Malformed CRL");
    assertNotLoaded(ca, KafkaFrames.concat(der, Arrays.copyOf(der, 20)), "Malformed CRL");
    assertNotLoaded(
        ca + crl.substring(0, crl.length() / 2), null, "tls.trust.storeFile: Incomplete CRL");
  }

  @Test
  void shouldRejectHandshakeAndEarlierSessionOnceCrlHasExpired() throws Exception {
    var session = handshake(load(root.root().toPem()), bob);
    // Retries, because the CRL can expire before it is loaded.
    var server =
        await()
            .ignoreException(TlsMaterialException.class)
            .until(
                () ->
                    load(
                        root.root().toPem(),
                        root.derCrl(Instant.now(), Instant.now().plusMillis(1_500))),
                Objects::nonNull);
    var verifier = PeerVerifier.of(server.context());

    var problem =
        await()
            .until(
                () -> verifier.findCertificateProblem(session, verifier.trustDigest()),
                Optional::isPresent);

    assertThat(problem.orElseThrow()).contains("CRL of 'CN=test' expired at");
    assertRejected(server, bob, "expired at");
  }

  private static void assertNotLoaded(String trust, byte @Nullable [] crlFile, String message) {
    assertThatThrownBy(() -> load(trust, crlFile))
        .isInstanceOf(TlsMaterialException.class)
        .hasMessageContaining(message);
  }

  private static void assertRejected(
      ServerTlsContext server, IssuedCertificate client, String message) {
    assertThatThrownBy(() -> handshake(server, client))
        .isInstanceOf(SSLException.class)
        .hasMessageContaining(message);
  }

  /** Performs a handshake in memory and returns the server's session. */
  private static SSLSession handshake(ServerTlsContext context, IssuedCertificate certificate)
      throws SSLException {
    var server = context.context().newEngine(UnpooledByteBufAllocator.DEFAULT);
    var client = tls.sslContext(certificate).createSSLEngine();
    client.setUseClientMode(true);
    var toServer = ByteBuffer.allocate(1 << 16);
    var toClient = ByteBuffer.allocate(1 << 16);
    for (int i = 0; i < 30; i++) {
      step(client, toClient, toServer);
      step(server, toServer, toClient);
    }
    assertThat(server.getSession().getPeerCertificates()[0])
        .isEqualTo(certificate.chain().getFirst());
    return server.getSession();
  }

  private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
    engine.wrap(ByteBuffer.allocate(0), out);
    engine.unwrap(in.flip(), ByteBuffer.allocate(1 << 16));
    in.compact();
    for (var task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  private static ServerTlsContext load(String trust) throws Exception {
    return load(trust, null);
  }

  private static ServerTlsContext load(String trust, byte @Nullable [] crlFile) throws Exception {
    return SslContextLoader.forServer(config(trust, crlFile));
  }

  private static TlsConfig config(String trust, byte @Nullable [] crlFile) throws IOException {
    var file = FileReference.read(Files.writeString(dir.resolve("trust.pem"), trust));
    var store = new KeyStoreConfig(file, KeyStoreConfig.Type.PEM, Optional.empty());
    var crls =
        crlFile == null
            ? Optional.<FileReference>empty()
            : Optional.of(FileReference.read(Files.write(dir.resolve("crl"), crlFile)));
    return new TlsConfig(
        serverKey,
        new TrustConfig.Store(store, ClientAuth.REQUIRED, crls),
        AllowDenyList.DEFAULT,
        AllowDenyList.DEFAULT);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
