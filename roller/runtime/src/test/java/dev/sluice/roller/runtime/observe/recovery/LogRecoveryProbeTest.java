// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import javax.management.MBeanServer;
import javax.management.MBeanServerFactory;
import javax.management.ObjectName;
import javax.management.StandardMBean;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXConnectorServer;
import javax.management.remote.JMXConnectorServerFactory;
import javax.management.remote.JMXServiceURL;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class LogRecoveryProbeTest {

  private static final ProbeCredentials.Source NO_CREDENTIALS =
      () -> new ProbeCredentials(Optional.empty(), Optional.empty(), Optional.empty());

  private static final RollNode BROKER = new RollNode(1, Set.of(NodeRole.BROKER), Optional.empty());
  private static final RollNode CONTROLLER =
      new RollNode(2, Set.of(NodeRole.CONTROLLER), Optional.empty());
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(500);

  private static final String BROKER_STATE = "kafka.server:type=KafkaServer,name=BrokerState";
  private static final String NO_VALUE = "null";

  /** Used when a response is expected. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static LogRecoveryStatus probeAgent(RollNode node, int status, String body)
      throws IOException, InterruptedException {
    var agent = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    agent.createContext(
        "/v1/broker-state",
        exchange -> {
          try (exchange) {
            var bytes = body.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(status, bytes.length);
            exchange.getResponseBody().write(bytes);
          }
        });
    agent.start();
    try {
      var uri = URI.create("http://127.0.0.1:" + agent.getAddress().getPort());
      return new HttpAgentProbe(_ -> uri, TIMEOUT, NO_CREDENTIALS).probe(node);
    } finally {
      agent.stop(0);
    }
  }

  @Test
  void shouldReportRecoveryProgressFromAgent() throws Exception {
    assertThat(
            probeAgent(
                BROKER,
                200,
                "{\"brokerState\":2,\"recoveryState\":{\"remainingLogsToRecover\":10,\"remainingSegmentsToRecover\":100}}"))
        .isEqualTo(new LogRecoveryStatus(true, 10, 100));
  }

  @Test
  void shouldDetectRecoveryInStartingState() throws Exception {
    var recoveryState =
        "\"recoveryState\":{\"remainingLogsToRecover\":%d,\"remainingSegmentsToRecover\":%d}";
    assertThat(
            probeAgent(BROKER, 200, "{\"brokerState\":1," + recoveryState.formatted(10, 0) + "}"))
        .isEqualTo(new LogRecoveryStatus(true, 10, 0));
    assertThat(probeAgent(BROKER, 200, "{\"brokerState\":1," + recoveryState.formatted(0, 0) + "}"))
        .isEqualTo(LogRecoveryStatus.NOT_RECOVERING);
  }

  @Test
  void shouldFailWhenStartingBrokerHasNoRecoveryState() {
    assertThatThrownBy(() -> probeAgent(BROKER, 200, "{\"brokerState\":1}"))
        .hasMessageContaining("without a recoveryState");
  }

  @Test
  void shouldReportRunningBrokerAsNotRecovering() throws Exception {
    assertThat(probeAgent(BROKER, 200, "{\"brokerState\":3}"))
        .isEqualTo(LogRecoveryStatus.NOT_RECOVERING);
  }

  @Test
  void shouldReportDedicatedControllerAsNotRecovering() throws Exception {
    assertThat(probeAgent(CONTROLLER, 404, "Broker state metric not found"))
        .isEqualTo(LogRecoveryStatus.NOT_RECOVERING);
  }

  @Test
  void shouldFailOnInvalidAgentResponse() {
    for (var body : new String[] {"no json", "{}", "{\"brokerState\":127}", "[]"}) {
      assertThatThrownBy(() -> probeAgent(BROKER, 200, body)).isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> probeAgent(BROKER, 404, "")).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> probeAgent(BROKER, 500, "")).isInstanceOf(IOException.class);
  }

  @Test
  @Timeout(60)
  void shouldTimeOutWhenAgentIsUnresponsive() throws Exception {
    try (var unresponsive = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      var uri = URI.create("http://127.0.0.1:" + unresponsive.getLocalPort());

      assertThatThrownBy(
              () -> new HttpAgentProbe(_ -> uri, SHORT_TIMEOUT, NO_CREDENTIALS).probe(BROKER))
          .isInstanceOf(IOException.class);
    }
  }

  /** The JMX interface of a Kafka gauge. */
  public interface GaugeMBean {
    @Nullable Object getValue();
  }

  private static JMXConnectorServer startJmxServer(Map<String, ?> gauges) throws Exception {
    MBeanServer beans = MBeanServerFactory.newMBeanServer();
    for (var gauge : gauges.entrySet()) {
      GaugeMBean value = () -> gauge.getValue().equals(NO_VALUE) ? null : gauge.getValue();
      beans.registerMBean(
          new StandardMBean(value, GaugeMBean.class), new ObjectName(gauge.getKey()));
    }
    var server =
        JMXConnectorServerFactory.newJMXConnectorServer(
            new JMXServiceURL("rmi", "127.0.0.1", 0), Map.of(), beans);
    server.start();
    return server;
  }

  @Test
  void shouldSumJmxGaugesAcrossLogDirsAndIdleThreads() throws Exception {
    var server =
        startJmxServer(
            Map.of(
                BROKER_STATE,
                2,
                "kafka.log:type=LogManager,name=remainingLogsToRecover,dir=\"/a\"",
                3,
                "kafka.log:type=LogManager,name=remainingLogsToRecover,dir=\"/b\"",
                4,
                "kafka.log:type=LogManager,name=remainingSegmentsToRecover,dir=\"/a\",threadNum=0",
                50,
                "kafka.log:type=LogManager,name=remainingSegmentsToRecover,dir=\"/a\",threadNum=1",
                NO_VALUE));
    try {
      var probe = new JmxProbe(_ -> server.getAddress(), TIMEOUT, NO_CREDENTIALS, false);
      assertThat(probe.probe(BROKER)).isEqualTo(new LogRecoveryStatus(true, 7, 50));
      assertThat(probe.probe(BROKER)).isEqualTo(new LogRecoveryStatus(true, 7, 50));
    } finally {
      server.stop();
    }
  }

  @Test
  @SuppressWarnings("BanJNDI")
  void shouldRejectUnexpectedClassesOnlyInProbe() throws Exception {
    var server = startJmxServer(Map.of(BROKER_STATE, new AtomicInteger(3)));
    try (var otherClient = JMXConnectorFactory.connect(server.getAddress())) {
      assertThatThrownBy(
              () ->
                  new JmxProbe(_ -> server.getAddress(), TIMEOUT, NO_CREDENTIALS, false)
                      .probe(BROKER))
          .hasMessageContaining("REJECTED");
      assertThat(
              otherClient
                  .getMBeanServerConnection()
                  .getAttribute(new ObjectName(BROKER_STATE), "Value"))
          .isInstanceOf(AtomicInteger.class);
    } finally {
      server.stop();
    }
  }

  @Test
  void shouldTimeOutAndNotQueryAgainWhileJmxIsUnresponsive() throws Exception {
    try (var unresponsive = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      var url =
          new JMXServiceURL(
              "service:jmx:rmi:///jndi/rmi://127.0.0.1:" + unresponsive.getLocalPort() + "/jmxrmi");
      var probe = new JmxProbe(_ -> url, SHORT_TIMEOUT, NO_CREDENTIALS, false);

      assertThatThrownBy(() -> probe.probe(BROKER)).hasMessageContaining("timed out after");
      assertThatThrownBy(() -> probe.probe(BROKER))
          .hasMessageContaining("previous JMX query is still running");
    }
  }
}
