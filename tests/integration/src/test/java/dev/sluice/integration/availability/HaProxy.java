// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Runs HAProxy with the published configuration. Only the addresses change, and two timeouts that a
 * busy machine could exceed.
 */
final class HaProxy implements AutoCloseable {

  /** The addresses of the two instances. */
  static final List<String> SERVERS = List.of("127.0.0.2", "127.0.0.3");

  private static final Path CONFIG = Path.of("../..", "deploy", "haproxy", "haproxy.cfg");

  private final int statsPort = FreePorts.allocate();
  private final Process process;

  HaProxy(int firstPort, int lastPort, int managementPort, Path directory) throws IOException {
    var config = Files.readString(CONFIG);
    var replacements =
        Map.of(
            "192.0.2.10:9192-9195",
            ProxyDeployment.CLIENT_HOST + ":" + firstPort + "-" + lastPort,
            "192.0.2.11",
            SERVERS.get(0),
            "192.0.2.12",
            SERVERS.get(1),
            "port 9190",
            "port " + managementPort,
            ":8404",
            ":" + statsPort,
            "timeout connect 2s",
            "timeout connect 2m",
            "timeout check 2s",
            "timeout check 2m");
    for (var replacement : replacements.entrySet()) {
      assertThat(config).contains(replacement.getKey());
      config = config.replace(replacement.getKey(), replacement.getValue());
    }
    var file = Files.writeString(directory.resolve("haproxy.cfg"), config);
    process =
        new ProcessBuilder(executable().orElseThrow().toString(), "-db", "-f", file.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("haproxy.log").toFile())
            .start();
  }

  static Optional<Path> executable() {
    return Subprocess.findOnPath("haproxy")
        .or(() -> Optional.of(Path.of("/usr/sbin/haproxy")).filter(Files::isExecutable));
  }

  /** Waits until HAProxy uses an instance and its latest health check has passed. */
  void awaitUp(int instance) {
    awaitStatus(instance, "UP", "L7OK");
  }

  /** Waits until HAProxy has stopped using an instance because it reports that it is not ready. */
  void awaitUnready(int instance) {
    awaitStatus(instance, "DOWN", "L7STS");
  }

  private void awaitStatus(int instance, String status, String checkStatus) {
    await("HAProxy to report instance " + (instance + 1) + " as " + status)
        .atMost(JavaClients.TIMEOUT)
        .pollInterval(Duration.ofMillis(50))
        .failFast("HAProxy exited; see haproxy.log", () -> !process.isAlive())
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(
            () -> stats("sluice-" + (instance + 1)),
            stats ->
                status.equals(stats.get("status"))
                    && stats.getOrDefault("check_status", "").endsWith(checkStatus));
  }

  /** Returns how often HAProxy could not connect to an instance, even if a retry succeeded. */
  long failedConnectionAttempts() throws IOException {
    var stats = stats("BACKEND");
    return Stream.of("econ", "wretr", "wredis").map(stats::get).mapToLong(Long::parseLong).sum();
  }

  private Map<String, String> stats(String server) throws IOException {
    var lines = ConnectionProbe.httpGet("127.0.0.1", statsPort, "/stats;csv").lines().toList();
    var names = fields(lines, "# pxname,");
    var values = fields(lines, "sluice," + server + ",");
    var stats = new HashMap<String, String>();
    for (int i = 0; i < Math.min(names.length, values.length); i++) {
      stats.put(names[i], values[i]);
    }
    return stats;
  }

  private static String[] fields(List<String> lines, String prefix) {
    return lines.stream()
        .filter(line -> line.startsWith(prefix))
        .findFirst()
        .orElseThrow()
        .split(",", -1);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
