// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.Executors;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/**
 * Serves the broker state and log recovery progress at {@code GET /v1/broker-state} on loopback, in
 * the format of Strimzi's Kafka agent. Responds with 404 until the metric exists, and always on a
 * dedicated controller.
 */
final class BrokerStateAgent {

  private static final String BROKER_STATE = "kafka.server:type=KafkaServer,name=BrokerState";
  private static final String LOG_MANAGER_PREFIX = "kafka.log:type=LogManager,name=";

  /** The highest broker state in which log recovery can run. It also runs in the STARTING state. */
  private static final int RECOVERY_STATE = 2;

  private BrokerStateAgent() {}

  /**
   * Listens on an ephemeral port and writes the port to the file. Starts on a daemon thread so that
   * the HTTP server's threads inherit that status and do not keep a failed node alive.
   */
  static void start(Path portFile) {
    Thread.ofPlatform()
        .daemon()
        .name("server-agent-start")
        .start(
            () -> {
              try {
                listen(portFile);
              } catch (IOException e) {
                System.err.println("Failed to start the broker state agent: " + e.getMessage());
              }
            });
  }

  private static void listen(Path portFile) throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/v1/broker-state", BrokerStateAgent::handleRequest);
    server.setExecutor(
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("server-agent").factory()));
    server.start();
    Path tempFile = portFile.resolveSibling("agent.port.new");
    Files.writeString(tempFile, Integer.toString(server.getAddress().getPort()));
    Files.move(
        tempFile, portFile, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  private static void handleRequest(HttpExchange exchange) throws IOException {
    try (exchange) {
      int status = 200;
      String body;
      try {
        body = brokerStateJson();
      } catch (JMException e) {
        status = 404;
        body = "Broker state metric not found";
      }
      byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(status, bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  }

  private static String brokerStateJson() throws JMException {
    MBeanServer mbeanServer = ManagementFactory.getPlatformMBeanServer();
    int state =
        ((Number) mbeanServer.getAttribute(new ObjectName(BROKER_STATE), "Value")).intValue();
    return state <= RECOVERY_STATE
        ? "{\"brokerState\":%d,\"recoveryState\":{\"remainingLogsToRecover\":%d,\"remainingSegmentsToRecover\":%d}}"
            .formatted(
                state,
                sumGauges(mbeanServer, "remainingLogsToRecover"),
                sumGauges(mbeanServer, "remainingSegmentsToRecover"))
        : "{\"brokerState\":%d}".formatted(state);
  }

  private static long sumGauges(MBeanServer mbeanServer, String metricName) throws JMException {
    long sum = 0;
    for (ObjectName name :
        mbeanServer.queryNames(new ObjectName(LOG_MANAGER_PREFIX + metricName + ",*"), null)) {
      // The gauge of an idle recovery thread is null on Kafka 4.4.
      if (mbeanServer.getAttribute(name, "Value") instanceof Number value) {
        sum += value.longValue();
      }
    }
    return sum;
  }
}
