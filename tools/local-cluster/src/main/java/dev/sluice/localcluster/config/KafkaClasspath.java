// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.config;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The classpath of a node's JVM. The process that starts the cluster does not need these JARs
 * itself.
 *
 * @param entries the JARs and directories, in order
 */
public record KafkaClasspath(List<Path> entries) {

  private static final String SERVER_JAR_PREFIX = "kafka_2.";
  private static final Pattern CERTIFICATE_LIBRARY_JAR =
      Pattern.compile("(netty-pkitesting|bcpkix|bcprov|bcutil)-[^/]*\\.jar$");

  public KafkaClasspath {
    entries = List.copyOf(entries);
  }

  /**
   * Returns the classpath of the current JVM, which includes Kafka in Maven tests, without the
   * libraries of {@code TestCertificateAuthority}.
   */
  public static KafkaClasspath ofCurrentJvm() {
    return new KafkaClasspath(
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !entry.isBlank())
            .filter(CERTIFICATE_LIBRARY_JAR.asPredicate().negate())
            .map(Path::of)
            .map(Path::toAbsolutePath)
            .toList());
  }

  /** Returns all JARs in a directory, such as {@code lib/kafka} in the tools archive. */
  public static KafkaClasspath of(Path libDir) {
    try (Stream<Path> files = Files.list(libDir)) {
      return new KafkaClasspath(
          files
              .filter(file -> file.toString().endsWith(".jar"))
              .map(Path::toAbsolutePath)
              .sorted()
              .toList());
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot list the Kafka JARs in " + libDir, e);
    }
  }

  /** Checks that the Kafka server JAR is present and returns this classpath. */
  public KafkaClasspath validate() {
    boolean hasServerJar =
        entries.stream()
            .map(Path::getFileName)
            .anyMatch(name -> name != null && name.toString().startsWith(SERVER_JAR_PREFIX));
    if (!hasServerJar) {
      throw new IllegalStateException(
          "No Kafka server JAR (kafka_2.13-*.jar) in %s. Add org.apache.kafka:kafka_2.13 to the class path or use KafkaClasspath.of."
              .formatted(entries));
    }
    return this;
  }
}
