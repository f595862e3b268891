// SPDX-License-Identifier: Apache-2.0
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
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that every client that works with a broker also works through the proxy. See {@code
 * docs/reference/compatibility.md} for the scenario and the options.
 */
@Tag("acceptance")
class CompatibilityMatrixIT {

  /** Set by {@code tools/build/compatibility-matrix}. */
  private static final boolean FULL_MATRIX = Boolean.getBoolean("matrix.full");

  /** Each cell runs up to four client processes. More of them starve the brokers of two cores. */
  private static final int CONCURRENT_CELLS = 2;

  /** Cells that work directly. They cover every client, and every security mode on each broker. */
  private static final Map<KafkaVersion, List<Cell>> COVERING_CELLS =
      Map.of(
          KafkaVersion.V2_8,
          List.of(
              new Cell(ClientLibrary.JAVA, Security.PLAINTEXT),
              new Cell(ClientLibrary.CONFLUENT_KAFKA_OLD, Security.SCRAM),
              new Cell(ClientLibrary.SARAMA, Security.MTLS),
              new Cell(ClientLibrary.KAFKAJS, Security.SCRAM)),
          KafkaVersion.V3_9,
          List.of(
              new Cell(ClientLibrary.JAVA_OLD, Security.MTLS),
              new Cell(ClientLibrary.FRANZ_GO_OLD, Security.SCRAM),
              new Cell(ClientLibrary.KAFKA_PYTHON_OLD, Security.SCRAM),
              new Cell(ClientLibrary.SARAMA_OLD, Security.PLAINTEXT)),
          KafkaVersion.V4_4,
          List.of(
              new Cell(ClientLibrary.JAVA, Security.SCRAM),
              new Cell(ClientLibrary.FRANZ_GO, Security.SCRAM),
              new Cell(ClientLibrary.KAFKA_GO, Security.SCRAM),
              new Cell(ClientLibrary.CONFLUENT_KAFKA, Security.MTLS),
              new Cell(ClientLibrary.KAFKA_PYTHON, Security.PLAINTEXT)));

  @TempDir private Path directory;

  @ParameterizedTest
  @MethodSource("brokers")
  void shouldServeEveryClientThatWorksDirectly(KafkaVersion version) throws Exception {
    if (FULL_MATRIX) {
      runAllCells(version);
    } else {
      runCoveringCells(version);
    }
  }

  private void runCoveringCells(KafkaVersion version) throws Exception {
    var cells = COVERING_CELLS.getOrDefault(version, List.of());
    assertThat(cells).map(Cell::security).contains(Security.values());
    assertThat(COVERING_CELLS.values().stream().flatMap(List::stream).map(Cell::client))
        .contains(ClientLibrary.values());
    var control = new Cell(ClientLibrary.SARAMA, Security.PLAINTEXT);
    assumeInstalled(cells);
    assumeInstalled(List.of(control));

    try (var cluster = MatrixCluster.start(directory, version)) {
      var results = run(cluster, cells, version.release(), MatrixScenario::runProxied);

      assertThat(results).allMatch(result -> result.outcome() == Outcome.PASSED);
      if (version == KafkaVersion.V3_9) {
        // The old releases must shadow the current ones.
        assertThat(results).map(CellResult::clientVersion).contains("2.0.2", "1.38.1");
      }
      if (version == KafkaVersion.V4_4) {
        assertCellFailsIfClientReceivesBrokerAddresses(cluster, control);
      }
    }
  }

  /** Gives the proxied client the responses that a proxy would return if it rewrote no address. */
  private void assertCellFailsIfClientReceivesBrokerAddresses(MatrixCluster cluster, Cell cell)
      throws Exception {
    var brokers = cluster.bootstrapServers(cell.security().upstreamListener());

    var result =
        run(cluster, List.of(cell), "broker-addresses", scenario -> scenario.compare(brokers))
            .getFirst();

    assertThat(result.outcome()).isEqualTo(Outcome.FAILS_THROUGH_PROXY);
    assertThat(result.detail()).contains("create topic", MatrixCluster.UPSTREAM_HOST);
  }

  private void runAllCells(KafkaVersion version) throws Exception {
    var clients = select("matrix.clients", List.of(ClientLibrary.values()), ClientLibrary::id);
    // This order spreads out the Java clients, which need the most CPU time.
    var cells =
        Stream.of(Security.values())
            .flatMap(mode -> clients.stream().map(client -> new Cell(client, mode)))
            .toList();
    assumeInstalled(cells);

    List<CellResult> results;
    try (var cluster = MatrixCluster.start(directory, version)) {
      results = run(cluster, cells, version.release(), MatrixScenario::compare);
    }

    var section = CompatibilityPage.section(version, results);
    Files.writeString(logDirectory(version.release()).resolve("results.md"), section);
    assertThat(results).noneMatch(result -> result.outcome() == Outcome.FAILS_THROUGH_PROXY);
    // Otherwise a misconfigured listener would look like a set of incompatible clients.
    assertThat(results)
        .filteredOn(result -> result.cell().client() == ClientLibrary.JAVA)
        .allMatch(result -> result.outcome() == Outcome.PASSED);
    if (clients.size() == ClientLibrary.values().length) {
      CompatibilityPage.update(CompatibilityPage.FILE, version, section);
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

  private List<CellResult> run(
      MatrixCluster cluster,
      List<Cell> cells,
      String logName,
      Function<MatrixScenario, CellResult> runner)
      throws Exception {
    var logs = logDirectory(logName);
    try (var proxy = new MatrixProxy(cluster, cells, directory, logs.resolve("proxy.log"));
        var executor = Executors.newFixedThreadPool(CONCURRENT_CELLS)) {
      var tasks = new ArrayList<Callable<CellResult>>();
      for (var cell : cells) {
        tasks.add(
            () -> {
              var result = runner.apply(new MatrixScenario(cluster, proxy, cell, logs));
              System.out.printf(
                  "%s, %s: %s: %s%n", logName, cell.name(), result.outcome(), result.detail());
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

  private static void assumeInstalled(List<Cell> cells) {
    for (var cell : cells) {
      assumeTrue(
          cell.client().command().isPresent(),
          cell.client().id() + " is not installed; run tools/audit/clients/setup --all");
    }
  }
}
