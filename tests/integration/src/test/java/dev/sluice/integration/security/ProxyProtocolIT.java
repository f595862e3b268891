// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static dev.sluice.proxy.runtime.ConfigOverrides.withFilters;
import static dev.sluice.proxy.runtime.ConfigOverrides.withGateways;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.LoopbackAliases;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.IpRange;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the PROXY protocol with real clients behind HAProxy.
 *
 * <p>HAProxy listens on a second loopback address and connects from a third, so filters can learn
 * the client's address only from the header.
 */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
@Tag("tls")
class ProxyProtocolIT {

  private static final int NODES = 1;
  private static final int RECORDS = 200;
  private static final String GATEWAY_HOST = "127.0.0.1";
  private static final String HAPROXY_HOST = "127.0.0.2";
  private static final String HAPROXY_SOURCE_HOST = "127.0.0.3";

  @TempDir private Path dir;
  private final int port = FreePorts.allocateRange(NODES + 1);

  @BeforeEach
  void assumeToolsAndAddresses() {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    assumeTrue(Subprocess.findOnPath("kcat").isPresent(), "kcat is not installed");
    assumeTrue(findHaproxy().isPresent(), "haproxy is not installed");
  }

  /** Debian installs HAProxy outside a regular user's path. */
  private static Optional<Path> findHaproxy() {
    return Subprocess.findOnPath("haproxy")
        .or(() -> Optional.of(Path.of("/usr/sbin/haproxy")).filter(Files::isExecutable));
  }

  @ParameterizedTest
  @ValueSource(strings = {"send-proxy", "send-proxy-v2"})
  void shouldExposeClientAddressFromProxyHeader(String header, TlsTestBroker kafka)
      throws Exception {
    var recorder = new ClientAddressRecorder();
    var config = recorder.addTo(virtualClusterConfig(kafka, ProxyProtocol.REQUIRED));
    try (var proxy = startProxy(config);
        var _ = startHaproxy(header);
        var admin = new JavaClients(HAPROXY_HOST + ":" + port).admin()) {
      assertProduceAndConsume();
      JavaClients.getResult(admin.describeCluster().nodes());

      assertThat(proxy.proxy().connections("orders").orElseThrow())
          .filteredOn(connection -> connection.requestBytes() > 0)
          .extracting(connection -> connection.address().getAddress().getHostAddress())
          .containsOnly(GATEWAY_HOST);
      assertThat(recorder.addresses)
          .as("client addresses seen by the filter")
          .containsExactly(GATEWAY_HOST);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "send-proxy-v2"})
  @Tag("acceptance")
  void shouldServeWithOrWithoutHeaderWhenHeaderIsOptional(String header, TlsTestBroker kafka)
      throws Exception {
    var recorder = new ClientAddressRecorder();
    var config = recorder.addTo(virtualClusterConfig(kafka, ProxyProtocol.ALLOWED));
    try (var _ = startProxy(config);
        var _ = startHaproxy(header)) {
      assertProduceAndConsume();

      assertThat(recorder.addresses)
          .containsExactly(header.isEmpty() ? HAPROXY_SOURCE_HOST : GATEWAY_HOST);
    }
  }

  /** Produces and consumes through HAProxy with the Java client and kcat. */
  private void assertProduceAndConsume() throws Exception {
    var bootstrapServers = HAPROXY_HOST + ":" + port;
    TlsIT.assertProduceAndConsume(bootstrapServers, Map.of());

    var topic = TlsIT.createTopic(bootstrapServers, Map.of());
    var lines = IntStream.range(0, RECORDS).mapToObj(i -> "v" + i).toList();
    var produced =
        Subprocess.run(
            List.of("kcat", "-m", "60", "-b", bootstrapServers, "-P", "-t", topic),
            String.join("\n", lines) + "\n");
    assertThat(produced.exitStatus()).as(produced.output()).isZero();
    var consumed =
        Subprocess.run(
            List.of("kcat", "-m", "60", "-b", bootstrapServers, "-C", "-e", "-q", "-t", topic), "");
    assertThat(consumed.output().lines()).containsExactlyInAnyOrderElementsOf(lines);
  }

  private static EmbeddedProxy startProxy(VirtualClusterConfig config) {
    var proxy = EmbeddedProxy.start(List.of(config), VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    return proxy;
  }

  private VirtualClusterConfig virtualClusterConfig(TlsTestBroker kafka, ProxyProtocol mode) {
    return withGateways(
        EmbeddedProxy.virtualClusterConfig("orders", kafka.cluster()),
        List.of(
            new GatewayConfig(
                "balanced",
                Optional.of(GATEWAY_HOST),
                new Endpoint(HAPROXY_HOST, port),
                new NodeRouting.ByPort(port + 1, List.of(new NodeIdRange("all", 1, NODES))),
                HAPROXY_HOST,
                Optional.empty(),
                mode,
                List.of(IpRange.parse(HAPROXY_SOURCE_HOST).orElseThrow()),
                List.of())));
  }

  private record HaproxyProcess(Process process) implements AutoCloseable {
    @Override
    public void close() {
      process.destroyForcibly();
    }
  }

  private HaproxyProcess startHaproxy(String header) throws IOException {
    var lines = new ArrayList<String>();
    lines.add("defaults");
    lines.addAll(
        List.of(
            "  mode tcp", "  timeout connect 1m", "  timeout client 1m", "  timeout server 1m"));
    for (int listenPort = port; listenPort <= port + NODES; listenPort++) {
      lines.add("listen at-" + listenPort);
      lines.add("  bind " + HAPROXY_HOST + ":" + listenPort);
      lines.add(
          "  server gateway %s:%d source %s %s"
              .formatted(GATEWAY_HOST, listenPort, HAPROXY_SOURCE_HOST, header));
    }
    var file = Files.write(dir.resolve("haproxy.cfg"), lines);
    var output = dir.resolve("haproxy.out");
    var process =
        new ProcessBuilder(findHaproxy().orElseThrow().toString(), "-db", "-f", file.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    var haproxy = new HaproxyProcess(process);
    try {
      await("HAProxy is listening; see " + output)
          .atMost(JavaClients.TIMEOUT)
          .until(() -> isListening(port + NODES));
    } catch (RuntimeException e) {
      haproxy.close();
      throw new AssertionError("HAProxy did not start. Output: " + Files.readString(output), e);
    }
    return haproxy;
  }

  private static boolean isListening(int listenPort) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral(HAPROXY_HOST), listenPort));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Records the client addresses of Produce and Fetch requests. */
  private static final class ClientAddressRecorder implements FilterFactory {
    private final Set<String> addresses = new ConcurrentSkipListSet<>();

    VirtualClusterConfig addTo(VirtualClusterConfig config) {
      var settings = Settings.of(settings(), Map.of());
      return withFilters(
          config, List.of(new FilterConfig("sources", this, settings, JavaClients.TIMEOUT)));
    }

    @Override
    public String type() {
      return "Sources";
    }

    @Override
    public List<Setting<?>> settings() {
      return List.of();
    }

    @Override
    public Filter create(Settings settings, FilterFactoryContext factoryContext) {
      return new Filter() {
        @Override
        public ApiSelector selector() {
          return ApiSelector.NONE.withRequests(ApiKeys.PRODUCE).withRequests(ApiKeys.FETCH);
        }

        @Override
        public CompletionStage<RequestFilterResult> onRequest(
            FilterContext context, ApiMessage request) {
          addresses.add(context.clientAddress().getAddress().getHostAddress());
          return RequestFilterResult.forward(request);
        }
      };
    }
  }
}
