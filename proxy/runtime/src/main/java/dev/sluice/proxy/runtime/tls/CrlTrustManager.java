// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.stream.Collectors;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Adds CRL checks to a trust manager, without network access. Thread-safe.
 *
 * <p>The CRLs are checked by a second PKIX validation that has neither a {@code
 * PKIXRevocationChecker} nor the engine. With the former, the JDK fetches CRL distribution points.
 * With the latter, a stapled OCSP response replaces the CRLs.
 */
final class CrlTrustManager extends X509ExtendedTrustManager {

  private interface Validation {
    void run(X509TrustManager pkix) throws CertificateException;
  }

  private record Current(RevocationLists lists, X509TrustManager pkix) {}

  private final X509ExtendedTrustManager delegate;
  private volatile Current current;
  private volatile boolean rejectedRevoked;

  CrlTrustManager(X509ExtendedTrustManager delegate, RevocationLists lists)
      throws GeneralSecurityException {
    this.delegate = delegate;
    this.current = load(delegate, lists);
  }

  /** Applies other CRLs to all later checks. */
  void replace(RevocationLists lists) throws GeneralSecurityException {
    current = load(delegate, lists);
  }

  private static Current load(X509TrustManager delegate, RevocationLists lists)
      throws GeneralSecurityException {
    var anchors =
        Arrays.stream(delegate.getAcceptedIssuers())
            .map(certificate -> new TrustAnchor(certificate, null))
            .collect(Collectors.toSet());
    var parameters = new PKIXBuilderParameters(anchors, null);
    parameters.setRevocationEnabled(true);
    parameters.addCertStore(
        CertStore.getInstance("Collection", new CollectionCertStoreParameters(lists.crls())));
    var factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(new CertPathTrustManagerParameters(parameters));
    return new Current(lists, (X509TrustManager) factory.getTrustManagers()[0]);
  }

  RevocationLists lists() {
    return current.lists();
  }

  boolean hasRejectedRevokedCertificate() {
    return rejectedRevoked;
  }

  private void checkRevocation(X509Certificate[] chain, Validation validation)
      throws CertificateException {
    var snapshot = current;
    var lists = snapshot.lists();
    var now = Instant.now();
    for (var certificate : chain) {
      var revocation = lists.findRevocation(certificate);
      if (revocation.isPresent()) {
        rejectedRevoked = true;
      }
      var problem = revocation.or(() -> lists.findExpiry(certificate, now));
      if (problem.isPresent()) {
        throw new CertificateException(problem.get());
      }
    }
    try {
      validation.run(snapshot.pkix());
    } catch (CertificateException _) {
      throw new CertificateException(
          Arrays.stream(chain)
              .map(X509Certificate::getIssuerX500Principal)
              .filter(issuer -> lists.issuedBy(issuer).isEmpty())
              .map(issuer -> "tls.trust has no CRL for the CA '" + issuer.getName() + "'")
              .findFirst()
              .orElse(
                  "no valid CRL covers the certificate chain; check the CRLs' signatures and scope, and that each CA has the cRLSign key usage"));
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    delegate.checkClientTrusted(chain, authType);
    checkRevocation(chain, pkix -> pkix.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    delegate.checkClientTrusted(chain, authType, socket);
    checkRevocation(chain, pkix -> pkix.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    delegate.checkClientTrusted(chain, authType, engine);
    checkRevocation(chain, pkix -> pkix.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    delegate.checkServerTrusted(chain, authType);
    checkRevocation(chain, pkix -> pkix.checkServerTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    delegate.checkServerTrusted(chain, authType, socket);
    checkRevocation(chain, pkix -> pkix.checkServerTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    delegate.checkServerTrusted(chain, authType, engine);
    checkRevocation(chain, pkix -> pkix.checkServerTrusted(chain, authType));
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return delegate.getAcceptedIssuers();
  }
}
