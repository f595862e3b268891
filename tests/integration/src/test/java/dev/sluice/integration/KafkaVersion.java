package dev.sluice.integration;

import dev.sluice.localcluster.KafkaClasspath;
import java.nio.file.Path;

/** The Kafka releases whose broker and client jars the build provides, oldest first. */
enum KafkaVersion {
  V3_9("3.9", "../../tools/local-cluster/kafka-3.9/target/kafka"),
  V4_4("4.4", "../../tools/local-cluster/target/kafka");

  private final String release;
  private final String jarDirectory;

  KafkaVersion(String release, String jarDirectory) {
    this.release = release;
    this.jarDirectory = jarDirectory;
  }

  String release() {
    return release;
  }

  KafkaClasspath classpath() {
    return KafkaClasspath.of(Path.of(jarDirectory));
  }
}
