// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.builtin.prefix.TopicPrefixFilterFactory;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.EarlyResponses;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the API versions that Kafka 4.0 removed against Kafka 3.9's broker and message classes.
 */
@Tag("integration")
class LegacyApiVersionsIT {

  @AutoClose private final URLClassLoader kafka39;

  LegacyApiVersionsIT() throws IOException {
    var urls = new ArrayList<URL>();
    for (var jar : KafkaVersion.V3_9.classpath().entries()) {
      urls.add(jar.toUri().toURL());
    }
    kafka39 = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  @ParameterizedTest
  @ValueSource(shorts = {0, 1, 2, 3})
  void shouldCompleteFetchDuringDrainInFormatOfVersion(short version) throws Exception {
    var response =
        ByteBufUtil.getBytes(
            EarlyResponses.create(
                ApiKeys.FETCH.id, version, 7, 250, 0, new UnpooledByteBufAllocator(false)));

    assertThat(decode(ApiKeys.FETCH, version, response))
        .contains("responses=[]", "throttleTimeMs=" + (version == 0 ? 0 : 250));
  }

  @Test
  @Tag("acceptance")
  void shouldForwardEveryRemovedVersionUnlessFilterMustDecodeIt() throws Exception {
    var node =
        new LocalNodeConfig(
            1, Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER), KafkaVersion.V3_9.classpath());
    var factory = new TopicPrefixFilterFactory();
    var prefix =
        new FilterConfig(
            "tenant",
            factory,
            Settings.of(factory.settings(), Map.of("prefix", "a.")),
            Duration.ofSeconds(5));
    try (var kafka =
            LocalCluster.start(LocalClusterConfig.of(List.of(node)).withMetadataVersion("3.9"));
        var proxy =
            EmbeddedProxy.start(
                List.of(
                    EmbeddedProxy.virtualClusterConfig("plain", kafka),
                    ConfigOverrides.withFilters(
                        EmbeddedProxy.virtualClusterConfig("tenant", kafka), List.of(prefix))),
                EmbeddedProxy.SERVE_REMAINING)) {
      proxy.awaitServing();
      var brokerVersions = apiVersions(kafka.bootstrapServers());
      var tenantVersions = apiVersions(proxy.bootstrapServers("tenant"));
      assertThat(apiVersions(proxy.bootstrapServers("plain"))).isEqualTo(brokerVersions);
      int checked = 0;
      for (var range : brokerVersions) {
        var api = ApiKeys.forId(range.apiKey());
        short oldestDecodable = ApiRegistry.minDecodableVersion(api.id);
        for (short version = range.minVersion(); version < oldestDecodable; version++, checked++) {
          var name = api.name + " v" + version;
          var request = minimalRequest(api, version);
          var direct = exchange(kafka.bootstrapServers(), request);
          assertThat(direct).as(name).isPresent();
          assertThat(exchange(proxy.bootstrapServers("plain"), request)).as(name).isEqualTo(direct);
          assertThat(exchange(proxy.bootstrapServers("tenant"), request)).as(name).isEmpty();
          // Like Kafka 4, the proxy lists Produce version 0, or librdkafka would not compress.
          short oldestListed = api == ApiKeys.PRODUCE ? 0 : oldestDecodable;
          assertThat(tenantVersions.find(api.id).minVersion()).as(name).isEqualTo(oldestListed);
        }
      }
      assertThat(checked).isGreaterThan(25);
    }
  }

  @Test
  @Tag("acceptance") // Only that profile provides Kafka 4.0.
  void shouldFlagExactlyTheVersionsThatKafka40RemovedFromItsMessageSpecs() throws Exception {
    var before = specs(KafkaVersion.V3_9);
    var after = specs(KafkaVersion.V4_0);
    assertThat(before).hasSizeGreaterThan(80);
    for (short key : before.keySet()) {
      if (!ApiRegistry.isApiSupported(key)) {
        continue; // For example, LeaderAndIsr, which only ZooKeeper controllers send.
      }
      var validVersions = Objects.requireNonNull(after.get(key));
      int minVersion = Integer.parseInt(validVersions.split("-", -1)[0]);
      var api = ApiKeys.forId(key);
      for (short version = 0; version <= api.latestVersion(); version++) {
        assertThat(RemovedApiVersion.find(key, version))
            .as("%s v%d", api.name, version)
            .isEqualTo(
                version < minVersion ? new RemovedApiVersion(api.name, version, minVersion) : null);
      }
    }
  }

  /** The specs do not tell all: brokers still advertise Produce 0 to 2, but reject them. */
  @ParameterizedTest
  @EnumSource(names = {"V4_0", "V4_4"})
  @Tag("acceptance")
  void shouldFlagOnlyVersionsThatKafka4Rejects(KafkaVersion release) throws Exception {
    try (var kafka =
        LocalCluster.start(LocalClusterConfig.combined(1).withClasspath(release.classpath()))) {
      var accepted = new ArrayList<String>();
      for (var api : ApiKeys.values()) {
        for (short version = 0; RemovedApiVersion.find(api.id, version) != null; version++) {
          if (exchange(kafka.bootstrapServers(), minimalRequest(api, version)).isPresent()) {
            accepted.add(api.name + " v" + version);
          }
        }
      }

      assertThat(accepted)
          .isEqualTo(
              release == KafkaVersion.V4_0 ? List.of() : List.of("JoinGroup v0", "JoinGroup v1"));
      assertThat(apiVersions(kafka.bootstrapServers()).find(ApiKeys.PRODUCE.id).minVersion())
          .isZero();
    }
  }

