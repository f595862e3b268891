// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.integration.compatibility.ClientLibrary;
import dev.sluice.integration.compatibility.ClientProcess;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every client library logs in with SCRAM at the proxy, in front of brokers that accept only PLAIN.
 * kafka-python 2.0 sends its tokens without request headers, and Kafka 4 itself rejects the SCRAM
 * nonce of librdkafka before 2.6.1.
 */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientLibraryLoginIT {

  private static final String TOPIC = "library-logins";

  private Path directory;
  private LoginProxy proxy;

  @BeforeAll
  void start(SharedSecuredClusters clusters, @TempDir Path tempDir) throws Exception {
    directory = tempDir;
    proxy = new LoginProxy(directory, "alice", "bob");
    var cluster = clusters.get(KafkaVersion.V4_4);
    var writer = cluster.newUser();
    var reader = cluster.newUser();
    cluster.createTopic(TOPIC);
    cluster.allow(writer, SecuredCluster.topic(TOPIC), AclOperation.WRITE);
    cluster.allow(reader, SecuredCluster.topic(TOPIC), AclOperation.READ);
    // An idempotent producer then gets as far as a Produce request.
    cluster.allow(reader, SecuredCluster.CLUSTER, AclOperation.IDEMPOTENT_WRITE);
    proxy.writeLogin("writer.properties", "PLAIN", writer, SecuredCluster.PASSWORD);
    proxy.writeLogin("reader.properties", "PLAIN", reader, SecuredCluster.PASSWORD);
    proxy.configure(
        LoginProxy.USERS_FILE,
        LoginProxy.target(cluster, SharedSecuredClusters.PLAIN_LISTENER),
        "{ users: [alice], propertiesFile: writer.properties },"
            + " { users: [bob], propertiesFile: reader.properties }");
    proxy.start();
  }

  @AfterAll
  void stop() throws IOException {
    proxy.close();
  }

  @ParameterizedTest
  @EnumSource
  void shouldApplyAclsOfLoginToClientOfMatrix(ClientLibrary library) throws Exception {
    assertOnlyAliceWrites(library.id(), library.command());
  }

  @ParameterizedTest
  @ValueSource(strings = {"kcat", "aiokafka"})
  void shouldApplyAclsOfLoginToOtherClient(String name) throws Exception {
    var launcher = DeliveryAudits.CLIENTS_DIR.resolve("bin").resolve(name);
    assertOnlyAliceWrites(
        name, Optional.of(launcher).filter(Files::isExecutable).map(it -> List.of(it.toString())));
  }

  private void assertOnlyAliceWrites(String name, Optional<List<String>> command) throws Exception {
    assumeTrue(
        command.isPresent(), name + " is not installed; run tools/audit/clients/setup --all");
    try (var alice = produce(name, command.orElseThrow(), "alice");
        var bob = produce(name, command.orElseThrow(), "bob")) {
      Awaitility.await()
          .atMost(JavaClients.TIMEOUT)
          .pollInSameThread()
          .untilAsserted(
              () -> {
                assertThat(alice.events("acked"))
                    .as("%s", alice.lastError())
                    .hasSizeGreaterThan(10);
                // kcat can log the error and exit before it reports a failed delivery.
                var errors = Stream.concat(bob.events("exception"), bob.events("log"));
                assertThat(errors.map(JsonNode::toString))
                    .as("%s", bob.lastError())
                    .anyMatch(error -> error.matches("(?i).*(topic.?authoriz|not authorized).*"));
              });

      assertThat(alice.events("exception")).isEmpty();
      assertThat(bob.events("acked")).isEmpty();
    }
  }

  private ClientProcess produce(String name, List<String> command, String user) throws IOException {
    var task = new HashMap<String, Object>();
    task.put("command", "start");
    task.put("role", "producer");
    task.put("bootstrap", proxy.bootstrap().toString());
    task.put("topic", TOPIC);
    task.put("client", name);
    task.put("producer", user);
    task.put("rate", 20);
    task.put("size", 100);
    task.put(
        "security",
        Map.of(
            "ca",
            proxy.caCertificate().toString(),
            "mechanism",
            "SCRAM-SHA-256",
            "user",
            user,
            "password",
            LoginProxy.password(user)));
    return new ClientProcess(command, task, directory.resolve(name + "-" + user).toString());
  }
}
