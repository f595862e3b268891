// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loads the private keys that OpenSSL's commands write. */
@Tag("integration")
@Tag("tls")
class OpenSslKeysTest {

  private static final int COMMAND_NOT_FOUND = 127;

  /** Is not ASCII, because OpenSSL derives a key from the UTF-8 bytes of the password. */
  private static final String PASSWORD = "sésame-€";

  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "openssl ecparam -genkey -name prime256v1",
        "openssl ecparam -genkey -name secp384r1 -noout",
        "openssl ecparam -genkey -name prime256v1 | openssl ec -no_public",
        "openssl genrsa -traditional",
        "openssl genpkey -algorithm ed25519",
        "openssl genpkey -algorithm rsa-pss"
      })
  void shouldLoadUnencryptedKey(String command) throws Exception {
    createKeyAndCertificate(command);
    assertLoads(Optional.empty());

    // A template can indent the key, and give it Windows line endings.
    var key = dir.resolve("key");
    Files.writeString(key, Files.readString(key).indent(4).replace("\n", "\r\n"));
    assertLoads(Optional.empty());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "openssl req -newkey rsa:2048 -subj /CN=a -out request -keyout -",
        "openssl genrsa -traditional -aes256",
        "openssl genrsa -traditional -des3",
        "openssl ecparam -genkey -name prime256v1 | openssl ec -aes128",
        "openssl ecparam -genkey -name prime256v1 | openssl pkcs8 -topk8",
        "openssl ecparam -genkey -name prime256v1 | openssl pkcs8 -topk8 -v2 des3 -v2prf hmacWithSHA1",
        "openssl ecparam -genkey -name prime256v1 | openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES",
        "openssl ecparam -genkey -name prime256v1 | openssl pkcs8 -topk8 -scrypt"
      })
  void shouldLoadEncryptedKeyOnlyWithItsPassword(String command) throws Exception {
    createKeyAndCertificate(command + " -passout file:password");

    assertLoads(Optional.of(new PasswordSource.Inline(PASSWORD)));
    assertThatThrownBy(() -> assertLoads(Optional.empty()))
        .hasMessageContaining("tls.key.keyPassword is required");
    assertThatThrownBy(() -> assertLoads(Optional.of(new PasswordSource.Inline("canary"))))
        .hasMessageContaining("tls.key.keyPassword: Cannot decrypt")
        .hasMessageNotContaining("canary")
        .hasNoCause();
  }

  private void createKeyAndCertificate(String keyCommand) throws Exception {
    Files.writeString(dir.resolve("password"), PASSWORD);
    var script =
        keyCommand
            + " > key && openssl req -x509 -key key -passin file:password -subj /CN=a -out certificate";
    var process = new ProcessBuilder("sh", "-c", script).directory(dir.toFile()).start();
    var errors = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assumeTrue(process.waitFor() != COMMAND_NOT_FOUND, "openssl is not installed");
    assertThat(process.exitValue()).as(errors).isZero();
  }

  private void assertLoads(Optional<PasswordSource> password) throws TlsMaterialException {
    var key =
        new PrivateKeyConfig.PemFiles(
            FileReference.read(dir.resolve("certificate")),
            FileReference.read(dir.resolve("key")),
            password);
    var config =
        new TlsConfig(
            Optional.of(key),
            new TrustConfig.Platform(),
            AllowDenyList.DEFAULT,
            AllowDenyList.DEFAULT);
    assertThat(SslContextLoader.forServer(config).context().isServer()).isTrue();
  }
}
