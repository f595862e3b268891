// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.HostileInputs;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.roller.kubernetes.HelmChart;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Fills the connection limit of each kind of listener with the largest input of each state before
 * authentication. The proxy has the Helm chart's JVM options, so it exits if its heap is exhausted.
 */
@Tag("acceptance")
@Isolated("uses most of the file descriptors")
@EnabledOnOs(OS.LINUX)
class ConnectionFloodIT {

  /** Includes the connections that may be waiting to authenticate. */
  private static final int CONNECTIONS = LimitsConfig.DEFAULT_MAX_CONNECTIONS + 256;

  private static final int CONCURRENT_CONNECTS = 32;
  private static final String ATTACKED_HOST = "sni.kafka.example";
  private static final String NEIGHBOR_HOST = "neighbor.kafka.example";

  @TempDir Path dir;

  private final int managementPort = FreePorts.allocate();
  private final Endpoint plain = newEndpoint();
  private final Endpoint anonymous = newEndpoint();
  private final Endpoint proxied = newEndpoint();
  private final Endpoint tls = newEndpoint();
  private final Endpoint sni = newEndpoint();
  private ProxyTlsFixture certificates;

  /** Connections that send the inputs in turn, after a TLS handshake if {@code secure} is set. */
  private record Flood(String name, Endpoint target, boolean secure, List<byte[]> inputs) {
    Flood(String name, Endpoint target, byte[]... parts) {
      this(name, target, false, List.of(KafkaFrames.concat(parts)));
    }
  }

  private List<Flood> floods() {
    var header = HostileInputs.unfinishedProduceHeader();
    var request = HostileInputs.unfinishedApiVersions();
    var login = HostileInputs.loginWithLongName();
    var proxyHeader = "PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n".getBytes(US_ASCII);
    return List.of(
        new Flood("request header", plain, header),
        new Flood("request body", plain, request),
        new Flood("SASL exchange", plain, login),
        new Flood("second request without SASL", anonymous, KafkaFrames.heartbeat(1), header),
        new Flood("PROXY header", proxied, HostileInputs.unfinishedProxyHeader()),
        new Flood("request after a PROXY header", proxied, proxyHeader, header),
        new Flood("ClientHello", tls, HostileInputs.unfinishedClientHello(16_384, 1)),
        new Flood("SNI ClientHello", sni, HostileInputs.unfinishedClientHello(32_768, 2)),
        new Flood("huge SNI ClientHello", sni, HostileInputs.unfinishedClientHello(0xFF_FFFF, 4)),
        new Flood("requests over TLS", tls, true, List.of(header, request, login)),
        new Flood("requests over SNI", sni, true, List.of(header, request, login)));
  }

  @BeforeEach
  void createCertificate() {
    var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    assumeTrue(system.getMaxFileDescriptorCount() >= 16_384, "requires ulimit -n 16384");
    certificates = new ProxyTlsFixture(dir);
    var certificate =
        certificates.issue(
            "gateway", ATTACKED_HOST, "*." + ATTACKED_HOST, NEIGHBOR_HOST, "*." + NEIGHBOR_HOST);
    certificate.writeCertificateChain(dir.resolve("gateway.crt"));
    certificate.writePrivateKey(dir.resolve("gateway.key"));
  }

