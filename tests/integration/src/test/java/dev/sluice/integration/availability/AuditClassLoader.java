// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import dev.sluice.audit.Audit;
import dev.sluice.integration.fixture.KafkaVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.regex.Pattern;

/**
 * Loads the audit with another release of kafka-clients. The audit's configuration and report
 * classes do not use Kafka and are shared with the test, as is the logging.
 */
final class AuditClassLoader extends URLClassLoader {

  private static final Pattern ISOLATED =
      Pattern.compile("org\\.apache\\.kafka\\..*|dev\\.sluice\\.audit\\.(client\\.jvm\\.)?[^.]+");

  AuditClassLoader(KafkaVersion version) {
    super(urls(version), AuditClassLoader.class.getClassLoader());
  }

  private static URL[] urls(KafkaVersion version) {
    var clients =
        version.classpath().entries().stream()
            .filter(jar -> jar.getFileName().toString().startsWith("kafka-clients-"))
            .findFirst()
            .orElseThrow();
    try {
      return new URL[] {
        clients.toUri().toURL(), Audit.class.getProtectionDomain().getCodeSource().getLocation()
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!ISOLATED.matcher(name).matches()) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      var loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }

  /** Prefers this release's resources, from which the clients read their version. */
  @Override
  public URL getResource(String name) {
    var own = findResource(name);
    return own != null ? own : super.getResource(name);
  }
}
