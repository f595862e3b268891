package dev.sluice.proxy.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * A private key and its certificate chain.
 *
 * @param chain at least one certificate, leaf first
 */
record KeyAndChain(PrivateKey key, List<X509Certificate> chain) {

  private static final byte[] TEST_DATA = {1, 2, 3};

  /** Checks the key against the leaf certificate with a test signature. Unknown algorithms pass. */
  boolean keyMatchesCertificate() {
    var algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          case "EdDSA", "Ed25519" -> "Ed25519";
          default -> "";
        };
    if (algorithm.isEmpty()) {
      return true;
    }
    try {
      var signer = Signature.getInstance(algorithm);
      signer.initSign(key);
      signer.update(TEST_DATA);
      var verifier = Signature.getInstance(algorithm);
      verifier.initVerify(chain.getFirst().getPublicKey());
      verifier.update(TEST_DATA);
      return verifier.verify(signer.sign());
    } catch (GeneralSecurityException _) {
      return false;
    }
  }
}
