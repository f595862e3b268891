package dev.sluice.bench;

import dev.sluice.localcluster.IssuedCertificate;
import dev.sluice.localcluster.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The certificate for 127.0.0.1 shared by the broker and all variants, in the formats that they
 * need.
 *
 * @param root the CA certificate, in PEM format
 * @param store the PKCS12 key store
 * @param both the chain and private key in one PEM file
 */
record BenchCertificates(Path root, Path certificates, Path privateKey, Path store, Path both) {

  /** Not a secret; the files are deleted after the run. */
  static final String PASSWORD = "not-secret";

  /** Generates the files in an existing directory. */
  static BenchCertificates create(Path folder) throws IOException {
    TestCertificateAuthority authority = TestCertificateAuthority.create(folder, "bench");
    IssuedCertificate issued = authority.issue("local", "ip:127.0.0.1", "dns:localhost");
    Path certificates = issued.certificates(folder.resolve("local.crt"));
    Path privateKey = issued.privateKey(folder.resolve("local.key"));
    return new BenchCertificates(
        authority.root().certificates(folder.resolve("root.pem")),
        certificates,
        privateKey,
        issued.store(folder.resolve("local.p12"), "PKCS12", PASSWORD),
        Files.writeString(
            folder.resolve("local.pem"),
            Files.readString(certificates) + Files.readString(privateKey)));
  }
}
