package dev.sluice.localcluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A certificate authority for demos and tests, based on {@code keytool}. Certificates are valid for
 * {@value #VALIDITY_DAYS} days.
 */
public final class TestCertificateAuthority {

  private static final int VALIDITY_DAYS = 2;
  private static final long KEYTOOL_TIMEOUT_SECONDS = 60;
  private static final String ROOT_ALIAS = "root";

  /** Not a secret; keytool requires a password of at least six characters. */
  static final String PASSWORD = "not-secret";

  private final Path keyStoreFile;

  private TestCertificateAuthority(Path keyStoreFile) {
    this.keyStoreFile = keyStoreFile;
  }

  /**
   * Creates a certificate authority. Blocks for about a second.
   *
   * @param dir an existing directory for the key store
   * @param name a unique name
   */
  public static TestCertificateAuthority create(Path dir, String name) {
    TestCertificateAuthority authority =
        new TestCertificateAuthority(dir.resolve(name + "-authority.p12"));
    authority.generateKeyPair(ROOT_ALIAS, "CN=" + name, "EC", List.of("-ext", "bc:c"));
    return authority;
  }

  /**
   * Issues a certificate with a new EC key. Blocks for about a second.
   *
   * @param name the subject's common name
   * @param subjectAltNames optional names such as {@code dns:localhost} or {@code ip:127.0.0.1}
   */
  public IssuedCertificate issue(String name, String... subjectAltNames) {
    return issueWithAlgorithm("EC", name, subjectAltNames);
  }

  /** Issues a certificate with a new {@code EC} or {@code RSA} key. */
  public IssuedCertificate issueWithAlgorithm(
      String algorithm, String name, String... subjectAltNames) {
    List<String> extraArgs = new ArrayList<>(List.of("-signer", ROOT_ALIAS));
    if (subjectAltNames.length > 0) {
      extraArgs.addAll(List.of("-ext", "san=" + String.join(",", subjectAltNames)));
    }
    generateKeyPair(name, "CN=" + name, algorithm, extraArgs);
    return IssuedCertificate.load(keyStoreFile, name);
  }

  /** Returns the CA certificate. */
  public IssuedCertificate root() {
    return IssuedCertificate.load(keyStoreFile, ROOT_ALIAS);
  }

  private void generateKeyPair(
      String alias, String subject, String algorithm, List<String> extraArgs) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                alias,
                "-dname",
                subject,
                "-keyalg",
                algorithm,
                "-validity",
                Integer.toString(VALIDITY_DAYS),
                "-keystore",
                keyStoreFile.toString(),
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD));
    command.addAll(extraArgs);
    try {
      Path output =
          Files.createTempFile(keyStoreFile.toAbsolutePath().getParent(), "keytool", ".out");
      Process keytool =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      boolean exited = keytool.waitFor(KEYTOOL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (!exited) {
        keytool.destroyForcibly();
      }
      if (!exited || keytool.exitValue() != 0) {
        throw new IllegalStateException(
            "Expected keytool to make a key, it said: " + Files.readString(output));
      }
      Files.delete(output);
    } catch (IOException e) {
      throw new UncheckedIOException("Expected to run the keytool of this JDK", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while keytool made a key", e);
    }
  }
}
