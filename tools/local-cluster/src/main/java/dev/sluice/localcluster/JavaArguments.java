// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import java.io.File;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds the command lines of the node and supervisor JVMs. */
public final class JavaArguments {

  /** Disables the C2 compiler in nodes, which saves CPU time in short tests. Not for benchmarks. */
  private static final String FAST_STARTUP_PROPERTY = "sluice.localcluster.fastStartup";

  /**
   * A directory for class data archives, which halve the CPU time of a node's startup. The first
   * node that exits normally creates the archive for its class path.
   */
  private static final String CLASS_DATA_DIR_PROPERTY = "sluice.localcluster.classDataDir";

  private JavaArguments() {}

  /** Returns the launcher of the current JVM. */
  public static String javaExecutable() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  /** Returns the content of a node's Java argument file. */
  static String nodeArgumentFile(
      NodeDirectory dir,
      LocalClusterConfig config,
      LocalNodeConfig node,
      String clusterId,
      List<String> quorumOptions) {
    List<String> arguments = new ArrayList<>();
    arguments.add("-Xmx" + config.heapMegabytes() + "m");
    arguments.addAll(
        List.of(
            "-XX:+UseSerialGC",
            "-XX:+ExitOnOutOfMemoryError",
            "-Djava.awt.headless=true",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Dslf4j.provider=ch.qos.logback.classic.spi.LogbackServiceProvider",
            "-Dlogback.configurationFile=dev/sluice/localcluster/server-logback.xml",
            "-Dlogback.statusListenerClass=ch.qos.logback.core.status.NopStatusListener"));
    if (Boolean.getBoolean(FAST_STARTUP_PROPERTY)) {
      // Without C2, the default code cache shrinks to 48 MiB.
      arguments.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=128m"));
    }
    arguments.add("-Dsluice.server.log=" + dir.logFile());
    arguments.addAll(classpathArguments(config.classpathOf(node)));
    arguments.add(NodeMain.class.getName());
    arguments.add(dir.propertiesFile().toString());
    arguments.add(clusterId);
    arguments.addAll(quorumOptions);
    if (config.metadataVersion() != null) {
      arguments.addAll(List.of("--release-version", config.metadataVersion()));
    }
    return arguments.stream().map(JavaArguments::quote).collect(Collectors.joining("\n", "", "\n"));
  }

  /** Returns the lines of a node's argument file with other Kafka JARs. */
  static List<String> withClasspath(List<String> lines, KafkaClasspath classpath) {
    List<String> updated = new ArrayList<>(lines.subList(0, lines.indexOf(quote("--class-path"))));
    classpathArguments(classpath).forEach(argument -> updated.add(quote(argument)));
    updated.addAll(lines.subList(lines.indexOf(quote(NodeMain.class.getName())), lines.size()));
    return updated;
  }

  /** Returns the JVM options that select a classpath and, if enabled, its class data archive. */
  public static List<String> classpathArguments(KafkaClasspath classpath) {
    var archiveDir = System.getProperty(CLASS_DATA_DIR_PROPERTY);
    boolean archived = archiveDir != null && !Files.isDirectory(moduleLocation());
    // The JVM writes no archive if it has loaded a class from a directory, such as a test's.
    var path =
        Stream.concat(Stream.of(moduleLocation()), classpath.entries().stream())
            .filter(entry -> !archived || !Files.isDirectory(entry))
            .map(Path::toString)
            .collect(Collectors.joining(File.pathSeparator));
    if (!archived) {
      return List.of("--class-path", path);
    }
    return List.of(
        "--class-path",
        path,
        "-XX:SharedArchiveFile=" + Path.of(archiveDir, "kafka-%08x.jsa".formatted(path.hashCode())),
        "-XX:+AutoCreateSharedArchive",
        "-Xlog:cds*=off");
  }

  /** Returns the command line of the supervisor, which needs only this module and the JDK. */
  static List<String> supervisorCommand(ClusterDirectory dir, boolean temporary) {
    return List.of(
        javaExecutable(),
        "-Xmx32m",
        "-Xss512k",
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "--class-path",
        moduleLocation().toString(),
        Supervisor.class.getName(),
        dir.root().toString(),
        temporary ? "temporary" : "kept");
  }

  /** Returns the JAR or directory from which this module was loaded. */
  private static Path moduleLocation() {
    try {
      return Path.of(
          JavaArguments.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException("Cannot locate the local-cluster classes", e);
    }
  }

  private static String quote(String argument) {
    return '"' + argument.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
