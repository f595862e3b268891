// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.builtin.prefix.TopicPrefixFilterFactory;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link TenantFuzzer} on a broker where both tenants log in as the same super user. */
@Tag("integration")
class TenantFuzzIT {
  private static final List<ApiKeys> ALL_APIS =
      Stream.of(ApiKeys.values()).filter(ApiKeys::hasValidVersion).toList();

  /** The controls share the sample's broker to save time, and run last because they do damage. */
  @Test
  void shouldIsolateTenantsUnlessTopicIdOrSessionCheckIsDisabled() throws Exception {
    long seed = Long.getLong("seed", 1);
    try (var cluster = new TenantCluster(KafkaVersion.V4_4)) {
      cluster.fuzz(seed, 1, 2);
      assertFinds(cluster, "any-session", seed + 3, ApiKeys.FETCH, "tenant b's");
      assertFinds(
          cluster,
          "unchecked",
          seed + 1,
          ApiKeys.FETCH,
          "A response contains tenant b's data: Fetch");
      assertFinds(
          cluster, "unchecked", seed + 2, ApiKeys.PRODUCE, "Produce changed tenant b's state");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  @Execution(ExecutionMode.CONCURRENT)
  @Tag("acceptance")
  void shouldIsolateTenantsInLongRun(KafkaVersion version) throws Exception {
    long seed = Long.getLong("seed", ThreadLocalRandom.current().nextLong(Long.MAX_VALUE));
    try (var cluster = new TenantCluster(version)) {
      cluster.fuzz(seed, Integer.getInteger("fuzz.rounds", 1), 10);
    }
  }

  private static void assertFinds(
      TenantCluster cluster, String virtualCluster, long seed, ApiKeys api, String violation) {
    try (var fuzzer = cluster.fuzzer(virtualCluster, seed)) {
      assertThatThrownBy(() -> fuzzer.run(List.of(api), 10, 10)).hasMessageContaining(violation);
    }
  }

  /** One broker with everything enabled that a tenant could abuse, the proxy and the victim. */
  private static final class TenantCluster implements AutoCloseable {
    private final boolean kafka4;
    private final List<Runnable> closers = new ArrayList<>();
    private final LocalCluster kafka;
    private final EmbeddedProxy proxy;
    private final VictimTenant victim;

    TenantCluster(KafkaVersion version) throws InterruptedException {
      kafka4 = version != KafkaVersion.V3_9;
      kafka = LocalCluster.start(brokerConfig(version));
      closers.add(kafka::close);
      try {
        var prefixA = prefixFilter(AttackingTenant.PREFIX);
        var forger = new OwnershipForger().toConfig("forger");
        proxy =
            EmbeddedProxy.start(
                List.of(
                    virtualCluster("a", prefixA),
                    virtualCluster("unchecked", prefixA, forger),
                    virtualCluster(
                        "any-session",
                        new SessionSmuggler(true).toConfig("hide"),
                        prefixA,
                        new SessionSmuggler(false).toConfig("restore")),
                    virtualCluster("b", prefixFilter(VictimTenant.PREFIX))),
                VirtualClusterFailurePolicy.DEFAULT);
        closers.add(proxy::close);
        proxy.awaitServing();
        victim =
            new VictimTenant(kafka.bootstrapServers("CLIENT"), proxy.bootstrapServers("b"), kafka4);
        closers.add(victim::close);
      } catch (RuntimeException | Error e) {
        close();
        throw e;
      }
    }

    void fuzz(long seed, int rounds, int mutations) {
      try (var fuzzer = fuzzer("a", seed)) {
        fuzzer.run(ALL_APIS, rounds, mutations);
        fuzzer.checkCoverage();
      }
      victim.commitTransaction();
    }

    TenantFuzzer fuzzer(String virtualCluster, long seed) {
      var brokerPorts =
          Stream.of(
                  kafka.bootstrapServers(),
                  kafka.bootstrapServers("CLIENT"),
                  kafka.controllerBootstrapServers())
              .flatMap(addresses -> EmbeddedProxy.parseEndpoints(addresses).stream())
              .map(Endpoint::port)
              .collect(Collectors.toSet());
      return new TenantFuzzer(
          seed, proxy.bootstrapServers(virtualCluster), victim, brokerPorts, kafka4);
    }

    private VirtualClusterConfig virtualCluster(String name, FilterConfig... filters) {
      return ConfigOverrides.withFilters(
          EmbeddedProxy.virtualClusterConfig(name, kafka.bootstrapServers("CLIENT")),
          List.of(filters));
    }

    private static FilterConfig prefixFilter(String prefix) {
      var factory = new TopicPrefixFilterFactory();
      var settings = Settings.of(factory.settings(), Map.of("prefix", prefix));
      return new FilterConfig(prefix, factory, settings, JavaClients.TIMEOUT);
    }

    private static LocalClusterConfig brokerConfig(KafkaVersion version) {
      var node =
          new LocalNodeConfig(
              1, Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER), version.classpath());
      var config =
          LocalClusterConfig.of(List.of(node))
              .withMetadataVersion(version.release())
              .withListener("CLIENT", "SASL_PLAINTEXT")
              .withProperty("sasl.enabled.mechanisms", "PLAIN")
              .withProperty(
                  "listener.name.client.plain.sasl.jaas.config",
                  "org.apache.kafka.common.security.plain.PlainLoginModule required user_%s=\"%s\";"
                      .formatted(FuzzConnection.USER, FuzzConnection.PASSWORD))
              .withProperty(
                  "authorizer.class.name",
                  "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
              .withProperty("super.users", "User:ANONYMOUS;User:" + FuzzConnection.USER)
              .withProperty("broker.session.timeout.ms", "120000")
              .withProperty("delegation.token.secret.key", "test-key")
              .withProperty(
                  "group.streams.topology.description.plugin.class",
                  "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin")
              // Both tenants' groups and transactions share the coordinators' partitions.
              .withProperty("offsets.topic.num.partitions", "1")
              .withProperty("transaction.state.log.num.partitions", "1")
              .withProperty("share.coordinator.state.topic.num.partitions", "1")
              .withProperty("max.incremental.fetch.session.cache.slots", "100000")
              .withProperty("group.min.session.timeout.ms", "1")
              .withProperty("group.streams.initial.rebalance.delay.ms", "0")
              .withProperty("connection.failed.authentication.delay.ms", "0");
      for (var component : List.of("group.coordinator", "share.coordinator", "controller.quorum")) {
        config = config.withProperty(component + ".append.linger.ms", "0");
      }
      for (var type : List.of("consumer", "share", "streams")) {
        config =
            config
                .withProperty("group." + type + ".assignment.interval.ms", "0")
                .withProperty("group." + type + ".session.timeout.ms", "3600000")
                .withProperty("group." + type + ".max.session.timeout.ms", "3600000");
      }
      return config;
    }

    /** Stops the broker first, or the proxy would wait for the requests that got no response. */
    @Override
    public void close() {
      closers.forEach(Runnable::run);
    }
  }

  /**
   * Disables the topic ID check from outside. The lookups of {@code TopicPrefix} pass through this
   * later filter, which reports every topic as tenant a's.
   */
  private static final class OwnershipForger extends Sabotage {

    @Override
    public ApiSelector selector() {
      return ApiSelector.NONE.withResponses(ApiKeys.METADATA);
    }

    @Override
    public CompletionStage<ResponseFilterResult> onResponse(
        FilterContext context, ApiMessage response) {
      if (context.header().correlationId() < 0) { // A filter's own request
        ((MetadataResponseData) response)
            .topics()
            .forEach(topic -> topic.setName(AttackingTenant.PREFIX + topic.name()));
      }
      return ResponseFilterResult.forward(response);
    }
  }

  /**
   * Disables the fetch session check from outside. One instance hides the session from {@code
   * TopicPrefix}, and a later one puts it back.
   */
  private static final class SessionSmuggler extends Sabotage {
    private final boolean hides;

    SessionSmuggler(boolean hides) {
      this.hides = hides;
    }

    @Override
    public ApiSelector selector() {
      return ApiSelector.NONE.withRequests(ApiKeys.FETCH);
    }

    @Override
    public CompletionStage<RequestFilterResult> onRequest(
        FilterContext context, ApiMessage request) {
      var fetch = (FetchRequestData) request;
      var hidden = context.connectionState(FetchRequestData.class, FetchRequestData::new);
      if (hides) {
        hidden.setSessionId(fetch.sessionId()).setSessionEpoch(fetch.sessionEpoch());
        return RequestFilterResult.forward(fetch.setSessionId(0).setSessionEpoch(-1));
      }
      return RequestFilterResult.forward(
          fetch.setSessionId(hidden.sessionId()).setSessionEpoch(hidden.sessionEpoch()));
    }
  }

  private abstract static class Sabotage implements FilterFactory, Filter {
    FilterConfig toConfig(String name) {
      return new FilterConfig(name, this, Settings.of(List.of(), Map.of()), JavaClients.TIMEOUT);
    }

    @Override
    public String type() {
      return getClass().getSimpleName();
    }

    @Override
    public List<Setting<?>> settings() {
      return List.of();
    }

    @Override
    public Filter create(Settings settings, FilterFactoryContext context) {
      return this;
    }
  }
}
