// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The certificate for 127.0.0.1 shared by the broker and all variants, in the formats that they
 * need.
 *
 * @param caCertificate the CA certificate, in PEM format
 * @param keyStore the PKCS12 key store
 */
record BenchCertificates(
    Path caCertificate, Path certificateChain, Path privateKey, Path keyStore) {

  /** Not a secret; the files are deleted after the run. */
  static final String PASSWORD = "not-secret";

  /** Generates the files in an existing directory. */
  static BenchCertificates create(Path dir) throws IOException {
    TestCertificateAuthority authority = TestCertificateAuthority.create("bench");
    IssuedCertificate issued = authority.issue("local", "ip:127.0.0.1", "dns:localhost");
    Path certificateChain = issued.writeCertificateChain(dir.resolve("local.crt"));
    Path privateKey = issued.writePrivateKey(dir.resolve("local.key"));
    return new BenchCertificates(
        authority.root().writeCertificateChain(dir.resolve("root.pem")),
        certificateChain,
        privateKey,
        issued.writeKeyStore(dir.resolve("local.p12"), "PKCS12", PASSWORD));
  }
}
