// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.ProxyTlsFixture;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSslContext;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("tls")
@Tag("integration")
class TlsEngineSelectorTest {

  private static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

  @TempDir private static Path dir;
  private static ProxyTlsFixture tls;
  private static TlsConfig config;

  private final List<String> reasons = new ArrayList<>();

  @BeforeAll
  static void issueCertificates() {
    tls = new ProxyTlsFixture(dir);
    config = tls.serverConfig(tls.issue("server"));
  }

  /** Without this test, a silent fallback would run all other tests twice on the JDK's engine. */
  @Test
  void shouldUseBoringSslUnlessItIsDisabled() throws Exception {
    var expected = ProxyTlsFixture.BORINGSSL ? OpenSslContext.class : JdkSslContext.class;

    assertThat(SslContextLoader.forGateway(config, reasons::add).context()).isInstanceOf(expected);
    assertThat(SslContextLoader.forBrokers(tls.clientConfig(), reasons::add))
        .isInstanceOf(expected);
    assertThat(reasons).isEmpty();
  }

  @Test
  @Tag("boringssl")
  void shouldUseJdkForRestrictedCipherSuites() throws Exception {
    var suites = new AllowDenyList(List.of(), List.of("TLS_AES_128_GCM_SHA256"));
    var restricted = new TlsConfig(config.key(), config.trust(), AllowDenyList.DEFAULT, suites);

    assertThat(SslContextLoader.forGateway(restricted, reasons::add).context())
        .isInstanceOf(JdkSslContext.class);
    assertThat(reasons).containsExactly("tls.cipherSuites is set");
  }

  @Test
  void shouldUseJdkForProtocolThatTheJvmDisables() throws Exception {
    var protocols = List.of("TLSv1.2", "TLSv1.1");

    assertThat(TlsEngineSelector.findUnsupportedSetting(config, protocols, null, true)).isPresent();
    assertThat(TlsEngineSelector.findJvmRestriction(SSLContext.getDefault(), protocols))
        .isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "EC, 256, false",
    "EC, 384, false",
    "EC, 521, true",
    "RSA, 1024, true",
    "RSA, 2048, false",
    "RSASSA-PSS, 2048, true",
    "Ed25519, 255, true"
  })
  void shouldUseJdkForUnusualKeys(String algorithm, int bits, boolean jdk) throws Exception {
    var generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    var key = generator.generateKeyPair().getPrivate();

    assertThat(TlsEngineSelector.findUnsupportedSetting(config, PROTOCOLS, key, true).isPresent())
        .isEqualTo(jdk);
  }

  @ParameterizedTest
  @CsvSource({
    "ECDH, false",
    "DH keySize < 1024, false",
    "EC keySize < 224, false",
    "RSA keySize < 2048, false",
    "rsa_pkcs1_sha1 usage HandshakeSignature, false",
    "RSA keySize < 3072, true",
    "RSA keySize <= 2048, true",
    "EC keySize < 384, true",
    "x25519, true",
    "secp256r1, true",
    "rsa_pkcs1_sha256, true",
    "RSASSA-PSS, true"
  })
  void shouldUseJdkIfHandshakeAlgorithmIsDisabled(String entry, boolean jdk) {
    assertThat(TlsEngineSelector.findDisabledAlgorithm("SSLv3, " + entry + ", RC4").isPresent())
        .isEqualTo(jdk);
  }
}
