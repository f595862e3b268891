// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench;

import dev.sluice.bench.process.OwnedProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.KafkaSockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/**
 * Measures what the proxy's broker logins cost: a storm of new connections with SCRAM and with
 * PLAIN, and a rotation under open connections. The clients are anonymous, so that their own logins
 * cost nothing.
 */
public final class LoginBenchmark {

  private static final int ITERATIONS = 8192;
  private static final int STORM_CONNECTIONS = 2_000;
  private static final int ROTATED_CONNECTIONS = 5_000;
  private static final int ROUNDS = 5;
  private static final int TIMEOUT_MS = 30_000;
  private static final String LISTENER = "LOGINS";
  private static final String SCRAM = "SCRAM-SHA-512";
  private static final String PASSWORD = "bench-password";

  private final int scramPort = FreePorts.allocateRange(2);
  private final int plainPort = FreePorts.allocateRange(2);
  private final int neighborPort = FreePorts.allocateRange(2);
  private final int managementPort = FreePorts.allocate();
  private final String sluice;
  private final LocalCluster kafka;

  private LoginBenchmark(String sluice, LocalCluster kafka) {
    this.sluice = sluice;
    this.kafka = kafka;
  }

  /** Runs the benchmark. The argument is the path of {@code sluice}. */
  public static void main(String[] args) throws Exception {
    var config =
        LocalClusterConfig.combined(1)
            .withHeapMegabytes(1024)
            .withListener(LISTENER, "SASL_PLAINTEXT")
            .withProperty("sasl.enabled.mechanisms", SCRAM + ",PLAIN")
            .withProperty("socket.listen.backlog.size", "4096")
            .withProperty(
                "listener.name.logins.scram-sha-512.sasl.jaas.config",
                ScramLoginModule.class.getName() + " required;")
            .withProperty(
                "listener.name.logins.plain.sasl.jaas.config",
                "%s required user_old=\"%s\";"
                    .formatted(PlainLoginModule.class.getName(), PASSWORD));
    try (var kafka = LocalCluster.start(config)) {
      new LoginBenchmark(args[0], kafka).run();
    }
  }

  private void run() throws Exception {
    try (var admin =
        Admin.create(
            Map.of(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, kafka.bootstrapServers()))) {
      var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, ITERATIONS);
      admin
          .alterUserScramCredentials(
              List.of(
                  new UserScramCredentialUpsertion("old", info, PASSWORD),
                  new UserScramCredentialUpsertion("new", info, PASSWORD)))
          .all()
          .get();
    }
    writeLogin(SCRAM, ScramLoginModule.class, "old");
    writeLogin("PLAIN", PlainLoginModule.class, "old");
    var file =
        Files.writeString(
            kafka.dir().resolve("proxy.yaml"),
            "management: { port: %d }\nvirtualClusters:\n".formatted(managementPort)
                + virtualCluster("scram", scramPort, withLogin(SCRAM))
                + virtualCluster("plain", plainPort, withLogin("PLAIN"))
                + virtualCluster(
                    "neighbor",
                    neighborPort,
                    "bootstrapServers: '%s'".formatted(kafka.bootstrapServers())));
    try (var _ =
        OwnedProcess.start(
            List.of(sluice, "proxy", "-c", file.toString()), kafka.dir().resolve("proxy.log"))) {
      for (int waitedMs = 0;
          waitedMs < TIMEOUT_MS && close(open(scramPort, 1)) == 0;
          waitedMs += 100) {
        Thread.sleep(100);
      }
      measureStorms();
      measureRotation();
    }
  }

  private void measureStorms() throws Exception {
    var stormOver = new AtomicBoolean();
    var neighbor =
        new FutureTask<>(
            () -> {
              int attempts = 0;
              int served = 0;
              for (; !stormOver.get(); attempts++) {
                served += close(open(neighborPort, 1));
                Thread.sleep(20);
              }
              return "%d of %d".formatted(attempts - served, attempts);
            });
    Thread.ofPlatform().daemon().start(neighbor);
    var ratios = new ArrayList<Double>();
    for (int round = 0; round <= ROUNDS; round++) {
      double ratio = storm("SCRAM", scramPort) / storm("PLAIN", plainPort);
      if (round > 0) { // The first round warms up the JIT compiler.
        ratios.add(ratio);
      }
    }
    stormOver.set(true);
    Collections.sort(ratios);
    System.out.printf(
        Locale.ROOT, "Median ratio of SCRAM to PLAIN: %.2f%n", ratios.get(ROUNDS / 2));
    System.out.println("Failed connections of the neighbor: " + neighbor.get());
  }

  /** Returns the seconds until every connection was served or had failed. */
  private static double storm(String mechanism, int port) throws Exception {
    long start = System.nanoTime();
    var served = open(port, STORM_CONNECTIONS);
    double seconds = (System.nanoTime() - start) / 1e9;
    System.out.printf(
        Locale.ROOT,
        "%s: served %d of %d in %.2f s%n",
        mechanism,
        close(served),
        STORM_CONNECTIONS,
        seconds);
    return seconds;
  }

  private void measureRotation() throws Exception {
    var sockets = new ArrayList<Socket>();
    for (int i = 0; i < ROTATED_CONNECTIONS; i += 1_000) {
      sockets.addAll(open(scramPort, 1_000));
    }
    writeLogin(SCRAM, ScramLoginModule.class, "new");
    new ProcessBuilder(sluice, "reload", "--management-url", "http://127.0.0.1:" + managementPort)
        .inheritIO()
        .start()
        .waitFor();
    long kept = sockets.stream().filter(LoginBenchmark::isServed).count();
    System.out.println("Connections served after the rotation: " + kept + " of " + close(sockets));
  }

  /** Opens connections at the same time, and returns those that a broker has answered. */
  private static List<Socket> open(int port, int count) throws Exception {
    Callable<Optional<Socket>> connect =
        () -> {
          var socket = new Socket();
          try {
            socket.setSoLinger(true, 0);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            if (isServed(socket)) {
              return Optional.of(socket);
            }
          } catch (IOException _) {
            // Counted as not served.
          }
          socket.close();
          return Optional.empty();
        };
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      return threads.invokeAll(Collections.nCopies(count, connect)).stream()
          .flatMap(result -> result.resultNow().stream())
          .toList();
    }
  }

  private static boolean isServed(Socket socket) {
    try {
      var _ = KafkaSockets.exchange(socket, new MetadataRequestData(), (short) 12, 1);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** Returns the number of sockets. */
  private static int close(List<Socket> sockets) throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
    return sockets.size();
  }

  private void writeLogin(String mechanism, Class<?> module, String user) throws IOException {
    Files.writeString(
        kafka.dir().resolve(mechanism + ".properties"),
        "sasl.mechanism=%s\nsasl.jaas.config=%s required username=\"%s\" password=\"%s\";"
            .formatted(mechanism, module.getName(), user, PASSWORD));
  }

  private String withLogin(String mechanism) {
    return "bootstrapServers: '%s', logins: [ { anonymous: true, propertiesFile: %s.properties } ]"
        .formatted(kafka.bootstrapServers(LISTENER), mechanism);
  }

  private static String virtualCluster(String name, int port, String target) {
    return """
          - name: %s
            targetCluster: { %s }
            gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodePortCount: 1 } } ]
        """
        .formatted(name, target, port);
  }
}
