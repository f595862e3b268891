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
 * {@value #DAYS} days.
 */
public final class TestCertificateAuthority {

  private static final int DAYS = 2;
  private static final long LIMIT_SECONDS = 60;
  private static final String ROOT = "root";

  /** Not a secret; keytool requires a password of at least six characters. */
  static final String PASSWORD = "not-secret";

  private final Path store;

  private TestCertificateAuthority(Path store) {
    this.store = store;
  }

  /**
   * Creates a certificate authority. Blocks for about a second.
   *
   * @param folder an existing directory for the key store
   * @param name a unique name
   */
  public static TestCertificateAuthority create(Path folder, String name) {
    TestCertificateAuthority made =
        new TestCertificateAuthority(folder.resolve(name + "-authority.p12"));
    made.generate(ROOT, "CN=" + name, "EC", List.of("-ext", "bc:c"));
    return made;
  }

  /**
   * Issues a certificate with a new EC key. Blocks for about a second.
   *
   * @param name the subject's common name
   * @param alternatives optional names such as {@code dns:localhost} or {@code ip:127.0.0.1}
   */
  public IssuedCertificate issue(String name, String... alternatives) {
    return issueBy("EC", name, alternatives);
  }

  /** Issues a certificate with a new {@code EC} or {@code RSA} key. */
  public IssuedCertificate issueBy(String algorithm, String name, String... alternatives) {
    List<String> more = new ArrayList<>(List.of("-signer", ROOT));
    if (alternatives.length > 0) {
      more.addAll(List.of("-ext", "san=" + String.join(",", alternatives)));
    }
    generate(name, "CN=" + name, algorithm, more);
    return IssuedCertificate.from(store, name);
  }

  /** Returns the CA certificate. */
  public IssuedCertificate root() {
    return IssuedCertificate.from(store, ROOT);
  }

  private void generate(String alias, String subject, String algorithm, List<String> more) {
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
                Integer.toString(DAYS),
                "-keystore",
                store.toString(),
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD));
    command.addAll(more);
    try {
      Path output = Files.createTempFile(store.toAbsolutePath().getParent(), "keytool", ".out");
      Process keytool =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      boolean ended = keytool.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS);
      if (!ended) {
        keytool.destroyForcibly();
      }
      if (!ended || keytool.exitValue() != 0) {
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
