// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;

/** Issues minimal X.509 certificates, because this module cannot depend on a library that does. */
final class StubAuthority {
  private static final byte[] ECDSA_WITH_SHA256 =
      HexFormat.of().parseHex("300a06082a8648ce3d040302");
  private static final DateTimeFormatter UTC_TIME =
      DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final Duration VALIDITY = Duration.ofDays(2);
  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int TIME = 0x17;
  private static final int SEQUENCE = 0x30;

  private final String name;
  private final KeyPair keys;

  StubAuthority(String name) throws GeneralSecurityException {
    this.name = name;
    this.keys = newKeys();
  }

  /** Returns a client's context that trusts only this authority. */
  SSLContext clientContext() throws GeneralSecurityException, IOException {
    var store = emptyStore();
    store.setCertificateEntry("ca", sign(name, keys, Instant.now().plus(Duration.ofDays(1))));
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  /**
   * Returns a server's context with a certificate that is valid for the two days before its expiry.
   */
  SSLContext serverContext(String host, Instant expiry)
      throws GeneralSecurityException, IOException {
    var serverKeys = newKeys();
    var store = emptyStore();
    store.setKeyEntry(
        "server",
        serverKeys.getPrivate(),
        new char[0],
        new Certificate[] {sign(host, serverKeys, expiry)});
    var identity = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    identity.init(store, new char[0]);
    var context = SSLContext.getInstance("TLS");
    context.init(identity.getKeyManagers(), null, null);
    return context;
  }

  private Certificate sign(String subject, KeyPair subjectKeys, Instant expiry)
      throws GeneralSecurityException {
    byte[] content =
        der(
            SEQUENCE,
            der(INTEGER, new byte[] {1}),
            ECDSA_WITH_SHA256,
            new X500Principal("CN=" + name).getEncoded(),
            der(SEQUENCE, time(expiry.minus(VALIDITY)), time(expiry)),
            new X500Principal("CN=" + subject).getEncoded(),
            subjectKeys.getPublic().getEncoded());
    var signer = Signature.getInstance("SHA256withECDSA");
    signer.initSign(keys.getPrivate());
    signer.update(content);
    byte[] encoded =
        der(SEQUENCE, content, ECDSA_WITH_SHA256, der(BIT_STRING, new byte[] {0}, signer.sign()));
    return CertificateFactory.getInstance("X.509")
        .generateCertificate(new ByteArrayInputStream(encoded));
  }

  private static byte[] time(Instant time) {
    return der(TIME, UTC_TIME.format(time).getBytes(StandardCharsets.US_ASCII));
  }

  private static byte[] der(int tag, byte[]... parts) {
    int length = Stream.of(parts).mapToInt(part -> part.length).sum();
    var out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 255) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 127) {
      out.write(0x81);
    }
    out.write(length);
    Stream.of(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private static KeyPair newKeys() throws GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    return generator.generateKeyPair();
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }
}
