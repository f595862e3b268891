package dev.sluice.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.compatibility.CellResult.Outcome;
import dev.sluice.integration.fixture.KafkaVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that every client that works with a broker also works through the proxy. See {@code
 * docs/reference/compatibility.md} for the scenario and the options.
 */
@Tag("integration")
class CompatibilityMatrixIT {

  /** Must not overload two cores: kafka-python 2.0 allows two seconds for its first connection. */
  private static final int CONCURRENT_CELLS = 4;

  @TempDir private Path directory;

  @Test
  void shouldServeOldClientsOnKafka39() throws Exception {
    var cells =
        List.of(
            new Cell(ClientLibrary.KAFKA_PYTHON_OLD, Security.SCRAM),
            new Cell(ClientLibrary.SARAMA_OLD, Security.PLAINTEXT));

    var results = run(KafkaVersion.V3_9, cells, "sample");

    assertThat(results)
        .filteredOn(result -> result.outcome() != Outcome.SKIPPED)
        .allMatch(result -> result.outcome() == Outcome.PASSED);
    assumeNoneSkipped(results);
    assertThat(results).map(CellResult::clientVersion).containsExactly("2.0.2", "1.38.1");
  }

  @ParameterizedTest
  @MethodSource("brokers")
  @Tag("acceptance")
  void shouldServeEveryClientThatWorksDirectly(KafkaVersion version) throws Exception {
    var clients = select("matrix.clients", List.of(ClientLibrary.values()), ClientLibrary::id);
    // This order spreads out the Java clients, which need the most CPU time.
    var cells =
        Stream.of(Security.values())
            .flatMap(mode -> clients.stream().map(client -> new Cell(client, mode)))
            .toList();

    var results = run(version, cells, version.release());

    var section = CompatibilityPage.section(version, results);
    System.out.println(section);
    if (Boolean.getBoolean("generate") && clients.size() == ClientLibrary.values().length) {
      CompatibilityPage.update(CompatibilityPage.FILE, version, section);
    }
    assertThat(results).noneMatch(result -> result.outcome() == Outcome.FAILS_THROUGH_PROXY);
    assumeNoneSkipped(results);
    for (var security : Security.values()) {
      // Otherwise a misconfigured listener would look like a set of incompatible clients.
      assertThat(results)
          .filteredOn(result -> result.cell().equals(new Cell(ClientLibrary.JAVA, security)))
          .allMatch(result -> result.outcome() == Outcome.PASSED);
    }
  }

  /** Gives the proxied client the responses that a proxy would return if it rewrote no address. */
  @Test
  @Tag("acceptance")
  void shouldFailCellIfProxiedClientReceivesBrokerAddresses() throws Exception {
    var cell = new Cell(ClientLibrary.SARAMA, Security.PLAINTEXT);
    var logs = logDirectory("broker-addresses");
    try (var cluster = MatrixCluster.start(directory, KafkaVersion.V4_4);
        var proxy = new MatrixProxy(cluster, List.of(cell), directory, logs.resolve("proxy.log"))) {
      var result =
          new MatrixScenario(cluster, proxy, cell, logs)
              .run(cluster.bootstrapServers(cell.security().upstreamListener()));

      assumeNoneSkipped(List.of(result));
      assertThat(result.outcome()).isEqualTo(Outcome.FAILS_THROUGH_PROXY);
      assertThat(result.detail()).contains("create topic", MatrixCluster.UPSTREAM_HOST);
    }
  }

  static List<KafkaVersion> brokers() {
    var versions = List.of(KafkaVersion.V2_8, KafkaVersion.V3_9, KafkaVersion.V4_4);
    return select("matrix.brokers", versions, KafkaVersion::release);
  }

  /** Returns the values that a comma-separated system property names, or all if it is not set. */
  private static <T> List<T> select(String property, List<T> values, Function<T, String> name) {
    var selection = System.getProperty(property);
    if (selection == null) {
      return values;
    }
    var names = List.of(selection.split(",", -1));
    assertThat(names).as(property).isSubsetOf(values.stream().map(name).toList());
    return values.stream().filter(value -> names.contains(name.apply(value))).toList();
  }

  private List<CellResult> run(KafkaVersion version, List<Cell> cells, String logName)
      throws Exception {
    var logs = logDirectory(logName);
    try (var cluster = MatrixCluster.start(directory, version);
        var proxy = new MatrixProxy(cluster, cells, directory, logs.resolve("proxy.log"));
        var executor = Executors.newFixedThreadPool(CONCURRENT_CELLS)) {
      var tasks = new ArrayList<Callable<CellResult>>();
      for (var cell : cells) {
        tasks.add(
            () -> {
              var result = new MatrixScenario(cluster, proxy, cell, logs).run();
              System.out.printf(
                  "Kafka %s, %s: %s: %s%n",
                  version.release(), cell.name(), result.outcome(), result.detail());
              return result;
            });
      }
      var results = new ArrayList<CellResult>();
      for (var future : executor.invokeAll(tasks)) {
        results.add(future.get());
      }
      return results;
    }
  }

  private static Path logDirectory(String name) throws IOException {
    return Files.createDirectories(Path.of("target", "compatibility-reports", name));
  }

  private static void assumeNoneSkipped(List<CellResult> results) {
    assumeTrue(
        results.stream().noneMatch(result -> result.outcome() == Outcome.SKIPPED),
        "some clients are not installed");
  }
}