  @Test
  @Tag("acceptance")
  void shouldFlagOldClientButNotCurrentOne() throws Exception {
    assumeTrue(Subprocess.findOnPath("kcat").isPresent(), "kcat is not installed");
    var config = LocalClusterConfig.combined(1).withClasspath(KafkaVersion.V3_9.classpath());
    try (var kafka = LocalCluster.start(config);
        var proxy = EmbeddedProxy.startFor(kafka, "orders")) {
      var clients = new JavaClients(proxy.bootstrapServers("orders"));
      var topic = clients.createTopic(1, 1);
      var command =
          "kcat -C -b %s -t %s -X client.id=old -X api.version.request=false -X broker.version.fallback=0.9.0"
              .formatted(proxy.bootstrapServers("orders"), topic);
      var oldClient = new ProcessBuilder(command.split(" ", -1)).start();
      try (var producer = clients.producer(Map.of("client.id", "current"))) {
        JavaClients.produce(producer, topic, 1);

        await()
            .atMost(JavaClients.TIMEOUT)
            .untilAsserted(
                () ->
                    assertThat(proxy.proxy().connections("orders").orElseThrow())
                        .anyMatch(connection -> connection.clientId().equals("current"))
                        .filteredOn(connection -> !connection.removedApiVersions().isEmpty())
                        .allMatch(connection -> connection.clientId().equals("old"))
                        .flatExtracting(ConnectionInfo::removedApiVersions)
                        .contains(new RemovedApiVersion("Fetch", 1, 4)));
      } finally {
        oldClient.destroyForcibly().waitFor();
      }
    }
  }

  /** Returns the {@code validVersions} of a release's requests by API key. */
  private static Map<Short, String> specs(KafkaVersion release) throws IOException {
    var jar =
        release.classpath().entries().stream()
            .filter(path -> path.getFileName().toString().startsWith("kafka-clients-"))
            .findFirst()
            .orElseThrow();
    var mapper = new ObjectMapper();
    var specs = new HashMap<Short, String>();
    try (var files = FileSystems.newFileSystem(jar);
        var requests = Files.newDirectoryStream(files.getPath("common/message"), "*Request.json")) {
      for (var request : requests) {
        var spec = mapper.readTree(Files.readString(request).replaceAll("(?m)^\\s*//.*$", ""));
        specs.put(spec.get("apiKey").shortValue(), spec.get("validVersions").asText());
      }
    }
    return specs;
  }

  private static ApiVersionsResponseData.ApiVersionCollection apiVersions(String address)
      throws IOException {
    var request = KafkaFrames.request(ApiKeys.API_VERSIONS, 0, 1, new ApiVersionsRequestData());
    var frame = HexFormat.of().parseHex(exchange(address, request).orElseThrow());
    return new ApiVersionsResponseData(
            KafkaFrames.responseBody(ApiKeys.API_VERSIONS, 0, frame), (short) 0)
        .apiKeys();
  }

  /** Returns the response in hexadecimal, or empty if the connection is closed instead. */
  private static Optional<String> exchange(String address, byte[] request) throws IOException {
    try (var client = TestSocket.connect(EmbeddedProxy.parseEndpoints(address).getFirst())) {
      return client.write(request).tryReadFrame().map(HexFormat.of()::formatHex);
    }
  }

  private byte[] minimalRequest(ApiKeys api, short version) throws Exception {
    var request = load("message." + api.name + "RequestData").getConstructor().newInstance();
    if (api == ApiKeys.PRODUCE) {
      request.getClass().getMethod("setAcks", short.class).invoke(request, (short) 1);
    } else if (api == ApiKeys.DESCRIBE_ACLS) {
      for (var setter : List.of("setResourceTypeFilter", "setOperation", "setPermissionType")) {
        request.getClass().getMethod(setter, byte.class).invoke(request, (byte) 1); // ANY
      }
    }
    var body =
        (ByteBuffer)
            load("protocol.MessageUtil")
                .getMethod("toByteBuffer", load("protocol.Message"), short.class)
                .invoke(null, request, version);
    return frame(api, version, Utils.toArray(body));
  }

  private String decode(ApiKeys api, short version, byte[] frame) throws Exception {
    var buffer = ByteBuffer.wrap(frame);
    assertThat(buffer.getInt()).as("length").isEqualTo(buffer.remaining());
    assertThat(buffer.getInt()).as("correlation ID").isEqualTo(7);
    var in =
        load("protocol.ByteBufferAccessor").getConstructor(ByteBuffer.class).newInstance(buffer);
    var response =
        load("message." + api.name + "ResponseData")
            .getConstructor(load("protocol.Readable"), short.class)
            .newInstance(in, version);
    assertThat(buffer.remaining()).as("trailing bytes").isZero();
    return response.toString();
  }

  private Class<?> load(String name) throws ClassNotFoundException {
    return kafka39.loadClass("org.apache.kafka.common." + name);
  }

  private static byte[] frame(ApiKeys api, short version, byte[] body) {
    return ByteBuffer.allocate(14 + body.length)
        .putInt(10 + body.length)
        .putShort(api.id)
        .putShort(version)
        .putInt(7)
        .putShort((short) -1)
        .put(body)
        .array();
  }
}
