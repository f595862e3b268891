// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Checks an established TLS session against the settings of a context, which may be newer than the
 * one that performed the handshake. Thread-safe; only {@link #reloadCrls} does I/O.
 */
public final class PeerVerifier {

  static final AttributeKey<PeerVerifier> KEY =
      AttributeKey.valueOf(PeerVerifier.class, "verifier");

  /** The key exchange that the JDK passes to trust managers for TLS 1.3. */
  private static final String AUTH_TYPE = "UNKNOWN";

  private final TlsConfig config;
  private final boolean peerIsServer;
  private final boolean certificateRequired;
  private final List<String> protocols;
  private final List<String> cipherSuites;
  private final @Nullable X509TrustManager trustManager;
  private final String initialTrustDigest;
  private volatile String trustDigest;

  /**
   * Creates a verifier.
   *
   * @param trustManager null if certificates are not verified
   */
  PeerVerifier(
      TlsConfig config,
      JdkSslContext context,
      List<String> protocols,
      boolean certificateRequired,
      @Nullable X509TrustManager trustManager)
      throws GeneralSecurityException {
    this.peerIsServer = context.isClient();
    this.certificateRequired = certificateRequired;
    this.protocols = protocols;
    this.cipherSuites = context.cipherSuites();
    this.trustManager = trustManager;
    this.config = config;
    this.initialTrustDigest = digestOf(trustManager);
    this.trustDigest = initialTrustDigest;
  }

  private static String digestOf(@Nullable X509TrustManager trustManager)
      throws GeneralSecurityException {
    var digests = new TreeSet<String>();
    if (trustManager != null) {
      for (var certificate : trustManager.getAcceptedIssuers()) {
        digests.add(FileReference.digestOf(certificate.getEncoded()));
      }
    }
    if (trustManager instanceof CrlTrustManager manager) {
      for (var crl : manager.lists().crls()) {
        digests.add(FileReference.digestOf(crl.getEncoded()));
      }
    }
    return FileReference.digestOf(digests.toString().getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the verifier of a context that {@link SslContextLoader} has built. */
  public static PeerVerifier of(SslContext context) {
    return Objects.requireNonNull(context.attributes().attr(KEY).get());
  }

  /** Returns a string that is equal for verifiers with the same trusted certificates and CRLs. */
  public String trustDigest() {
    return trustDigest;
  }

  /**
   * Returns the first {@link #trustDigest}. A session that is resumed may have passed only that.
   */
  public String initialTrustDigest() {
    return initialTrustDigest;
  }

  /** Returns whether a peer has presented a certificate that this context's CRLs revoke. */
  public boolean hasRejectedRevokedCertificate() {
    return trustManager instanceof CrlTrustManager manager
        && manager.hasRejectedRevokedCertificate();
  }

  /** Describes the CRLs in use. */
  public AppliedCrls appliedCrls() {
    return trustManager instanceof CrlTrustManager manager
        ? AppliedCrls.of(config, manager.lists().versions())
        : AppliedCrls.NONE;
  }

  /** Fails if this verifier's CRLs would undo a revocation. */
  public void checkSucceeds(AppliedCrls previous) throws TlsMaterialException {
    previous.checkSuccessor(appliedCrls(), config);
  }

  /**
   * Adopts the CRLs that the files have now, if this verifier has CRLs and those are valid and
   * newer. Nothing else is loaded, so nothing else can keep a revocation from taking effect.
   * Blocking.
   *
   * @return whether open sessions must be checked again
   */
  public synchronized boolean reloadCrls() {
    if (!(trustManager instanceof CrlTrustManager manager
        && config.trust() instanceof TrustConfig.Store trust)) {
      return false;
    }
    try {
      var crls = TrustMaterial.read(trust).crls();
      if (crls.isEmpty() || crls.equals(manager.lists().crls())) {
        return false;
      }
      var lists =
          RevocationLists.validate(crls, List.of(manager.getAcceptedIssuers()), Instant.now());
      appliedCrls().checkSuccessor(AppliedCrls.of(config, lists.versions()), config);
      manager.replace(lists);
      trustDigest =
          digestOf(manager); // Last, so that it never stands for CRLs that are not in use.
      return true;
    } catch (TlsMaterialException | GeneralSecurityException _) {
      return false; // The reload that follows loads the same files, and reports the problem.
    }
  }

  /** Returns why the session's protocol or cipher suite is not allowed, if it is not. */
  public Optional<String> findProtocolProblem(SSLSession session) {
    if (!protocols.contains(session.getProtocol())) {
      return Optional.of("tls.protocols does not allow " + session.getProtocol());
    }
    return cipherSuites.contains(session.getCipherSuite())
        ? Optional.empty()
        : Optional.of("tls.cipherSuites does not allow " + session.getCipherSuite());
  }

  /**
   * Returns why the peer's certificate, or the lack of one, is not accepted, if it is not. Host
   * names are not checked.
   *
   * @param verifiedDigest the {@link #trustDigest} of a verifier that has accepted the session, if
   *     any. If it is this one's, the chain is validated again only once a CRL has expired.
   */
  public Optional<String> findCertificateProblem(
      SSLSession session, @Nullable String verifiedDigest) {
    if (trustManager == null) {
      return Optional.empty();
    }
    Certificate[] certificates;
    try {
      certificates = session.getPeerCertificates();
    } catch (SSLPeerUnverifiedException _) {
      return certificateRequired ? Optional.of("a certificate is required") : Optional.empty();
    }
    boolean crlExpired =
        trustManager instanceof CrlTrustManager manager
            && manager.lists().isAnyExpired(Instant.now());
    if (trustDigest.equals(verifiedDigest) && !crlExpired) {
      return Optional.empty();
    }
    var chain = Arrays.copyOf(certificates, certificates.length, X509Certificate[].class);
    try {
      if (peerIsServer) {
        trustManager.checkServerTrusted(chain, AUTH_TYPE);
      } else {
        trustManager.checkClientTrusted(chain, AUTH_TYPE);
      }
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