  @Test
  void shouldStayWithinChartMemoryAndServeNeighbor() throws Exception {
    var values = Files.readString(HelmChart.PROXY.dir().resolve("values.yaml"));
    long memoryLimit = Long.parseLong(find("limits: \\{ memory: (\\d+)Gi", values)) << 30;
    // The proxy can survive a full heap, but this test must not miss one.
    var javaOptions =
        find("(?m)^javaOptions: (.+)", values)
            + " -XX:+ExitOnOutOfMemoryError -XX:MaxRAM="
            + memoryLimit;
    try (var sasl = new StubBroker(listen(), HostileInputs::serveSasl, _ -> {});
        var open = new StubBroker(listen(), StubBroker::echo, StubBroker::advertiseNothing);
        var proxy =
            SluiceProcess.start(
                Map.of("JAVA_OPTS", javaOptions), "proxy", "-c", writeConfig(sasl, open))) {
      await()
          .atMost(AbuseTestHarness.TIMEOUT)
          .failFast(() -> assertThat(proxy.exitsWithin(Duration.ZERO)).as(proxy::output).isFalse())
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> get("/readyz").contains("\"ready\":true"));
      try (var neighbor = connectNeighbor()) {
        for (var flood : floods()) {
          run(flood, neighbor);

          assertThat(proxy.output())
              .as(flood.name())
              .doesNotContain("OutOfMemoryError", "internal error")
              .doesNotContainPattern("direct (buffer )?memory");
          var status = Files.readString(Path.of("/proc/" + proxy.pid() + "/status"));
          long peakBytes = Long.parseLong(find("VmHWM:\\s+(\\d+)", status)) << 10;
          System.out.printf(
              "%tT %s: peak of %d MiB%n",
              System.currentTimeMillis(), flood.name(), peakBytes >> 20);
          assertThat(peakBytes).as("resident memory, " + flood.name()).isLessThan(memoryLimit);
        }
      } finally {
        System.out.println(proxy.output());
      }
    }
  }

  private void run(Flood flood, TestSocket neighbor) throws Exception {
    var group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try {
      var bootstrap = bootstrap(flood, group);
      var window = new Semaphore(CONCURRENT_CONNECTS);
      var connects = new ArrayList<ChannelFuture>();
      for (int i = 0; i < CONNECTIONS; i++) {
        acquire(window, 1);
        var input = Unpooled.wrappedBuffer(flood.inputs().get(i % flood.inputs().size()));
        var connect = bootstrap.connect(flood.target().host(), flood.target().port());
        connect.addListener(
            _ -> connect.channel().writeAndFlush(input).addListener(_ -> window.release()));
        connects.add(connect);
        if (i % 1_000 == 0) {
          assertHealthy(neighbor);
        }
      }
      acquire(window, CONCURRENT_CONNECTS);
      assertHealthy(neighbor);
      assertThat(connects.stream().filter(ChannelFuture::isSuccess).count())
          .as("connections, " + flood.name())
          .isEqualTo(CONNECTIONS);
    } finally {
      group.shutdownGracefully(0, 1, TimeUnit.MINUTES).sync();
    }
  }

  private static void acquire(Semaphore window, int permits) throws InterruptedException {
    assertThat(window.tryAcquire(permits, 3, TimeUnit.MINUTES)).as("input was sent").isTrue();
  }

  /** Uses Netty, because the JDK's TLS would take minutes. */
  private static Bootstrap bootstrap(Flood flood, EventLoopGroup group) throws IOException {
    var context =
        SslContextBuilder.forClient()
            .trustManager(InsecureTrustManagerFactory.INSTANCE)
            .endpointIdentificationAlgorithm(null)
            .build();
    return new Bootstrap()
        .group(group)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 0)
        .option(ChannelOption.SO_LINGER, 0)
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                if (flood.secure()) {
                  channel.pipeline().addLast(context.newHandler(channel.alloc(), ATTACKED_HOST, 1));
                }
                channel.pipeline().addLast(new DiscardHandler());
              }
            });
  }

  private static final class DiscardHandler extends SimpleChannelInboundHandler<Object> {
    @Override
    protected void channelRead0(ChannelHandlerContext ctx, Object message) {}

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
      var _ = ctx.close();
    }
  }

  private void assertHealthy(TestSocket neighbor) throws IOException {
    var request = KafkaFrames.heartbeat(1, 30_000);
    try (var newNeighbor = connectNeighbor()) {
      for (var client : List.of(neighbor, newNeighbor)) {
        assertThat(client.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
      }
    }
    var _ = get("/livez");
    assertThat(get("/readyz")).contains("\"ready\":true");
  }

  /** The neighbor has the attacker's address, and shares the SNI port. */
  private TestSocket connectNeighbor() throws IOException {
    return new TestSocket(certificates.connect(sni, NEIGHBOR_HOST));
  }

  /** Throws unless the status is a success. */
  private String get(String path) throws IOException {
    var connection =
        URI.create("http://127.0.0.1:" + managementPort + path).toURL().openConnection();
    connection.setReadTimeout((int) AbuseTestHarness.TIMEOUT.toMillis());
    try (var in = connection.getInputStream()) {
      return new String(in.readAllBytes(), US_ASCII);
    }
  }

  private String writeConfig(StubBroker sasl, StubBroker open) throws IOException {
    var key = "tls: { key: { certificateFile: gateway.crt, privateKeyFile: gateway.key } }, ";
    var header = "proxyProtocol: { mode: required, trustedSenders: [ 127.0.0.1 ] }, ";
    var yaml =
        """
        management: { port: %d }
        network: { proxy: { unauthenticatedIdleTimeout: 1h, partialFrameTimeout: 1h, tlsHandshakeTimeout: 1h, connectTimeout: 1h } }
        virtualClusters:
        """
                .formatted(managementPort)
            + cluster("plain", sasl, byPort(plain))
            + cluster("anonymous", open, byPort(anonymous))
            + cluster("proxied", sasl, header + byPort(proxied))
            + cluster("tls", sasl, key + byPort(tls))
            + cluster("sni", sasl, key + byHost(ATTACKED_HOST))
            + cluster("neighbor", open, key + byHost(NEIGHBOR_HOST));
    return Files.writeString(dir.resolve("proxy.yaml"), yaml).toString();
  }

  private static String cluster(String name, StubBroker broker, String gateway) {
    return "  - { name: %s, targetCluster: { bootstrapServers: \"%s\" }, gateways: [ { name: g, %s } ] }\n"
        .formatted(name, broker.endpoint(), gateway);
  }

  private static String byPort(Endpoint bootstrap) {
    return "portIdentifiesNode: { bootstrapAddress: \"%s\", nodeIdRanges: [ { name: all, start: 1, end: 1 } ] }"
        .formatted(bootstrap);
  }

  private String byHost(String host) {
    return "sniHostIdentifiesNode: { bootstrapAddress: \"%s:%d\", advertisedBrokerAddressPattern: \"b$(nodeId).%s\" }"
        .formatted(host, sni.port(), host);
  }

  private static Endpoint newEndpoint() {
    return new Endpoint("127.0.0.1", FreePorts.allocateRange(2));
  }

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(FreePorts.allocate(), 4_096, InetAddress.getLoopbackAddress());
  }

  private static String find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().findFirst().orElseThrow().group(1);
  }
}
