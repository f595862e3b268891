// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SluiceProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Runs a {@link VerifiableClient} of one Kafka version against the secured cluster, on its own
 * topic.
 */
final class VerifiableClientProcess implements AutoCloseable {

  private final KafkaVersion version;
  private final Path output;
  private final Process process;

  /** Creates the topic, grants only the ACLs that the client needs, and starts the client. */
  VerifiableClientProcess(
      KafkaVersion version, SecuredCluster cluster, String bootstrapServers, Path directory)
      throws Exception {
    var topic = "java-" + version.release() + "-" + UUID.randomUUID();
    cluster.createTopic(topic);
    cluster.allow("app", SecuredCluster.topic(topic), AclOperation.READ, AclOperation.WRITE);
    cluster.allow("app", SecuredCluster.group(topic), AclOperation.READ);
    var config = new HashMap<>(cluster.clientConfig("app"));
    config.put("bootstrap.servers", bootstrapServers);
    var command = new ArrayList<>(version.javaCommand("-Xmx128m"));
    command.addAll(
        List.of(
            VerifiableClient.class.getName(), cluster.writeProperties(config).toString(), topic));
    this.version = version;
    this.output = directory.resolve(topic + ".out");
    this.process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
  }

  /** Waits until every partition has delivered a record that was produced after this call. */
  void awaitProgress(String step) throws IOException {
    int next = events("SENT").size();
    var expected =
        IntStream.range(next, next + VerifiableClient.PARTITIONS)
            .mapToObj(Integer::toString)
            .toList();
    await("Java %s client progress on every partition after %s".formatted(version.release(), step))
        .atMost(SluiceProcess.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(events("CONSUMED").containsAll(expected))
                    .withFailMessage(this::diagnostics)
                    .isTrue());
  }

  private String diagnostics() {
    try {
      var log =
          Files.readAllLines(output).stream()
              .filter(
                  line ->
                      !line.startsWith("SENT ")
                          && !line.startsWith("ACKED ")
                          && !line.startsWith("CONSUMED "))
              .toList();
      return "alive=%b sent=%d acknowledged=%d consumed=%d%n%s"
          .formatted(
              process.isAlive(),
              events("SENT").size(),
              events("ACKED").size(),
              events("CONSUMED").size(),
              String.join("\n", log.subList(Math.max(0, log.size() - 100), log.size())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Stops the client and asserts that every record was acknowledged and consumed exactly once. */
  void stopAndVerify() throws Exception {
    process.getOutputStream().close();
    boolean exited = process.waitFor(JavaClients.TIMEOUT);
    assertThat(events("JAR"))
        .singleElement()
        .asString()
        .contains("kafka-clients-" + version.release());
    assertThat(events("FAILED")).isEmpty();
    var sent = events("SENT").stream().sorted().toList();
    assertThat(events("ACKED").stream().sorted().toList()).as("acknowledged").isEqualTo(sent);
    assertThat(events("CONSUMED").stream().sorted().toList()).as("consumed").isEqualTo(sent);
    assertThat(exited).as("client exited").isTrue();
    assertThat(process.exitValue()).isZero();
    System.out.printf("Java %s client verified %d records%n", version.release(), sent.size());
  }

  private List<String> events(String type) throws IOException {
    var prefix = type + " ";
    return Files.readAllLines(output).stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .toList();
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
