// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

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
  void validate() throws TlsMaterialException {
    var algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          case "EdDSA", "Ed25519", "Ed448" -> "EdDSA";
          default -> "";
        };
    if (!algorithm.isEmpty() && !verify(algorithm, sign(algorithm))) {
      throw TlsMaterialException.of(
          "tls.key",
          "The private key does not match the first certificate ('"
              + chain.getFirst().getSubjectX500Principal().getName()
              + "'). Check that both belong to the same key pair.");
    }
  }

  private byte[] sign(String algorithm) throws TlsMaterialException {
    try {
      var signer = Signature.getInstance(algorithm);
      signer.initSign(key);
      signer.update(TEST_DATA);
      return signer.sign();
    } catch (GeneralSecurityException _) {
      throw TlsMaterialException.of(
          "tls.key",
          "The JDK cannot sign with this "
              + key.getAlgorithm()
              + " key, because it does not support its curve or size. Use an RSA key of at least 2048 bits, P-256 or P-384.");
    }
  }

  private boolean verify(String algorithm, byte[] signature) {
    try {
      var verifier = Signature.getInstance(algorithm);
      verifier.initVerify(chain.getFirst().getPublicKey());
      verifier.update(TEST_DATA);
      return verifier.verify(signature);
    } catch (GeneralSecurityException _) {
      return false;
    }
  }
}
