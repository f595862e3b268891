// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * A private key and its certificate chain. All write methods replace the file atomically.
 *
 * @param chain the certificates, leaf first
 */
public record IssuedCertificate(PrivateKey key, List<Certificate> chain) {

  private static final String PBE_ALGORITHM = "PBEWithHmacSHA256AndAES_256";

  /** Returns the leaf certificate as PEM. */
  public String toPem() {
    try {
      return toPem("CERTIFICATE", chain.getFirst().getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  static String toPem(String label, byte[] content) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(
            label, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content), label);
  }

  /** Writes the certificate chain as PEM. */
  public Path writeCertificateChain(Path file) {
    StringBuilder text = new StringBuilder();
    try {
      for (Certificate certificate : chain) {
        text.append(toPem("CERTIFICATE", certificate.getEncoded()));
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
    return write(file, text.toString().getBytes(StandardCharsets.US_ASCII));
  }

  /** Writes the private key as unencrypted PEM. */
  public Path writePrivateKey(Path file) {
    return write(file, privateKeyToPem().getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns the private key as unencrypted PEM. */
  public String privateKeyToPem() {
    return toPem("PRIVATE KEY", key.getEncoded());
  }

  /** Writes the private key as encrypted PEM. */
  public Path writePrivateKey(Path file, String password) {
    try {
      Cipher cipher = Cipher.getInstance(PBE_ALGORITHM);
      var secret =
          SecretKeyFactory.getInstance(PBE_ALGORITHM)
              .generateSecret(new PBEKeySpec(password.toCharArray()));
      cipher.init(Cipher.ENCRYPT_MODE, secret);
      // The parameters identify their algorithms only under the generic name PBES2.
      var parameters = AlgorithmParameters.getInstance("PBES2");
      parameters.init(cipher.getParameters().getEncoded());
      byte[] encrypted =
          new EncryptedPrivateKeyInfo(parameters, cipher.doFinal(key.getEncoded())).getEncoded();
      return write(
          file, toPem("ENCRYPTED PRIVATE KEY", encrypted).getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Writes the key and certificate chain to a key store.
   *
   * @param type PKCS12 or JKS
   */
  public Path writeKeyStore(Path file, String type, String password) {
    return writeStore(
        file,
        type,
        password,
        store ->
            store.setKeyEntry(
                "key", key, password.toCharArray(), chain.toArray(Certificate[]::new)));
  }

  /** Writes the leaf certificate to a trust store. */
  public Path writeTrustStore(Path file, String type, String password) {
    return writeStore(
        file, type, password, store -> store.setCertificateEntry("trusted", chain.getFirst()));
  }

  private interface KeyStorePopulator {
    void populate(KeyStore store) throws GeneralSecurityException;
  }

  private static Path writeStore(
      Path file, String type, String password, KeyStorePopulator populator) {
    try {
      KeyStore store = KeyStore.getInstance(type);
      store.load(null, null);
      populator.populate(store);
      Path tempFile = tempFile(file);
      try (var out = Files.newOutputStream(tempFile)) {
        store.store(out, password.toCharArray());
      }
      return moveAtomically(tempFile, file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Path write(Path file, byte[] content) {
    try {
      Path tempFile = tempFile(file);
      Files.write(tempFile, content);
      return moveAtomically(tempFile, file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Path tempFile(Path file) {
    return file.resolveSibling(file.getFileName() + ".next");
  }

  private static Path moveAtomically(Path tempFile, Path file) throws IOException {
    return Files.move(
        tempFile, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
