// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.roller.planner.snapshot.ServedCertificate;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Records a server's certificate and what is wrong with it, and lets the handshake continue. Sluice
 * may lack the CA of a listener that it does not use, but can still check the dates and the name.
 *
 * <p>A connection that uses this class is not authenticated, and must never carry credentials. Use
 * an instance for one listener, on one thread.
 */
public final class CertificateInspector extends X509ExtendedTrustManager {

  private final String listener;
  private Optional<ServedCertificate> served = Optional.empty();
  private Optional<String> datesFailure = Optional.of("no certificate was presented");
  private Optional<String> nameFailure = datesFailure;

  private Optional<CertificateExpiry> expiry = Optional.empty();

  public CertificateInspector(String listener) {
    this.listener = listener;
  }

  public SSLContext sslContext() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {this}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("TLS is not available", e);
    }
  }

  public Optional<ServedCertificate> served() {
    return served;
  }

  /** Returns the first expiry among the certificates whose dates a client checks. */
  Optional<CertificateExpiry> expiry() {
    return expiry;
  }

  public Optional<String> datesFailure() {
    return datesFailure;
  }

  public Optional<String> nameFailure() {
    return nameFailure;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    served =
        Optional.of(new ServedCertificate(listener, fingerprint(chain[0]), earliestExpiry(chain)));
    expiry = firstCheckedExpiry(chain);
    Instant now = Instant.now();
    datesFailure =
        Stream.of(chain).flatMap(certificate -> checkDates(certificate, now).stream()).findFirst();
    nameFailure = checkName(chain[0], authType, engine);
  }

  /**
   * Considers the server's certificate and its issuer's, unless they are self-signed. The JDK
   * ignores the dates of a certificate that it trusts directly, and of all above it
   * (PKIXValidator).
   */
  private static Optional<CertificateExpiry> firstCheckedExpiry(X509Certificate[] chain) {
    return Stream.of(chain)
        .limit(2)
        .filter(it -> !it.getSubjectX500Principal().equals(it.getIssuerX500Principal()))
        .map(CertificateExpiry::of)
        .min(Comparator.comparing(CertificateExpiry::time));
  }

  private static String fingerprint(X509Certificate certificate) throws CertificateException {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded());
      return HexFormat.of().formatHex(digest);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  private static Instant earliestExpiry(X509Certificate[] chain) {
    return Collections.min(Stream.of(chain).map(it -> it.getNotAfter().toInstant()).toList());
  }

  private static Optional<String> checkDates(X509Certificate certificate, Instant now) {
    Instant notBefore = certificate.getNotBefore().toInstant();
    Instant notAfter = certificate.getNotAfter().toInstant();
    String subject = certificate.getSubjectX500Principal().getName();
    if (now.isAfter(notAfter)) {
      return Optional.of(subject + " expired at " + notAfter);
    }
    if (now.isBefore(notBefore)) {
      return Optional.of(subject + " is not valid before " + notBefore);
    }
    return Optional.empty();
  }

  /** With the certificate as its own trust anchor, only the JDK's host name check remains. */
  private static Optional<String> checkName(
      X509Certificate certificate, String authType, SSLEngine engine) {
    try {
      KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
      anchors.load(null, null);
      anchors.setCertificateEntry("server", certificate);
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(anchors);
      ((X509ExtendedTrustManager) factory.getTrustManagers()[0])
          .checkServerTrusted(new X509Certificate[] {certificate}, authType, engine);
      return Optional.empty();
    } catch (GeneralSecurityException | IOException e) {
      return Optional.of(ParallelProbeRunner.errorMessage(e));
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }

  private static CertificateException unsupported() {
    return new CertificateException("Only a client's SSLEngine is supported");
  }
}
