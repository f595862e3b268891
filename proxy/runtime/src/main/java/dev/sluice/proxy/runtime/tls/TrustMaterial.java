// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/** The certificates and CRLs in the files of a {@code tls.trust} section, not yet validated. */
record TrustMaterial(List<X509Certificate> certificates, List<X509CRL> crls) {

  private static final String TRUST_PREFIX = "tls.trust";

  /** Reads the files. Blocking. */
  static TrustMaterial read(TrustConfig.Store trust) throws TlsMaterialException {
    var certificates = new ArrayList<X509Certificate>();
    var crls = new ArrayList<X509CRL>();
    if (trust.store().type() == KeyStoreConfig.Type.PEM) {
      for (var path : FileReference.expand(trust.store().file().path())) {
        var file = PemFile.read(TRUST_PREFIX + ".storeFile", path);
        certificates.addAll(file.certificates());
        crls.addAll(file.crls());
      }
    } else {
      certificates.addAll(LoadedKeyStore.load(TRUST_PREFIX, trust.store()).trustedCertificates());
    }
    if (trust.crlFile().isPresent()) {
      crls.addAll(RevocationLists.read(trust.crlFile().get().path()));
    }
    return new TrustMaterial(certificates, crls);
  }
}
