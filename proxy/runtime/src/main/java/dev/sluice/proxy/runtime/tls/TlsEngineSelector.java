// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import io.netty.handler.ssl.OpenSsl;
import java.security.Key;
import java.security.Security;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether BoringSSL can replace the JDK's TLS engine. BoringSSL ignores the JDK's security
 * settings and lacks some algorithms, so it is used only where the result is the same. Thread-safe.
 */
final class TlsEngineSelector {

  private static final Logger LOG = LoggerFactory.getLogger(TlsEngineSelector.class);

  /** The TLS 1.3 cipher suites, none of which BoringSSL can disable. */
  static final List<String> TLS13_CIPHER_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  private static final Set<String> PROTOCOLS = Set.of("TLSv1.3", "TLSv1.2");
  private static final Set<Integer> EC_KEY_BITS = Set.of(256, 384);
  private static final int MIN_EC_KEY_BITS = 256;
  private static final int MIN_RSA_KEY_BITS = 2048;

  private static final List<String> JDK_ONLY_PROPERTIES =
      List.of(
          "jdk.tls.namedGroups",
          "jdk.tls.client.SignatureSchemes",
          "jdk.tls.server.SignatureSchemes");

  /** The key exchange and signature algorithms that BoringSSL always enables, by JDK names. */
  private static final Pattern HANDSHAKE_ALGORITHM =
      Pattern.compile(
          "(?i)x25519|xdh|ml-?kem|secp(256|384|521)r1|pss|rsa_pkcs1_sha[235]|sha(256|384|512)with");

  private static final Pattern KEY_SIZE_CONSTRAINT =
      Pattern.compile("(?i)(RSA|EC) +keySize *(\\S+?) *(\\d{1,6})");

  private TlsEngineSelector() {}

  /** Returns whether BoringSSL is usable. The first call loads the library and logs the result. */
  static boolean isBoringSslAvailable() {
    return Library.AVAILABLE;
  }

  /** Delays loading until the first gateway or broker connection is configured with TLS. */
  private static final class Library {
    static final boolean AVAILABLE = load();

    private static boolean load() {
      var failure = OpenSsl.unavailabilityCause();
      if (failure == null) {
        LOG.atInfo().log("Using the BoringSSL TLS engine");
      } else if (Boolean.getBoolean("io.netty.handler.ssl.noOpenSsl")) {
        LOG.atInfo().log(
            "Using the JDK's TLS engine, because io.netty.handler.ssl.noOpenSsl is set");
      } else {
        LOG.atWarn()
            .log(
                "Using the JDK's TLS engine, which needs more CPU, because BoringSSL cannot be loaded: {}. Check that the temporary directory is writable and allows execution, or set -Dio.netty.native.workdir.",
                failure.getMessage());
      }
      return failure == null;
    }
  }

  /** Returns the JVM setting that BoringSSL would not obey, if any. */
  static Optional<String> findJvmRestriction(SSLContext jdk, List<String> protocols) {
    var enabled = jdk.getDefaultSSLParameters();
    if (!jdk.getProvider().getName().equals("SunJSSE")) {
      return Optional.of("the JVM's TLS provider is " + jdk.getProvider().getName());
    }
    if (!List.of(enabled.getProtocols()).containsAll(protocols)
        || !List.of(enabled.getCipherSuites()).containsAll(TLS13_CIPHER_SUITES)) {
      return Optional.of("the JVM disables one of the protocols or TLS 1.3 cipher suites");
    }
    return JDK_ONLY_PROPERTIES.stream()
        .filter(name -> System.getProperty(name) != null)
        .findFirst()
        .map(name -> name + " is set")
        .or(() -> findDisabledAlgorithm(Security.getProperty("jdk.tls.disabledAlgorithms")));
  }

  /**
   * Returns an entry of {@code jdk.tls.disabledAlgorithms} that restricts the handshake or the
   * proxy's own key. The JDK's trust manager applies the others to the peer with either engine.
   */
  static Optional<String> findDisabledAlgorithm(@Nullable String disabledAlgorithms) {
    return Pattern.compile(",")
        .splitAsStream(Objects.requireNonNullElse(disabledAlgorithms, ""))
        .map(String::strip)
        .filter(entry -> HANDSHAKE_ALGORITHM.matcher(entry).find() || restrictsKeySize(entry))
        .findFirst()
        .map(entry -> "jdk.tls.disabledAlgorithms contains " + entry);
  }

  private static boolean restrictsKeySize(String entry) {
    var constraint = KEY_SIZE_CONSTRAINT.matcher(entry);
    if (!constraint.lookingAt()) {
      return false;
    }
    int minBits = constraint.group(1).equalsIgnoreCase("RSA") ? MIN_RSA_KEY_BITS : MIN_EC_KEY_BITS;
    return !constraint.group(2).equals("<") || Integer.parseInt(constraint.group(3)) > minBits;
  }

  /**
   * Returns the part of a configuration that BoringSSL cannot apply, if any.
   *
   * @param key the proxy's own key, if it has one
   * @param server whether the context is that of a gateway
   */
  static Optional<String> findUnsupportedSetting(
      TlsConfig config, List<String> protocols, @Nullable Key key, boolean server) {
    if (!config.cipherSuites().equals(AllowDenyList.DEFAULT)) {
      return Optional.of("tls.cipherSuites is set");
    }
    if (!PROTOCOLS.containsAll(protocols)) {
      return Optional.of("tls.protocols allows a protocol older than TLSv1.2");
    }
    if (server && config.clientAuth() != TrustConfig.ClientAuth.NONE) {
      // A client's key type shows only when its handshake fails, and clients give up after that.
      return Optional.of("clients present certificates, whose keys BoringSSL may not support");
    }
    if (key != null && !isSupported(key)) {
      return Optional.of("tls.key is not an RSA key of at least 2048 bits, P-256 or P-384");
    }
    return Optional.empty();
  }

  static boolean isSupported(Key key) {
    return switch (key) {
      case RSAKey rsa ->
          key.getAlgorithm().equals("RSA") && rsa.getModulus().bitLength() >= MIN_RSA_KEY_BITS;
      case ECKey ec -> EC_KEY_BITS.contains(ec.getParams().getCurve().getField().getFieldSize());
      default -> false;
    };
  }
}
