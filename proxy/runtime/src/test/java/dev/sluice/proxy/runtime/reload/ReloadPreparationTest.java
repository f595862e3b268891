// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static dev.sluice.proxy.runtime.ProxyFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a reload that cannot be prepared ends, and does not block the next one. */
class ReloadPreparationTest {

  private final StubBroker broker = StubBroker.echo();
  private final int port = FreePorts.allocateRange(8);
  private final VirtualClusterConfig config =
      ProxyFixture.clusterConfig(NAME, broker.endpoint(), port);
  private final ProxyFixture proxy =
      ProxyFixture.start(TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(config));

  @BeforeEach
  void setUp() {
    proxy.awaitServing(NAME);
  }

  @AfterEach
  void tearDown() throws IOException {
    proxy.close();
    broker.close();
  }

  @Test
  void shouldRefuseToLeadPortToAnotherBroker() {
    assertRefused(withNodes(port + 1, 0, 2), "Port " + (port + 1), "broker 1");
    assertRefused(withNodes(port + 2, 1, 2), "Port " + (port + 2), "broker 2");
    assertRefused(
        ProxyFixture.clusterConfig(NAME, broker.endpoint(), port + 2), "a bootstrap server");

    assertThat(reload(withNodes(port + 1, 1, 3)).outcome()).isEqualTo(Outcome.APPLIED);
    assertThat(reload(withNodes(port + 4, 0, 2)).outcome()).isEqualTo(Outcome.APPLIED);
  }

  @Test
  void shouldFailAndCloseFiltersAfterError() {
    var first = new ScriptedFilter(ApiSelector.NONE);
    var second =
        new ScriptedFilter(ApiSelector.NONE)
            .onInitialize(
                () -> {
                  throw new StackOverflowError("too deep");
                });

    assertRefused(ScriptedFilter.addTo(config, first, second), "too deep");

    Awaitility.await().until(() -> first.closeCount.get() == 1);
  }

  @Test
  void shouldShutDownWhileFilterHangsAndCloseItLater() throws Exception {
    var entered = new CountDownLatch(1);
    var mayContinue = new CompletableFuture<Boolean>();
    var filter =
        new ScriptedFilter(ApiSelector.NONE)
            .onInitialize(
                () -> {
                  entered.countDown();
                  mayContinue.join();
                  return null;
                });
    var reload = proxy.proxy().reload(List.of(ScriptedFilter.addTo(config, filter)));
    entered.await();

    proxy.stop();

    assertThat(ProxyOperations.awaitResult(reload).outcome()).isEqualTo(Outcome.ABORTED);
    mayContinue.complete(true);
    Awaitility.await().until(() -> filter.closeCount.get() == 1);
  }

  @Test
  @Tag("acceptance")
  void shouldTimeOutWhileFileSystemHangs(@TempDir Path dir) throws Exception {
    var pipe = dir.resolve("pipe.pem");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    var file = new FileReference(pipe, "digest");
    var tls =
        new TlsConfig(
            Optional.of(new PrivateKeyConfig.PemFiles(file, file, Optional.empty())),
            new TrustConfig.Platform(),
            AllowDenyList.DEFAULT,
            AllowDenyList.DEFAULT);
    var gateway = config.gateways().getFirst().withTls(Optional.of(tls));

    assertRefused(config.withGateways(List.of(gateway)), "timed out", "TLS");

    assertThat(reload(withNodes(port + 1, 1, 3)).outcome()).isEqualTo(Outcome.APPLIED);
  }

  private VirtualClusterConfig withNodes(int startPort, int firstId, int lastId) {
    var routing =
        new NodeRouting.ByPort(startPort, List.of(new NodeIdRange("all", firstId, lastId)));
    return config.withGateways(List.of(config.gateways().getFirst().withNodeRouting(routing)));
  }

  private void assertRefused(VirtualClusterConfig next, String... message) {
    var report = reload(next);
    assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
    assertThat(report.clusters().getFirst().message()).contains(message);
  }

  private ReloadReport reload(VirtualClusterConfig next) {
    return ProxyOperations.awaitResult(proxy.proxy().reload(List.of(next)));
  }
}
