package dev.sluice.proxy.tls;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Reads a private key from a PEM file. Supports plain and encrypted PKCS#8 (RFC 5208), and PKCS#1
 * (RFC 8017).
 */
final class PemKeyReader {

  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

  /** The PKCS#8 fields that precede the key: version 0 and the {@code rsaEncryption} algorithm. */
  private static final byte[] RSA_PREFIX =
      HexFormat.of().parseHex("020100300d06092a864886f70d0101010500");

  private static final short DER_SEQUENCE = 0x3082;
  private static final short DER_OCTET_STRING = 0x0482;
  private static final int DER_HEADER_BYTES = 4;
  private static final String CONVERT_TO_PKCS8_COMMAND =
      "openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW";

  private static final String CONVERT_TO_AES_COMMAND =
      "openssl pkcs8 -topk8 -v2 aes-256-cbc -in OLD -out NEW";

  private final PemFile file;
  private final @Nullable PasswordSource password;

  PemKeyReader(PemFile file, Optional<PasswordSource> password) {
    this.file = file;
    this.password = password.orElse(null);
  }

  PrivateKey read() throws TlsMaterialException {
    var block =
        file.privateKey().orElseThrow(() -> unsupportedKey("it has no 'BEGIN PRIVATE KEY' block"));
    if (block.legacyEncrypted()) {
      throw unsupportedKey("legacy OpenSSL encryption is not supported");
    }
    return switch (block.label()) {
      case "PRIVATE KEY" -> parsePkcs8(block.content());
      case "ENCRYPTED PRIVATE KEY" -> decrypt(block.content());
      case "RSA PRIVATE KEY" -> parsePkcs8(wrapInPkcs8(block.content()));
      default -> throw unsupportedKey("'" + block.label() + "' blocks are not supported");
    };
  }

  private PrivateKey parsePkcs8(byte[] pkcs8) throws TlsMaterialException {
    return toPrivateKey(new PKCS8EncodedKeySpec(pkcs8));
  }

  private PrivateKey toPrivateKey(PKCS8EncodedKeySpec keySpec) throws TlsMaterialException {
    for (var algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(keySpec);
      } catch (InvalidKeySpecException _) {
        // Try the next algorithm.
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException(algorithm + " is not available", e);
      }
    }
    throw unsupportedKey("it is not a valid key for any of " + ALGORITHMS);
  }

  private PrivateKey decrypt(byte[] content) throws TlsMaterialException {
    if (password == null) {
      throw TlsMaterialException.required(
          "tls.key.keyPassword", "the private key in " + file.path() + " is encrypted.");
    }
    var keyInfo = parseEncryptedKeyInfo(content);
    var passwordSpec = new PBEKeySpec(password.read("tls.key.keyPassword"));
    try {
      // For PBES2, the parameters identify the actual algorithm.
      var algorithm =
          keyInfo.getAlgName().equals("PBES2")
              ? keyInfo.getAlgParameters().toString()
              : keyInfo.getAlgName();
      var secret = SecretKeyFactory.getInstance(algorithm).generateSecret(passwordSpec);
      var cipher = Cipher.getInstance(algorithm);
      cipher.init(Cipher.DECRYPT_MODE, secret, keyInfo.getAlgParameters());
      return toPrivateKey(keyInfo.getKeySpec(cipher));
    } catch (GeneralSecurityException _) {
      throw TlsMaterialException.of(
          "tls.key.keyPassword", "Incorrect password for " + file.path() + ".");
    } finally {
      passwordSpec.clearPassword();
    }
  }

  /**
   * Fails for PBES2 with Triple DES, the default of {@code openssl req}, which the JDK does not
   * support.
   */
  private EncryptedPrivateKeyInfo parseEncryptedKeyInfo(byte[] content)
      throws TlsMaterialException {
    try {
      return new EncryptedPrivateKeyInfo(content);
    } catch (IOException _) {
      throw TlsMaterialException.of(
          file.configKey(),
          "The private key in %s uses unsupported encryption. Convert it to AES with '%s'."
              .formatted(file.path(), CONVERT_TO_AES_COMMAND));
    }
  }

  private TlsMaterialException unsupportedKey(String reason) {
    return TlsMaterialException.of(
        file.configKey(),
        "Cannot load a private key from %s: %s. Convert the key to PKCS#8 with '%s'."
            .formatted(file.path(), reason, CONVERT_TO_PKCS8_COMMAND));
  }

  /**
   * Both DER lengths take two bytes, which is right for every RSA key size that the JDK accepts.
   */
  private static byte[] wrapInPkcs8(byte[] pkcs1) {
    int sequenceBytes = RSA_PREFIX.length + DER_HEADER_BYTES + pkcs1.length;
    var pkcs8 = ByteBuffer.allocate(DER_HEADER_BYTES + sequenceBytes);
    pkcs8.putShort(DER_SEQUENCE).putShort((short) sequenceBytes).put(RSA_PREFIX);
    pkcs8.putShort(DER_OCTET_STRING).putShort((short) pkcs1.length).put(pkcs1);
    return pkcs8.array();
  }
}
