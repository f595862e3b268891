// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.io.IOException;
import java.io.StringReader;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.Provider;
import java.util.Optional;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Reads the first private key of a PEM file with Bouncy Castle. The key can be in PKCS#8, PKCS#1 or
 * SEC 1 format, with or without encryption.
 *
 * <p>Errors omit the library's exceptions, because those can quote parts of the key.
 */
final class PemKeyReader {

  private static final String PASSWORD_KEY = "tls.key.keyPassword";

  /**
   * Creates the provider only when a key needs it, because that is slow. The provider is not
   * registered with the JVM, so TLS and SASL never use it.
   */
  private static final class ProviderHolder {
    static final Provider PROVIDER = new BouncyCastleProvider();
  }

  private final PemFile file;
  private final @Nullable PasswordSource password;

  PemKeyReader(PemFile file, Optional<PasswordSource> password) {
    this.file = file;
    this.password = password.orElse(null);
  }

  PrivateKey read() throws TlsMaterialException {
    try (var parser = new PEMParser(new StringReader(file.privateKey().toPem()))) {
      var keyInfo =
          switch (parser.readObject()) {
            case PrivateKeyInfo plain -> plain;
            case PEMKeyPair pair -> pair.getPrivateKeyInfo();
            case PKCS8EncryptedPrivateKeyInfo encrypted -> decrypt(encrypted);
            case PEMEncryptedKeyPair encrypted -> decrypt(encrypted);
            case null, default -> throw unusableKey();
          };
      return new JcaPEMKeyConverter().getPrivateKey(keyInfo);
    } catch (IOException | RuntimeException _) {
      throw unusableKey();
    }
  }

  private PrivateKeyInfo decrypt(PKCS8EncryptedPrivateKeyInfo key) throws TlsMaterialException {
    var decryptor =
        new JcePKCSPBEInputDecryptorProviderBuilder().setProvider(ProviderHolder.PROVIDER);
    try {
      return key.decryptPrivateKeyInfo(decryptor.build(readPassword()));
    } catch (PKCSException _) {
      throw cannotDecrypt();
    }
  }

  private PrivateKeyInfo decrypt(PEMEncryptedKeyPair key) throws TlsMaterialException {
    // OpenSSL uses the password's UTF-8 bytes, but this decryptor takes each char as one byte.
    var utf8 = StandardCharsets.UTF_8.encode(CharBuffer.wrap(readPassword()));
    var bytesAsChars = StandardCharsets.ISO_8859_1.decode(utf8).toString().toCharArray();
    try {
      return key.decryptKeyPair(new BcPEMDecryptorProvider(bytesAsChars)).getPrivateKeyInfo();
    } catch (IOException _) {
      throw cannotDecrypt();
    }
  }

  private char[] readPassword() throws TlsMaterialException {
    if (password == null) {
      throw TlsMaterialException.required(
          PASSWORD_KEY, "the private key in " + file.path() + " is encrypted.");
    }
    return password.read(PASSWORD_KEY);
  }

  private TlsMaterialException cannotDecrypt() {
    return TlsMaterialException.of(
        PASSWORD_KEY,
        "Cannot decrypt the private key in %s. The password is incorrect, or the key's cipher is not supported."
            .formatted(file.path()));
  }

  private TlsMaterialException unusableKey() {
    return TlsMaterialException.of(
        file.configKey(),
        "The private key in %s is malformed or of an unsupported type. Use an RSA, EC or EdDSA key in one of OpenSSL's PEM formats."
            .formatted(file.path()));
  }
}
