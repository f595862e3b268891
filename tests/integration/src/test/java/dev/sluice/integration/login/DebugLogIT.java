// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Raises the log level of a running proxy, and reads its log as the troubleshooting guide says. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class DebugLogIT {

  private static final String RECORD = "s3cret-record";
  private static final String PLAINTEXT = "s3cret-sent-without-tls";

  @Test
  void shouldFollowConnectionReloadAndDrainWithoutSecrets(
      SharedSecuredClusters clusters, @TempDir Path directory) throws Exception {
    var cluster = clusters.get(KafkaVersion.V4_4);
    var target = LoginProxy.target(cluster, SharedSecuredClusters.PLAIN_LISTENER);
    try (var proxy = new LoginProxy(directory, "alice", "bob")) {
      proxy.writeLogin("app.properties", "PLAIN", cluster.newUser(), SecuredCluster.PASSWORD);
      proxy.configure(
          LoginProxy.USERS_FILE, target, "{ users: [alice], propertiesFile: app.properties }");
      proxy.start(Map.of("SLUICE_LOG_LEVEL", "INFO"));
      assertThat(proxy.awaitLog("serving")).doesNotContain(" DEBUG ");

      assertThat(proxy.run("log-level", "debug")).contains("The log level is debug.");

      String connection;
      try (var alice = proxy.connectAs("alice")) {
        connection = "connection=\"" + proxy.connections("id").getFirst() + "\"";
        for (int i = 0; i < 100; i++) {
          alice.sendAndReceive(produceRequest(), (short) 9);
        }
        misbehave(proxy);
        proxy.configure(
            LoginProxy.USERS_FILE,
            target,
            "{ users: [alice, bob], propertiesFile: app.properties }");
        assertThat(proxy.reload().path("outcome").asText()).isEqualTo("applied");
        proxy.run("drain", "orders");
      }

      proxy.awaitLog("cause=\"drained\"");
      var log = proxy.awaitLog("Drained virtual cluster");
      assertThat(grep(log, connection))
          .containsSubsequence(
              "Accepted connection",
              "Completed the TLS handshake",
              "Admitted the client",
              "alice",
              "Will keep the connection",
              "Switched to the new configuration",
              "Will close the connection",
              "state=\"HalfClosed\"",
              "Connection ended",
              "cause=\"drained\"")
          .containsSubsequence("Connecting to broker 1", "Connected to the broker");
      assertThat(grep(log, connection).lines()).as("no line for each request").hasSizeLessThan(100);
      assertThat(grep(log, "reload=\"1\"")).containsSubsequence("Reloading", "outcome=\"applied\"");
      assertThat(grep(log, "virtualCluster=\"orders\""))
          .containsSubsequence(
              "Planned the reload",
              "Prepared the new configuration",
              "Started to retire",
              "Reloaded virtual cluster",
              "Started to drain",
              "Will close the connection",
              "Drained virtual cluster");
      assertThat(log)
          .contains("clientId=\"x\\\"\\nFORGED\"")
          .doesNotContain("\nFORGED", "Unexpected error");
      proxy.run("start", "orders"); // The status of a stopped virtual cluster has no logins.
      proxy.assertNoSecretShown(
          RECORD,
          "mistyped-s3cret",
          PLAINTEXT,
          HexFormat.of().formatHex(PLAINTEXT.getBytes(UTF_8)));

      assertThat(proxy.run("log-level", "reset")).contains("The log level is info.");
    }
  }

  private static void misbehave(LoginProxy proxy) throws IOException {
    int port = proxy.bootstrap().port();
    try (var client = proxy.connect("127.0.0.1", port)) {
      assertThat(LoginProxy.logIn(client, "alice", "mistyped-s3cret"))
          .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
    }
    try (var client = proxy.connect("127.0.0.1", port)) {
      var header = new RequestHeader(ApiKeys.API_VERSIONS, (short) 0, "x\"\nFORGED", 1);
      var request =
          Utils.toArray(
              new ApiVersionsRequest.Builder().build((short) 0).serializeWithHeader(header));
      client.write(
          ByteBuffer.allocate(Integer.BYTES + request.length)
              .putInt(request.length)
              .put(request)
              .array());
      proxy.awaitLog("FORGED");
    }
    try (var client = new RawKafkaClient(proxy.bootstrap())) {
      client.write(PLAINTEXT.getBytes(UTF_8));
      proxy.awaitLog("cause=\"tls_failed\"");
    }
  }

  private static ProduceRequestData produceRequest() {
    var records =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(RECORD.getBytes(UTF_8)));
    var partition = new ProduceRequestData.PartitionProduceData().setRecords(records);
    var request = new ProduceRequestData().setAcks((short) 1);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName("debug-log")
                .setPartitionData(List.of(partition)));
    return request;
  }

  private static String grep(String log, String text) {
    return log.lines().filter(line -> line.contains(text)).collect(Collectors.joining("\n"));
  }
}
