// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPrivateKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the supported key and trust store formats and the errors for unusable files. */
@Tag("integration")
class SslContextLoaderTest {

  private static final String PASSWORD = "a-secret-of-ours";
  private static final String WRONG_PASSWORD = "another-secret";

  @TempDir private static Path dir;
  private static IssuedCertificate root;
  private static IssuedCertificate server;
  private static IssuedCertificate rsa;

  @BeforeAll
  static void issueCertificates() {
    var authority = TestCertificateAuthority.create("ours");
    root = authority.root();
    server = authority.issue("server", "dns:localhost");
    rsa = authority.issueRsa("rsa", "dns:localhost");
  }

  @Test
  void shouldLoadPemKeyAndCertificate() throws Exception {
    assertThat(
            loadsServerContext(
                pemKeyConfig(server.writePrivateKey(path("plain.key")), Optional.empty())))
        .isTrue();
  }

  @Test
  void shouldLoadEncryptedPemKey() throws Exception {
    assertThat(
            loadsServerContext(
                pemKeyConfig(
                    server.writePrivateKey(path("encrypted.key"), PASSWORD),
                    inlinePassword(PASSWORD))))
        .isTrue();
  }

  @Test
  void shouldLoadPkcs1RsaKey() throws Exception {
    var key = writePkcs1(rsa.key());
    var certificates = FileReference.read(rsa.writeCertificateChain(path("rsa.crt")));

    assertThat(
            loadsServerContext(
                new PrivateKeyConfig.PemFiles(
                    certificates, FileReference.read(key), Optional.empty())))
        .isTrue();
  }

  @Test
  void shouldLoadPkcs12AndJksKeyStores() throws Exception {
    for (var type : List.of(KeyStoreConfig.Type.PKCS12, KeyStoreConfig.Type.JKS)) {
      var file = server.writeKeyStore(path("server." + type), type.name(), PASSWORD);
      var store = new KeyStoreConfig(FileReference.read(file), type, inlinePassword(PASSWORD));

      assertThat(loadsServerContext(new PrivateKeyConfig.Store(store, Optional.empty())))
          .as("%s", type)
          .isTrue();
    }
  }

  @Test
  void shouldUseFirstLineOfPasswordFile() throws Exception {
    var passwordFile = Files.writeString(path("password"), PASSWORD + "\nwhatever\n");
    var file = server.writeKeyStore(path("by-file.p12"), "PKCS12", PASSWORD);
    var secret =
        Optional.<PasswordSource>of(new PasswordSource.FromFile(FileReference.read(passwordFile)));

    assertThat(
            loadsServerContext(
                new PrivateKeyConfig.Store(
                    new KeyStoreConfig(
                        FileReference.read(file), KeyStoreConfig.Type.PKCS12, secret),
                    Optional.empty())))
        .isTrue();
  }

  @Test
  void shouldLoadPemPkcs12AndJksTrustStores() throws Exception {
    assertLoadsTrustStore(
        new KeyStoreConfig(
            FileReference.read(root.writeCertificateChain(path("ca.crt"))),
            KeyStoreConfig.Type.PEM,
            Optional.empty()));
    for (var type : List.of(KeyStoreConfig.Type.PKCS12, KeyStoreConfig.Type.JKS)) {
      var file = root.writeTrustStore(path("trust." + type), type.name(), PASSWORD);
      assertLoadsTrustStore(
          new KeyStoreConfig(FileReference.read(file), type, inlinePassword(PASSWORD)));
    }
  }

