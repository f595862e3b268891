// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Applies seeded sequences of configurations to a real proxy, and compares each result with a model
 * that knows only the rules in {@code docs/proxy/reload.md}. The lifecycle simulation covers the
 * races within one virtual cluster.
 */
@Tag("integration")
class RandomReloadTest {

  private static final List<String> NAMES = List.of("a", "b", "c", "d");
  private static final int RELOADS = 30;
  private static final int SLOTS = 6;
  private static final int SLOT_PORTS = ProxyFixture.NODES + 1;

  /** The filter chains: none, one that requires a drain, and one that cannot be prepared. */
  private enum Filters {
    NONE,
    RENAMING,
    BROKEN
  }

  /** A virtual cluster's configuration, in which the slot is a block of ports. */
  private record Spec(int slot, int maxConnections, Filters filters) {}

  private final int firstPort = FreePorts.allocateRange(SLOTS * SLOT_PORTS);
  private final StubBroker broker = StubBroker.echo();
  private final AtomicInteger createdFilters = new AtomicInteger();
  private final ScriptedFilter renaming =
      new ScriptedFilter(ApiSelector.NONE)
          .rewritingNames()
          .onInitialize(
              () -> {
                createdFilters.incrementAndGet();
                return null;
              });
  private final ScriptedFilter broken =
      new ScriptedFilter(ApiSelector.NONE).failOnInitialize("broken");
  private final Set<String> stopped = ConcurrentHashMap.newKeySet();
  private final Map<String, Spec> running = new TreeMap<>();

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void shouldApplyExactlyThePossibleChanges(int seed) throws Exception {
    var random = new Random(seed);
    LifecycleListener listener =
        (_, after, _) -> {
          if (after.state().kind() == Kind.STOPPED) {
            stopped.add(after.name());
          }
        };
    try (broker;
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(), listener)) {
      for (int i = 0; i < RELOADS; i++) {
        reloadAndCheck(proxy.proxy(), nextConfig(random));
      }
    }
    await().untilAsserted(() -> assertThat(renaming.closeCount).hasValue(createdFilters.get()));
    IntStream.range(0, SLOTS * SLOT_PORTS).forEach(i -> ProxyFixture.awaitPortFree(firstPort + i));
  }

  private Map<String, Spec> nextConfig(Random random) {
    var next = new TreeMap<>(running);
    var changing = NAMES.stream().filter(_ -> random.nextInt(3) > 0).toList();
    next.keySet().removeAll(changing);
    for (var name : changing) {
      var free =
          IntStream.range(0, SLOTS).filter(slot -> ownerOf(slot, next).isEmpty()).boxed().toList();
      var current = running.get(name);
      boolean stays = current != null && free.contains(current.slot()) && random.nextBoolean();
      int slot = current != null && stays ? current.slot() : free.get(random.nextInt(free.size()));
      var filters = Filters.values()[random.nextInt(5) / 2];
      if (random.nextInt(6) > 0) {
        next.put(name, new Spec(slot, 100 + random.nextInt(2), filters));
      }
    }
    return next;
  }

  private void reloadAndCheck(Proxy proxy, Map<String, Spec> desired) throws IOException {
    var expected = predict(desired);
    var before = proxy.lifecycles();
    var bystanders = new ArrayList<TestSocket>();
    for (var entry : running.entrySet()) {
      if (entry.getValue().equals(expected.get(entry.getKey()))) {
        bystanders.add(TestSocket.connect(address(entry.getValue())));
      }
    }
    stopped.clear();

    var report = ProxyOperations.awaitResult(proxy.reload(configs(desired)));

    var description = running + " -> " + desired + ": " + report;
    assertThat(proxy.virtualClusters())
        .as(description)
        .allMatch(status -> status.lifecycle().state().kind() == Kind.SERVING)
        .extracting(VirtualClusterStatus::config)
        .containsExactlyInAnyOrderElementsOf(configs(expected));
    for (var cluster : report.clusters()) {
      var name = cluster.change().name();
      assertThat(cluster.outcome() == Outcome.FAILED)
          .as(description)
          .isEqualTo(!Objects.equals(desired.get(name), expected.get(name)));
    }
    assertThat(stopped).as(description).noneMatch(expected::containsKey);
    assertThat(proxy.lifecycles())
        .as("unchanged in " + description)
        .containsAll(
            before.stream()
                .filter(it -> Objects.equals(running.get(it.name()), desired.get(it.name())))
                .toList());
    for (var client : bystanders) {
      try (client) {
        client.write(KafkaFrames.heartbeat(1));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      }
    }
    for (var spec : expected.values()) {
      ProxyFixture.assertEchoedAt(address(spec));
    }
    running.clear();
    running.putAll(expected);
  }

  /** Returns the configuration that must be running after a reload. */
  private Map<String, Spec> predict(Map<String, Spec> desired) {
    var expected = new TreeMap<String, Spec>();
    for (var name : desired.keySet()) {
      // Follows the virtual clusters that must each make room for the one before.
      var chain = new ArrayList<Spec>();
      for (var link = Optional.of(name); link.filter(desired::containsKey).isPresent(); ) {
        var spec = Objects.requireNonNull(desired.get(link.orElseThrow()));
        if (chain.contains(spec)) {
          return new TreeMap<>(running); // A swap.
        }
        chain.add(spec);
        link = ownerOf(spec.slot(), running).filter(Predicate.not(link.orElseThrow()::equals));
      }
      boolean fails = chain.stream().anyMatch(spec -> spec.filters() == Filters.BROKEN);
      var result = fails ? running.get(name) : chain.getFirst();
      if (result != null) {
        expected.put(name, result);
      }
    }
    return expected;
  }

  private static Optional<String> ownerOf(int slot, Map<String, Spec> specs) {
    return specs.entrySet().stream()
        .filter(it -> it.getValue().slot() == slot)
        .map(Map.Entry::getKey)
        .findAny();
  }

  private Endpoint address(Spec spec) {
    return new Endpoint("127.0.0.1", firstPort + spec.slot() * SLOT_PORTS);
  }

  private List<VirtualClusterConfig> configs(Map<String, Spec> specs) {
    return specs.entrySet().stream().map(it -> config(it.getKey(), it.getValue())).toList();
  }

  private VirtualClusterConfig config(String name, Spec spec) {
    var config =
        ConfigOverrides.withLimits(
            ProxyFixture.clusterConfig(name, broker.endpoint(), address(spec).port()),
            new LimitsConfig(1_000_000, spec.maxConnections(), 10));
    return switch (spec.filters()) {
      case NONE -> config;
      case RENAMING -> ScriptedFilter.addTo(config, renaming);
      case BROKEN -> ScriptedFilter.addTo(config, renaming, broken);
    };
  }
}
