// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.FailureWebhookConfig.Argument;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.proxy.lifecycle.Readiness.Policy;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Retry;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.ShutdownConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProxyConfigLoaderTest {

  private static final String MINIMAL_CONFIG =
      """
      virtualClusters:
        - name: orders
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways:
            - name: local
              portIdentifiesNode: { bootstrapAddress: "localhost:9192" }
      """;

  @TempDir private Path directory;

  @Test
  void shouldEnableMetricsUnlessEndpointsOmitThem() {
    assertThat(loadValid(MINIMAL_CONFIG).management().prometheus()).isTrue();
    assertThat(
            loadValid("management: { endpoints: {} }\n" + MINIMAL_CONFIG).management().prometheus())
        .isFalse();
  }

  @Test
  void shouldApplyDocumentedDefaults() {
    var config = loadValid(MINIMAL_CONFIG);

    assertThat(config.management()).isEqualTo(ManagementConfig.DEFAULT);
    assertThat(config.proxy().network()).isEqualTo(NetworkConfig.DEFAULT);
    assertThat(config.proxy().onFailure()).isEqualTo(VirtualClusterFailurePolicy.DEFAULT);
    assertThat(config.escalation()).isEmpty();
    assertThat(config.proxy().shutdown()).isEqualTo(ShutdownConfig.DEFAULT);
    assertThat(config.reload()).isEqualTo(ReloadConfig.DEFAULT);
    assertThat(config.proxy().virtualClusters())
        .containsExactly(
            new VirtualClusterConfig(
                "orders",
                DrainConfig.DEFAULT,
                List.of(new Endpoint("kafka-0", 9092)),
                List.of(
                    new GatewayConfig(
                        "local",
                        Optional.empty(),
                        new Endpoint("localhost", 9192),
                        new GatewayConfig.NodeRouting.ByPort(
                            9193, List.of(), 64, 9193, Optional.empty()),
                        "localhost")),
                LimitsConfig.DEFAULT,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                RedactedSource.NONE));
  }

  @Test
  void shouldParseAllKeys() throws IOException {
    Files.writeString(directory.resolve("token"), "secret\n");
    var config =
        loadValid(
            """
            management:
              bindAddress: 127.0.0.2
              port: 9200
              tokenFile: token
              readiness: any
              endpoints: { prometheus: {} }
            proxy:
              onVirtualClusterFailure:
                serve: remaining
                retry: { maxRetries: -1, backoff: 500ms, maxBackoff: 1m30s }
                escalate:
                  url: http://localhost:9000/hook
                  messageFormat: "%s: %s, 100%% down"
                  args: [VIRTUAL_CLUSTER, EXCEPTION_MESSAGE]
            network:
              proxy:
                workerThreadCount: 4
                shutdownTimeout: 20s
                authenticatedIdleTimeout: 1h
                unauthenticatedIdleTimeout: 5s
                partialFrameTimeout: 1m30s
                connectTimeout: 3s
                tlsHandshakeTimeout: 4s
            clusterDefinitions:
              - { name: east, bootstrapServers: " kafka-0:9092 , [::1]:9093 " }
            virtualClusters:
              - name: orders
                drainTimeout: 0s
                target: { cluster: east }
                limits: { maxFrameSize: 64KiB, maxConnections: 7, maxInFlightRequests: 3, maxConnectionsPerAddress: 2, maxMemory: 4GiB }
                gateways:
                  - name: local
                    portIdentifiesNode:
                      bootstrapAddress: kafka.example:9192
                      bindAddress: 127.0.0.1
                      nodeStartPort: 9300
                      nodeIdRanges: [ { name: a, start: 0, end: 1 }, { name: b, start: 5, end: 5 } ]
                      advertisedBrokerAddressPattern: broker-$(nodeId).kafka.example
            """);

    assertThat(config.management())
        .isEqualTo(
            new ManagementConfig(
                "127.0.0.2",
                9200,
                Optional.empty(),
                Optional.of(directory.resolve("token")),
                Policy.ANY,
                true));
    assertThat(config.proxy().onFailure())
        .isEqualTo(
            new VirtualClusterFailurePolicy(
                Serve.REMAINING,
                Optional.of(
                    new Retry(Retry.UNLIMITED, Duration.ofMillis(500), Duration.ofSeconds(90)))));
    assertThat(config.escalation())
        .contains(
            new FailureWebhookConfig(
                URI.create("http://localhost:9000/hook"),
                "%s: %s, 100%% down",
                List.of(Argument.VIRTUAL_CLUSTER, Argument.EXCEPTION_MESSAGE)));
    assertThat(config.proxy().network())
        .isEqualTo(
            new NetworkConfig(
                4,
                Duration.ofSeconds(20),
                Duration.ofHours(1),
                Duration.ofSeconds(5),
                Duration.ofSeconds(90),
                Duration.ofSeconds(3),
                Duration.ofSeconds(4),
                NetworkConfig.DEFAULT_LOG_RATE_LIMIT_INTERVAL,
                NetworkConfig.DEFAULT.maxLoginPorts()));
    assertThat(config.proxy().virtualClusters())
        .containsExactly(
            new VirtualClusterConfig(
                "orders",
                DrainConfig.ofTimeout(Duration.ZERO),
                List.of(new Endpoint("kafka-0", 9092), new Endpoint("::1", 9093)),
                List.of(
                    new GatewayConfig(
                        "local",
                        Optional.of("127.0.0.1"),
                        new Endpoint("kafka.example", 9192),
                        new NodeRouting.ByPort(
                            9300, List.of(new NodeIdRange("a", 0, 1), new NodeIdRange("b", 5, 5))),
                        "broker-$(nodeId).kafka.example")),
                new LimitsConfig(65_536, 7, 3, 2, OptionalLong.of(4L << 30)),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                RedactedSource.NONE));
  }

  @Test
  void shouldReportAllErrorsWithPositions() {
    assertThat(
            issues(
                """
                management: { prot: 9190 }
                virtualClusters:
                  - name: _orders
                    drainTimeout: ten
                    targetCluster: { bootstrapServers: "kafka-0:9092, nowhere, kafka-1:0" }
                    gateways:
                      - name: local
                        portIdentifiesNode: { bootstrapAddress: "localhost:9192", nodeStartPort: "9193" }
                """))
        .containsExactly(
            "f:1:15: management.prot: unknown key 'prot'; did you mean 'port'?",
            "f:3:11: virtualClusters[0].name: must be a DNS label (1 to 63 letters, digits and inner hyphens), but is '_orders'",
            "f:4:19: virtualClusters[0].drainTimeout: must be a duration such as 10s, 1m30s, 500ms or 0s, but is 'ten'",
            "f:5:40: virtualClusters[0].targetCluster.bootstrapServers: invalid address 'nowhere'; use a comma-separated list of HOST:PORT with ports from 1 to 65535",
            "f:5:40: virtualClusters[0].targetCluster.bootstrapServers: invalid address 'kafka-1:0'; use a comma-separated list of HOST:PORT with ports from 1 to 65535",
            "f:8:82: virtualClusters[0].gateways[0].portIdentifiesNode.nodeStartPort: must be a port from 1 to 65535, but is the string '9193'");
  }

  @Test
  void shouldReportMissingKeys() {
    assertThat(issues("virtualClusters: [ { name: orders, targetCluster: {} } ]"))
        .containsExactlyInAnyOrder(
            "f:1:20: virtualClusters[0]: missing required key 'gateways'",
            "f:1:51: virtualClusters[0].targetCluster: missing required key 'bootstrapServers'");
  }

  @Test
  void shouldRejectEmptyFile() {
    assertThat(issues(""))
        .containsExactly("f:1:1: must be a Sluice proxy configuration, but is empty");
  }

  @Test
  void shouldReportBothLinesOfDuplicateKey() {
    assertThat(issues("management: { port: 1 }\n" + MINIMAL_CONFIG + "management: { port: 2 }\n"))
        .containsExactly("f:8:1: management: duplicate key; first defined on line 1");
  }

  @Test
  void shouldReportPositionOfSyntaxError() {
    assertThat(issues("virtualClusters:\n  - name: [orders\n"))
        .singleElement()
        .asString()
        .startsWith("f:3:1: invalid YAML: ");
  }

  @Test
  void shouldRejectRecursiveAlias() {
    assertThat(issues("virtualClusters: &a [ *a ]"))
        .singleElement()
        .asString()
        .contains("check for a recursive alias");
  }

  @Test
  void shouldRequireExactlyOneOfTargetAndTargetCluster() {
    assertThat(
            issues(
                MINIMAL_CONFIG.replace(
                    "targetCluster:", "target: { cluster: east }\n    targetCluster:")))
        .first()
        .asString()
        .contains("set exactly one of target")
        .endsWith("target and targetCluster are set");
    assertThat(issues(MINIMAL_CONFIG.replaceFirst("    targetCluster:.*\n", "")))
        .singleElement()
        .asString()
        .endsWith("none is set");
  }

  @Test
  void shouldSuggestClosestClusterDefinition() {
    assertThat(
            issues(
                "clusterDefinitions: [ { name: east, bootstrapServers: 'k:9092' } ]\n"
                    + MINIMAL_CONFIG.replaceFirst(
                        "targetCluster:.*\n", "target: { cluster: eats }\n")))
        .contains(
            "f:4:24: virtualClusters[0].target.cluster: cluster 'eats' is not defined in clusterDefinitions; did you mean 'east'?");
  }

  @Test
  void shouldRejectDuplicateNamesIgnoringCase() {
    assertThat(issues(MINIMAL_CONFIG + cluster("Orders", 9292)))
        .containsExactly(
            "f:7:11: virtualClusters[1].name: duplicate virtual cluster name 'Orders'; it differs from 'orders' only in case");
  }

  @Test
  void shouldRejectDuplicateAddressMappingIgnoringCase() {
    var config =
        withMappings(
            "{ advertised: 'b:9092', connectTo: 'lb:1' }, { advertised: 'c:9092', connectTo: 'lb:1' }, { advertised: 'B:9092', connectTo: 'lb:2' }");

    assertThat(issues(config))
        .singleElement()
        .asString()
        .contains("addressMappings[2].advertised: duplicate address B:9092; first mapped on line");
  }

  @Test
  void shouldRejectAddressMappingToOwnGateway() {
    assertThat(issues(withMappings("{ advertised: 'b:9092', connectTo: 'localhost:9192' }")))
        .singleElement()
        .asString()
        .contains("addressMappings points to this proxy");
  }

  private static String withMappings(String pairs) {
    return """
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "kafka:9092", addressMappings: [%s] }
            gateways: [{ name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } }]
        """
        .formatted(pairs);
  }

  @Test
  void shouldNameBothOwnersOfConflictingPort() {
    assertThat(issues(MINIMAL_CONFIG + cluster("payments", 9195)))
        .containsExactly(
            "f:11:49: virtualClusters[1].gateways[0].portIdentifiesNode.bootstrapAddress: port 9195 is used by both virtual cluster payments, gateway local (bootstrap) and virtual cluster orders, gateway local (broker port) on line 6");
  }

  @Test
  void shouldDetectConflictWithManagementPort() {
    assertThat(issues("management: { port: 9193 }\n" + MINIMAL_CONFIG))
        .singleElement()
        .asString()
        .contains("the management API");
  }

  @Test
  void shouldAllowSamePortOnDifferentAddresses() {
    var orders = MINIMAL_CONFIG.replace("{ bootstrapA", "{ bindAddress: 127.0.0.1, bootstrapA");
    var payments =
        cluster("payments", 9192).replace("{ bootstrapA", "{ bindAddress: 127.0.0.2, bootstrapA");

    assertThat(issues(orders + payments)).isEmpty();
  }

  @Test
  void shouldRejectOverlappingAndOversizedNodeIdRanges() {
    assertThat(
            issues(
                MINIMAL_CONFIG.replace(
                    "9192\" }",
                    "9192\", nodeIdRanges: [ { name: a, start: 0, end: 4 }, { name: b, start: 4,"
                        + " end: 70000 } ] }")))
        .anySatisfy(issue -> assertThat(issue).contains("b (4 to 70000) overlaps a (0 to 4)"))
        .anySatisfy(
            issue ->
                assertThat(issue).contains("need ports 9193 to", "highest valid port is 65535"));
  }

  @Test
  void shouldWarnWhenDrainTimeoutExceedsShutdownTimeout() {
    var result = load(MINIMAL_CONFIG.replace("gateways:", "drainTimeout: 1m\n    gateways:"));

    assertThat(result).isInstanceOf(Accepted.class);
    assertThat(result.issues())
        .singleElement()
        .extracting(issue -> issue.format("f"))
        .asString()
        .startsWith("f:4:19: warning: virtualClusters[0].drainTimeout: ")
        .contains("15s", "1m");
  }

  @Test
  void shouldWarnWhenDefaultDrainTimeoutExceedsShutdownTimeout() {
    var result = load("network: { proxy: { shutdownTimeout: 5s } }\n" + MINIMAL_CONFIG);

    assertThat(result.issues().toString())
        .contains("10s exceeds network.proxy.shutdownTimeout (5s)");
  }

  @Test
  void shouldReportCrossFieldErrorsAlongWithSchemaErrors() {
    var retry = "proxy: { onVirtualClusterFailure: { retry: { backoff: 2s, maxBackoff: 1s } } }\n";
    var text = "management: { port: high }\n" + retry + MINIMAL_CONFIG + cluster("_payments", 9195);

    assertThat(load(text).issues())
        .extracting(ConfigIssue::path)
        .containsExactly(
            "management.port",
            "proxy.onVirtualClusterFailure.retry.maxBackoff",
            "virtualClusters[1].name",
            "virtualClusters[1].gateways[0].portIdentifiesNode.bootstrapAddress");
  }

  @Test
  void shouldWatchFilesUnlessDisabled() {
    assertThat(loadValid(MINIMAL_CONFIG).reload().watch()).isTrue();
    assertThat(loadValid("reload: { watch: false }\n" + MINIMAL_CONFIG).reload().watch()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1023KiB", "1048575", "1025GiB"})
  void shouldRejectMaxMemoryOutsideRange(String size) {
    assertThat(issues(MINIMAL_CONFIG + "    limits: { maxMemory: " + size + " }\n"))
        .singleElement()
        .asString()
        .contains("maxMemory: must be a size from 1MiB to 1024GiB", size);
  }

  @Test
  void shouldAddShutdownDelayToShutdownDuration() {
    var delayed = loadValid("shutdown: { delay: 10s }\n" + MINIMAL_CONFIG).proxy();
    assertThat(delayed.shutdown().delay()).hasSeconds(10);
    assertThat(delayed.maxShutdownDuration()).hasSeconds(25);
    assertThat(loadValid(MINIMAL_CONFIG).proxy().shutdown().delay()).isZero();
  }

  @Test
  void shouldAcceptShutdownDelayOfZero() {
    var config = loadValid("shutdown: { delay: 0s }\n" + MINIMAL_CONFIG).proxy();
    assertThat(config.shutdown().delay()).isZero();
  }

  @Test
  void shouldClosePortsFirstOnlyWhenConfigured() {
    var yaml = "shutdown: { closePortsFirst: true }\n" + MINIMAL_CONFIG;

    assertThat(loadValid(MINIMAL_CONFIG).proxy().shutdown().closePortsFirst()).isFalse();
    assertThat(loadValid(yaml).proxy().shutdown().closePortsFirst()).isTrue();
  }

  @Test
  void shouldExpandEnvironmentVariablesWithoutRevealingValues() {
    var text = MINIMAL_CONFIG.replace("localhost:9192", "localhost:${env:PORT}");
    var environment = Map.of("PORT", "9500");

    assertThat(load(text, environment).issues()).isEmpty();
    assertThat(load(text, Map.of("PORT", "s3cret")).issues())
        .extracting(ConfigIssue::message)
        .containsExactly(
            "must be HOST:PORT with a port from 1 to 65535, but is 'localhost:${env:PORT}'");
    assertThat(load(text, Map.of()).issues())
        .extracting(ConfigIssue::message)
        .first()
        .asString()
        .startsWith("environment variable PORT is not set");
    assertThat(load(text.replace("PORT}", "PORT:-9600}"), Map.of()).issues()).isEmpty();
  }

  @Test
  void shouldParseUnquotedVariableAsNumber() {
    var text = "management:\n  port: ${env:PORT}\n" + MINIMAL_CONFIG;

    assertThat(((Accepted) load(text, Map.of("PORT", "9500"))).config().management().port())
        .isEqualTo(9500);
  }

  @Test
  void shouldParseQuotedVariableAsNumberWhenExpected() {
    var text = "management: { port: \"${env:PORT}\", readiness: any }\n" + MINIMAL_CONFIG;

    assertThat(((Accepted) load(text, Map.of("PORT", "9500"))).config().management().port())
        .isEqualTo(9500);
    assertThat(load(text, Map.of("PORT", "many")).issues())
        .extracting(ConfigIssue::message)
        .singleElement()
        .asString()
        .contains("but is the string '${env:PORT}'");
  }

  @Test
  void shouldRejectUnknownKey() {
    assertThat(issues(MINIMAL_CONFIG + "clusterDefinition: []\n"))
        .containsExactly(
            "f:7:1: clusterDefinition: unknown key 'clusterDefinition'; did you mean"
                + " 'clusterDefinitions'?");
  }

  @Test
  void shouldRequireOnePlaceholderPerMessageArgument() {
    assertThat(
            issues(
                "proxy: { onVirtualClusterFailure: { escalate: { url: 'http://h/', messageFormat:"
                    + " '%s' } } }\n"
                    + MINIMAL_CONFIG))
        .singleElement()
        .asString()
        .endsWith("the number of %s placeholders (1) must match the number of args (2)");
  }

  @Test
  void shouldReportMissingFileAsIssue() {
    var result = loader(Map.of()).load(directory.resolve("none.yaml"));

    assertThat(result.issues())
        .extracting(ConfigIssue::message)
        .containsExactly("file does not exist");
  }

  @Test
  void shouldRejectMissingTokenFile() {
    assertThat(issues("management: { tokenFile: nowhere }\n" + MINIMAL_CONFIG))
        .singleElement()
        .asString()
        .contains("management.tokenFile: cannot read file");
  }

  @ParameterizedTest
  @ValueSource(strings = {"2147483648", "3GiB", "8589934592GiB", "9999999999GiB"})
  void shouldRejectMaxFrameSizeAboveLimit(String size) {
    assertThat(issues(MINIMAL_CONFIG + "    limits: { maxFrameSize: " + size + " }\n"))
        .singleElement()
        .asString()
        .contains("maxFrameSize: must be a size below 2GiB", size);
  }

  private static String cluster(String name, int port) {
    return MINIMAL_CONFIG
        .replace("virtualClusters:\n", "")
        .replace("orders", name)
        .replace("9192", Integer.toString(port));
  }

  private ProxyServerConfig loadValid(String text) {
    var result = load(text);
    assertThat(result.issues()).isEmpty();
    return ((Accepted) result).config();
  }

  private List<String> issues(String text) {
    return load(text).issues().stream().map(issue -> issue.format("f")).toList();
  }

  private Result load(String text) {
    return load(text, Map.of());
  }

  private Result load(String text, Map<String, String> environment) {
    return loader(environment).load(text, directory);
  }

  private static ProxyConfigLoader loader(Map<String, String> environment) {
    return new ProxyConfigLoader(
        ConfigSchema.loadProxy(), name -> Optional.ofNullable(environment.get(name)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "password:hunter2",
        "password=hunter2",
        "password hunter2",
        "password: *hunter2",
        "password: !hunter2 ",
        "password: !!hunter2 ",
        "password: !hunter2!x "
      })
  void shouldNotEchoSecretFromMistypedYaml(String entry) {
    var yaml = "management: { tls: { key: { storeFile: f, storePassword: { " + entry + " } } } }\n";
    assertThat(issues(yaml + MINIMAL_CONFIG))
        .isNotEmpty()
        .noneMatch(issue -> issue.contains("hunter2"));
  }
}