  @Test
  void shouldApplyProtocolAndCipherSuiteLists() throws Exception {
    var config =
        new TlsConfig(
            Optional.of(pemKeyConfig(server.writePrivateKey(path("plain.key")), Optional.empty())),
            new TrustConfig.Platform(),
            new AllowDenyList(List.of("TLSv1.3", "TLSv1.2"), List.of("TLSv1.3")),
            new AllowDenyList(List.of("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"), List.of()));
    var engine =
        SslContextLoader.forServer(config)
            .context()
            .newEngine(io.netty.buffer.ByteBufAllocator.DEFAULT);

    assertThat(engine.getEnabledProtocols()).containsExactly("TLSv1.2");
    assertThat(engine.getEnabledCipherSuites())
        .containsExactly("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
  }

  @Test
  void shouldReportWrongPasswordWithoutRevealingIt() {
    var store = server.writeKeyStore(path("closed.p12"), "PKCS12", PASSWORD);
    var config =
        new KeyStoreConfig(
            FileReference.read(store), KeyStoreConfig.Type.PKCS12, inlinePassword(WRONG_PASSWORD));

    assertThat(loadError(new PrivateKeyConfig.Store(config, Optional.empty())))
        .contains("tls.key.storePassword", "closed.p12", "Incorrect password")
        .doesNotContain(WRONG_PASSWORD);
    assertThat(
            loadError(
                pemKeyConfig(
                    server.writePrivateKey(path("closed.key"), PASSWORD),
                    inlinePassword(WRONG_PASSWORD))))
        .contains("tls.key.keyPassword", "closed.key")
        .doesNotContain(WRONG_PASSWORD);
  }

  @Test
  void shouldReportMalformedKeyWithoutQuotingIt() throws IOException {
    for (var label : List.of("PRIVATE KEY", "EC PRIVATE KEY", "OPENSSH PRIVATE KEY")) {
      var text = "-----BEGIN %s-----\ncanary00\n-----END %1$s-----\n".formatted(label);
      var key = Files.writeString(path("malformed.key"), text);

      assertThat(loadError(pemKeyConfig(key, inlinePassword(PASSWORD))))
          .contains("tls.key.privateKeyFile", "malformed")
          .doesNotContain("canary", "keyPassword");
    }
  }

  @Test
  void shouldReportKeyPasswordInPlaceOfStorePassword() throws Exception {
    var file = server.writeKeyStore(path("misplaced.p12"), "PKCS12", PASSWORD);
    var store =
        new KeyStoreConfig(FileReference.read(file), KeyStoreConfig.Type.PKCS12, Optional.empty());

    assertThat(loadError(new PrivateKeyConfig.Store(store, inlinePassword(PASSWORD))))
        .contains("tls.key.storePassword", "Missing password", "misplaced.p12");
  }

  @Test
  void shouldReportMissingPassword() {
    assertThat(
            loadError(
                pemKeyConfig(
                    server.writePrivateKey(path("closed.key"), PASSWORD), Optional.empty())))
        .contains("tls.key.keyPassword is required");
  }

  @Test
  void shouldReportMissingFile() {
    assertThat(loadError(pemKeyConfig(path("nowhere.key"), Optional.empty())))
        .contains("tls.key.privateKeyFile", "no such file", "nowhere.key");
  }

  @Test
  void shouldReportWrongFileFormat() throws IOException {
    var invalidFile = Files.writeString(path("nonsense.p12"), "nonsense");

    assertThat(
            loadError(
                new PrivateKeyConfig.Store(
                    new KeyStoreConfig(
                        FileReference.read(invalidFile),
                        KeyStoreConfig.Type.PKCS12,
                        inlinePassword(PASSWORD)),
                    Optional.empty())))
        .contains("tls.key.storeFile", "PKCS12", "storeType");
    assertThat(loadError(pemKeyConfig(invalidFile, Optional.empty())))
        .contains("tls.key.privateKeyFile", "No private key");
  }

  @Test
  void shouldRejectKeyThatDoesNotMatchCertificate() {
    assertThat(loadError(pemKeyConfig(rsa.writePrivateKey(path("other.key")), Optional.empty())))
        .contains("CN=server", "does not match");
  }

  @Test
  void shouldLoadEd448Key() throws Exception {
    var issued = TestCertificateAuthority.create("ours").issueWithKeyType("Ed448", "ed448");
    var file = issued.writeKeyStore(path("ed448.p12"), "PKCS12", PASSWORD);
    var store =
        new KeyStoreConfig(
            FileReference.read(file), KeyStoreConfig.Type.PKCS12, inlinePassword(PASSWORD));

    assertThat(loadsServerContext(new PrivateKeyConfig.Store(store, Optional.empty()))).isTrue();
  }

  @Test
  void shouldReportUnsupportedCurve() throws Exception {
    var curve = AlgorithmParameters.getInstance("EC");
    curve.init(new ECGenParameterSpec("secp256k1"));
    var key =
        KeyFactory.getInstance("EC")
            .generatePrivate(
                new ECPrivateKeySpec(
                    BigInteger.TEN, curve.getParameterSpec(ECParameterSpec.class)));
    var file = new IssuedCertificate(key, server.chain()).writePrivateKey(path("k1.key"));

    assertThat(loadError(pemKeyConfig(file, Optional.empty())))
        .contains("tls.key", "cannot sign", "P-256")
        .doesNotContain("does not match");
  }

  @ParameterizedTest
  @CsvSource({
    "TLSv1.3 TLSv1.2, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "TLSv1.3, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "TLSv1.2, TLS_AES_128_GCM_SHA256"
  })
  void shouldRejectCipherSuitesThatCannotBeNegotiated(String protocols, String suite) {
    var config =
        new TlsConfig(
            Optional.of(pemKeyConfig(server.writePrivateKey(path("plain.key")), Optional.empty())),
            new TrustConfig.Platform(),
            new AllowDenyList(List.of(protocols.split(" ")), List.of()),
            new AllowDenyList(List.of(suite), List.of()));

    assertThatThrownBy(() -> SslContextLoader.forServer(config))
        .hasMessageContainingAll("tls.cipherSuites", "EC key", "TLSv1.");
  }

  @Test
  void shouldNotRestrictClientCipherSuitesByOwnKey() throws Exception {
    var config =
        new TlsConfig(
            Optional.of(pemKeyConfig(server.writePrivateKey(path("plain.key")), Optional.empty())),
            new TrustConfig.Platform(),
            AllowDenyList.DEFAULT,
            new AllowDenyList(List.of("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"), List.of()));

    assertThat(SslContextLoader.forClient(config).cipherSuites()).hasSize(1);
  }

  @Test
  void shouldRejectTrustStoreWithoutCertificates() {
    var store = server.writeKeyStore(path("keys-only.p12"), "PKCS12", PASSWORD);
    var config =
        new KeyStoreConfig(
            FileReference.read(store), KeyStoreConfig.Type.PKCS12, inlinePassword(PASSWORD));

    assertThat(
            catchThrowableOfType(TlsMaterialException.class, () -> assertLoadsTrustStore(config)))
        .hasMessageContaining("tls.trust.storeFile")
        .hasMessageContaining("trusted certificates");
  }

  @Test
  void shouldReportUnknownProtocol() {
    var config =
        new TlsConfig(
            Optional.empty(),
            new TrustConfig.Platform(),
            new AllowDenyList(List.of("TLSv1.9"), List.of()),
            AllowDenyList.DEFAULT);

    assertThat(
            catchThrowableOfType(
                TlsMaterialException.class, () -> SslContextLoader.forClient(config)))
        .hasMessageContaining("tls.protocols.allowed")
        .hasMessageContaining("'TLSv1.9'");
  }

  @Test
  void shouldNotExposePasswordInFingerprints() {
    var store = server.writeKeyStore(path("compared.p12"), "PKCS12", PASSWORD);
    var config =
        new KeyStoreConfig(
            FileReference.read(store), KeyStoreConfig.Type.PKCS12, inlinePassword(PASSWORD));
    var tls =
        tlsConfig(
            Optional.of(new PrivateKeyConfig.Store(config, inlinePassword(PASSWORD))),
            new TrustConfig.Insecure());

    assertThat(tls.toString() + tls.protocolFingerprint()).doesNotContain(PASSWORD);
  }

  private static Path path(String name) {
    return dir.resolve(name);
  }

  private static Optional<PasswordSource> inlinePassword(String password) {
    return Optional.of(new PasswordSource.Inline(password));
  }

  private static PrivateKeyConfig pemKeyConfig(Path key, Optional<PasswordSource> password) {
    return new PrivateKeyConfig.PemFiles(
        FileReference.read(server.writeCertificateChain(path("server.crt"))),
        FileReference.read(key),
        password);
  }

  private static TlsConfig tlsConfig(Optional<PrivateKeyConfig> key, TrustConfig trust) {
    return new TlsConfig(key, trust, AllowDenyList.DEFAULT, AllowDenyList.DEFAULT);
  }

  private static boolean loadsServerContext(PrivateKeyConfig key) throws TlsMaterialException {
    return SslContextLoader.forServer(tlsConfig(Optional.of(key), new TrustConfig.Platform()))
        .context()
        .isServer();
  }

  private static String loadError(PrivateKeyConfig key) {
    return catchThrowableOfType(TlsMaterialException.class, () -> loadsServerContext(key))
        .message();
  }

  private static void assertLoadsTrustStore(KeyStoreConfig store) throws TlsMaterialException {
    var context =
        SslContextLoader.forClient(
            tlsConfig(Optional.empty(), new TrustConfig.Store(store, ClientAuth.REQUIRED)));
    assertThat(context.isClient()).isTrue();
  }

  /** Writes the PKCS#1 key that is wrapped in the PKCS#8 encoding. */
  private static Path writePkcs1(PrivateKey key) throws IOException {
    var pkcs8 = key.getEncoded();
    int header =
        // DER sequence header, version, algorithm identifier and octet string header.
        4 + 3 + 15 + 4;
    var inner = Arrays.copyOfRange(pkcs8, header, pkcs8.length);
    return Files.writeString(
        path("rsa.key"),
        "-----BEGIN RSA PRIVATE KEY-----\n"
            + Base64.getMimeEncoder().encodeToString(inner)
            + "\n-----END RSA PRIVATE KEY-----\n");
  }
}
