// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.proxy.lifecycle.ProxyState;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes which data the clients at an address reach. No Kafka cluster is needed. */
class LossWarningsTest {

  private final int port = LoopbackPorts.consecutive(5);
  private final String yaml =
      """
      filterDefinitions: [ { name: tenant, type: TopicPrefix, config: { prefix: one. } } ]
      virtualClusters:
        - name: orders
          filters: [ tenant ]
          targetCluster: { bootstrapServers: "127.0.0.1:%d" }
          gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodePortCount: 1 } } ]
      """
          .formatted(port + 2, port);
  private final Proxy proxy = ProxyOperations.start(load(yaml), new SimpleMeterRegistry());

  @BeforeEach
  void awaitServing() {
    await().atMost(Duration.ofMinutes(1)).until(() -> proxy.state() == ProxyState.SERVING);
  }

  @AfterEach
  void stop() {
    proxy.stop("test finished").toCompletableFuture().join();
  }

  @ParameterizedTest
  @CsvSource({"orders, false", "orders, true", "renamed, false"})
  void shouldWarnThatClientsReachOtherData(String name, boolean drained) {
    if (drained) {
      drain();
    }
    var next = load(yaml.replace("[ tenant ]", "[]").replace("orders", name)).virtualClusters();

    var plan = proxy.planReload(next).toCompletableFuture().join();
    var report = proxy.reload(next).toCompletableFuture().join();

    assertThat(List.of(plan, report))
        .allSatisfy(
            it ->
                assertThat(it.warnings().toString())
                    .contains("orders reach other data", "no prefix instead of the prefix 'one.'"));
  }

  @Test
  void shouldWarnAboutBypassOfDrainedVirtualCluster() {
    drain();
    var next =
        yaml.replace("[ tenant ]", "[]")
            .replace(
                "name: local,",
                "name: local, bypass: { bootstrapServers: '127.0.0.1:%d' },".formatted(port + 2));

    var plan = proxy.planReload(load(next).virtualClusters()).toCompletableFuture().join();

    assertThat(plan.warnings().toString())
        .contains("reach other data", "would skip filter 'tenant'");
  }

  @Test
  void shouldWarnIfPreviousPortOfOneTenantGoesToAnother() {
    var moved = yaml.replace(":" + port + "\"", ":" + (port + 3) + "\"");
    proxy.reload(load(moved).virtualClusters()).toCompletableFuture().join();
    var other =
        load(yaml.replace("one.", "two.").replace("orders", "billing"))
            .virtualClusters()
            .getFirst();

    var plan =
        proxy
            .planReload(List.of(load(moved).virtualClusters().getFirst(), other))
            .toCompletableFuture()
            .join();

    assertThat(plan.warnings().toString())
        .contains("orders reach other data", "'two.' instead of the prefix 'one.'");
  }

  private void drain() {
    proxy.runToCompletion("orders", proxy::drain).orElseThrow().toCompletableFuture().join();
  }

  private static ProxyConfig load(String text) {
    var result =
        new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty())
            .load(text, Path.of(""));
    assertThat(result).isInstanceOf(Accepted.class);
    return ((Accepted) result).config().proxy();
  }
}
