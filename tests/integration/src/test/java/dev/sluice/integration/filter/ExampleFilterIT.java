// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Loads the example filter into the distribution as a third-party jar and runs it against a real
 * cluster.
 */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("integration")
class ExampleFilterIT {

  private static final String UNUSED_TARGET = "bootstrapServers: 'localhost:1'";

  private final int port = FreePorts.allocateRange(5);

  @TempDir private Path dir;

  @Test
  @Tag("acceptance")
  void shouldRejectRecordWithoutHeaderOnSaslCluster(SharedSecuredClusters clusters)
      throws Exception {
    var cluster = clusters.get(KafkaVersion.V4_4);
    var user = cluster.newUser();
    for (var topic : List.of(user + ".orders", user + ".logs")) {
      cluster.createTopic(topic);
      cluster.allow(user, SecuredCluster.topic(topic), AclOperation.WRITE);
    }
    var config = new HashMap<String, Object>(cluster.clientConfig(user));
    // Batches wait for the flush, so that one request has both topics.
    config.putAll(
        Map.of(
            "security.protocol",
            "SASL_PLAINTEXT",
            "compression.type",
            "zstd",
            "linger.ms",
            20_000));
    var target =
        "bootstrapServers: '%s', tls: { trust: { storeFile: '%s' } }"
            .formatted(cluster.bootstrapServers(), cluster.caCertificate());

    try (var _ = startProxy(writeConfig(target, user + "."));
        var producer = new JavaClients("127.0.0.1:" + port).producer(config)) {
      var withoutHeader = producer.send(new ProducerRecord<>("orders", 0, "key", "value"));
      var otherTopic = producer.send(new ProducerRecord<>("logs", 0, "key", "value"));
      producer.flush();
      var record = new ProducerRecord<>("orders", 0, "key", "value");
      record.headers().add("trace-id", new byte[1]);
      var withHeader = producer.send(record);
      producer.flush();

      assertThatThrownBy(withoutHeader::get)
          .cause()
          .isInstanceOf(InvalidRecordException.class)
          .hasMessage("Every record for topic orders needs the header trace-id");
      assertThat(otherTopic.get().offset()).isZero();
      assertThat(withHeader.get().offset()).isZero();
    }
  }

  @Test
  void shouldCompileExampleAgainstKafkaVersionOfProxy() {
    assertThat(Path.of("../../proxy/example-filter/pom.xml"))
        .content()
        .contains("<kafka.version>" + AppInfoParser.getVersion() + "<");
  }

  @Test
  void shouldExplainWrongServiceEntry() throws Exception {
    var jar = Files.createDirectory(dir.resolve("jars")).resolve("broken.jar");
    try (var out = new ZipOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new ZipEntry("META-INF/services/dev.sluice.proxy.filter.api.FilterFactory"));
      out.write("com.example.Misspelled".getBytes(StandardCharsets.UTF_8));
    }
    try (var validate =
        startWithFilters("jars", "validate", "-c", writeConfig(UNUSED_TARGET, "a."))) {
      assertThat(validate.awaitExit()).isEqualTo(1);
      assertThat(validate.output())
          .contains("com.example.Misspelled not found", "META-INF/services")
          .doesNotContain("ServiceLoader");
    }
  }

  @Test
  void shouldRejectFilterTypeWhenJarIsMissing() throws Exception {
    var file = writeConfig(UNUSED_TARGET, "a.");
    try (var validate = SluiceProcess.start("validate", "-c", file)) {
      assertThat(validate.awaitExit()).isEqualTo(1);
      assertThat(validate.output()).contains("unknown filter type 'RequiredHeader'");
    }
  }

  @Test
  void shouldFailWhenFiltersDirectoryDoesNotExist() throws Exception {
    try (var validate = startWithFilters("nowhere", "validate", "-c", "x.yaml")) {
      assertThat(validate.awaitExit()).isEqualTo(1);
      assertThat(validate.output()).contains("does not exist. Create it or unset SLUICE_FILTERS");
    }
  }

  private SluiceProcess startProxy(String file) throws IOException {
    Files.copy(exampleJar(), Files.createDirectory(dir.resolve("jars")).resolve("of-mine.jar"));
    return startWithFilters("jars", "proxy", "-c", file).awaitReady(port + 4);
  }

  private SluiceProcess startWithFilters(String filtersDir, String... arguments)
      throws IOException {
    var script = SluiceProcess.home().resolve("bin").resolve("sluice");
    return SluiceProcess.start(
        Map.of("SLUICE_FILTERS", dir.resolve(filtersDir).toString()), script, arguments);
  }

  private static Path exampleJar() {
    var target = Path.of("../..", "proxy", "example-filter", "target");
    try (var jars = Files.newDirectoryStream(target, "required-header-*.jar")) {
      return jars.iterator().next();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String writeConfig(String target, String prefix) throws IOException {
    var yaml =
        """
        filterDefinitions:
          - { name: traced, type: RequiredHeader, timeout: 60s, config: { topic: orders, header: trace-id } }
          - { name: tenant, type: TopicPrefix, timeout: 60s, config: { prefix: "%s" } }
        management: { port: %d }
        virtualClusters:
          - name: shop
            targetCluster: { %s }
            filters: [ traced, tenant ]
            gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  nodeIdRanges: [ { name: all, start: 1, end: 3 } ]
        """
            .formatted(prefix, port + 4, target, port);
    return Files.writeString(dir.resolve("proxy.yaml"), yaml).toString();
  }
}
