// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import static dev.sluice.proxy.runtime.ProxyOperations.awaitResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.compatibility.GoTestRun.Outcome;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.builtin.prefix.TopicPrefixFilterFactory;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs the tests of franz-go's {@code pkg/kgo} through the proxy. Their authors make other
 * assumptions about a broker than the authors of the proxy do.
 */
@Tag("acceptance")
@Isolated("franz-go's tests have timeouts of a few seconds")
@ExtendWith(SharedClusterExtension.class)
class FranzGoSuiteIT {

  private static final Path BINARY = DeliveryAudits.CLIENTS_DIR.resolve("bin/franz-go-tests");
  private static final Path LOGS = Path.of("target", "failsafe-reports", "franz-go");
  private static final Duration CHANGE_INTERVAL = Duration.ofSeconds(3);

  private static final Map<String, Outcome> ALWAYS_SKIPPED =
      Map.of(
          // These three tests need SASL listeners, which the shared cluster does not have.
          "TestSCRAMAuth", Outcome.SKIP,
          "TestSCRAMAuthBadCredentials", Outcome.SKIP,
          "TestOAuthAuth", Outcome.SKIP,
          // This test needs a broker that does not advertise Produce version 2, but Kafka 4 does.
          "TestIssueProduceBrokerTooOldFailsRecords", Outcome.SKIP);

  /** These tests look up {@code __consumer_offsets}, which a tenant cannot see. */
  private static final Map<String, Outcome> TENANT_FAILURES =
      Map.of(
          "TestConsumeRegex", Outcome.FAIL,
          "TestConsumeRegexShareSkipsInternal", Outcome.FAIL);

  /**
   * This test sometimes fails without a proxy too. It expects records from two topics, but stops
   * polling after any two, and {@code __consumer_offsets} can be one of them.
   */
  private static final String FLAKY = "Test848RegexBrokerResolves";

  /** This test sets its own dialer, which franz-go does not allow together with TLS. */
  private static final String PLAINTEXT_ONLY = "TestIssue769";

  @BeforeAll
  static void assumeInstalled() {
    assumeTrue(Files.isExecutable(BINARY), "run tools/audit/clients/setup --all");
  }

  @Test
  void shouldPassThroughPlainVirtualCluster(LocalCluster kafka) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, "plain");
        var run = startTests(proxy, "plain", Map.of(), Set.of())) {
      assertAllPassExcept(run, Map.of());
    }
  }

  @Test
  void shouldPassThroughTenant(LocalCluster kafka) throws Exception {
    var factory = new TopicPrefixFilterFactory();
    var settings = Settings.of(factory.settings(), Map.of("prefix", "franz."));
    var prefix = new FilterConfig("prefix", factory, settings, JavaClients.TIMEOUT);
    var config = EmbeddedProxy.virtualClusterConfig("tenant", kafka);

    try (var proxy = startProxy(ConfigOverrides.withFilters(config, List.of(prefix)));
        var run = startTests(proxy, "tenant", Map.of(), Set.of())) {
      assertAllPassExcept(run, TENANT_FAILURES);
    }
  }

  @Test
  void shouldPassOverTlsDuringReloadsAndRestarts(LocalCluster kafka, @TempDir Path directory)
      throws Exception {
    var tls = new ProxyTlsFixture(directory);
    var caFile = tls.authority().root().writeCertificateChain(directory.resolve("ca.crt"));
    var config = withTls(EmbeddedProxy.virtualClusterConfig("tls", kafka), tls);

    try (var proxy = startProxy(config);
        var run =
            startTests(
                proxy, "tls", Map.of("KGO_TEST_TLS", "ca:" + caFile), Set.of(PLAINTEXT_ONLY))) {
      long kept = 0;
      for (int change = 0; !run.endsWithin(CHANGE_INTERVAL); change++) {
        kept += reloadOrRestart(proxy.proxy(), config, change);
      }

      assertAllPassExcept(run, Map.of(PLAINTEXT_ONLY, Outcome.NO_RESULT));
      assertThat(kept).as("connections kept").isPositive();
    }
  }

  /** Returns how many connections were kept. Even changes are reloads, and odd ones restarts. */
  private static long reloadOrRestart(Proxy proxy, VirtualClusterConfig config, int change) {
    var name = config.name();
    if (change % 2 == 0) {
      var old = config.limits();
      var limits = new LimitsConfig(old.maxFrameSize(), 5000 + change, old.maxInFlightRequests());
      var report = awaitResult(proxy.reload(List.of(ConfigOverrides.withLimits(config, limits))));
      assertThat(report.outcome()).as("%s", report).isEqualTo(ReloadReport.Outcome.APPLIED);
    } else {
      assertThat(awaitResult(proxy.restart(name, RestartMode.KEEP_CONNECTIONS)))
          .isNotInstanceOf(TransitionResult.Rejected.class);
    }
    awaitResult(
        ReloadSteps.of(proxy).awaitState(name, lifecycle -> !lifecycle.state().isReloading()));
    var counts = proxy.virtualCluster(name).orElseThrow().lastDrain().orElseThrow().counts();
    assertThat(counts.forceClosed()).as("connections force-closed").isZero();
    return counts.kept();
  }

  private static VirtualClusterConfig withTls(VirtualClusterConfig config, ProxyTlsFixture tls) {
    var plain = config.gateways().getFirst();
    var gateway =
        new GatewayConfig(
            plain.name(),
            plain.bindAddress(),
            plain.bootstrapAddress(),
            plain.nodeRouting(),
            plain.advertisedBrokerAddressPattern(),
            Optional.of(tls.serverConfig(tls.issue("proxy"))),
            plain.proxyProtocol(),
            plain.trustedSenders(),
            plain.bypassServers());
    return ConfigOverrides.withGateways(config, List.of(gateway));
  }

  private static EmbeddedProxy startProxy(VirtualClusterConfig config) {
    var proxy = EmbeddedProxy.start(List.of(config), VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    return proxy;
  }

  /** Exclude only top-level tests, because the ETL tests hang if a subtest is filtered out. */
  private static GoTestRun startTests(
      EmbeddedProxy proxy, String name, Map<String, String> settings, Set<String> excluded)
      throws IOException {
    var environment = new HashMap<>(settings);
    environment.put("KGO_SEEDS", proxy.bootstrapServers(name));
    // The defaults, 500,000 records and three replicas, are too much for a machine with two cores.
    environment.put("KGO_TEST_RECORDS", "2000");
    environment.put("KGO_TEST_RF", "1");
    var allExcluded = new HashSet<>(excluded);
    allExcluded.add(FLAKY);
    return new GoTestRun(BINARY, environment, allExcluded, LOGS.resolve(name));
  }

  private static void assertAllPassExcept(GoTestRun run, Map<String, Outcome> exceptions)
      throws IOException, InterruptedException {
    var expected = new HashMap<>(ALWAYS_SKIPPED);
    expected.put(FLAKY, Outcome.NO_RESULT);
    expected.putAll(exceptions);
    var outcomes = run.awaitOutcomes();
    outcomes.values().removeIf(Outcome.PASS::equals);
    assertThat(outcomes)
        .as("tests that did not pass; see %s", LOGS)
        .containsExactlyInAnyOrderEntriesOf(expected);
  }
}
