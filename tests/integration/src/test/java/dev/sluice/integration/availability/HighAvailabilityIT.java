package dev.sluice.integration.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.config.ClientSelection;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replaces proxy processes under load and measures the effect on clients.
 *
 * <p>Each scenario writes its report, a timeline and all logs to a directory in {@code
 * target/high-availability}. These system properties reduce the full run:
 *
 * <ul>
 *   <li>{@code ha.modes}: {@code plaintext}, {@code secured}
 *   <li>{@code ha.scenarios}: {@code replacement}, {@code sigkill}, {@code take-over}, {@code
 *       no-delay}, {@code restart}, {@code first-connection}
 *   <li>{@code ha.events}: the number of events in each scenario
 *   <li>{@code ha.clients}: the clients, as for {@code sluice audit --clients}
 *   <li>{@code ha.java}: the Java client releases, {@code 4.4} and {@code 3.9}
 *   <li>{@code ha.rate}: the records per second of each producer
 *   <li>{@code ha.delayMs}, {@code ha.baselineMs}, {@code ha.intervalMs}: see {@link RunOptions}
 * </ul>
 */
@ExtendWith(SharedClusterExtension.class)
class HighAvailabilityIT {

  private static final Path OUTPUT = Path.of("target", "high-availability").toAbsolutePath();

  @TempDir private Path tempDirectory;

  @BeforeAll
  static void assumeHaProxyInstalled() {
    if (HaProxy.executable().isEmpty()) {
      System.err.println("SKIPPED: HAProxy is not installed (Debian package haproxy)");
    }
    assumeTrue(HaProxy.executable().isPresent(), "HAProxy is not installed");
  }

  @Test
  @Tag("integration")
  void shouldNotLoseRecordsWhenInstancesAreReplaced(LocalCluster kafka) throws Exception {
    var options =
        new RunOptions(
            0,
            ClientSelection.parse("java-idempotent,java-classic"),
            List.of(KafkaVersion.V4_4),
            100,
            Duration.ofSeconds(1),
            Duration.ZERO,
            Duration.ZERO,
            "");

    var violations = run("short", ScenarioType.MIXED, new TargetCluster.Plaintext(kafka), options);

    assertThat(violations).as("violated criteria; see %s", OUTPUT).isEmpty();
  }

  @Test
  @Tag("acceptance")
  void shouldMeetAcceptanceCriteria() throws Exception {
    var modes = RunOptions.select("ha.modes", List.of("plaintext", "secured"), mode -> mode);
    var violations = new ArrayList<String>();
    if (modes.contains("plaintext")) {
      try (var kafka = LocalCluster.start(LocalClusterConfig.combined(ProxyDeployment.BROKERS))) {
        violations.addAll(runScenarios("plaintext", new TargetCluster.Plaintext(kafka)));
      }
    }
    if (modes.contains("secured")) {
      // Kafka's default session timeout, so that a busy machine does not fence brokers.
      try (var cluster =
          SecuredCluster.start(
              tempDirectory,
              _ -> KafkaVersion.V4_4,
              config -> config.withProperty("broker.session.timeout.ms", "9000"))) {
        violations.addAll(
            runScenarios("secured", new TargetCluster.Secured(cluster, tempDirectory)));
      }
    }

    assertThat(violations)
        .withFailMessage("Violated criteria; see %s:%n%s", OUTPUT, String.join("\n", violations))
        .isEmpty();
  }

  private List<String> runScenarios(String mode, TargetCluster target) throws Exception {
    var cache =
        ProxyDeployment.createAotCache(target, Files.createDirectory(tempDirectory.resolve(mode)));
    var options = RunOptions.fromSystemProperties("-XX:AOTCache=" + cache);
    var violations = new ArrayList<String>();
    for (var scenario :
        RunOptions.select("ha.scenarios", ScenarioType.ACCEPTANCE, ScenarioType::id)) {
      if (scenario != ScenarioType.FIRST_CONNECTION || target instanceof TargetCluster.Secured) {
        violations.addAll(run(mode, scenario, target, options));
      }
    }
    return violations;
  }

  private static List<String> run(
      String mode, ScenarioType scenario, TargetCluster target, RunOptions options)
      throws IOException {
    var name = mode + "-" + scenario.id();
    var directory = Files.createDirectories(OUTPUT.resolve(name));
    try (var oldFiles = Files.newDirectoryStream(directory)) {
      for (var file : oldFiles) {
        Files.delete(file);
      }
    }
    var result = new ScenarioRunner(scenario, target, options, directory).run();
    var violations = AcceptanceCriteria.violations(result);
    System.out.println(ScenarioReport.write(directory, result, violations));
    result.skipped().forEach(client -> System.err.println("SKIPPED: " + client));
    return violations.stream().map(violation -> name + ": " + violation).toList();
  }
}
