// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static dev.sluice.app.ConfigChecksums.withChecksum;
import static dev.sluice.roller.kubernetes.HelmChart.PROXY;
import static dev.sluice.roller.kubernetes.HelmChart.ROLLER;
import static dev.sluice.roller.kubernetes.HelmChart.STATEFUL_SET_VALUES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.roller.kubernetes.HelmChart;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks what the charts render. {@link ProxyChartIT} installs them. */
@Tag("integration")
class HelmChartsIT {

  private static final String BOOTSTRAP = "bootstrapServers: kafka:9092";
  private static final String WEBHOOK = "--set=webhook.enabled=true";

  @BeforeAll
  static void assumeHelmInstalled() {
    HelmChart.assumeHelmInstalled();
  }

  @ParameterizedTest
  @EnumSource
  void shouldDefaultToImageOfThisVersion(HelmChart chart) throws Exception {
    var version = String.valueOf(SluiceProcess.home().getFileName()).replace("sluice-", "");
    // The release workflow sets the version of a release.
    if (version.endsWith("-SNAPSHOT")) {
      assertThat(Files.readAllLines(chart.dir().resolve("Chart.yaml")))
          .contains("version: " + version, "appVersion: " + version);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "replicaCount=2, 35",
    "config.shutdown.delay=1m30s, 115",
    "config.shutdown.delay=0s, 25",
    "config.network.proxy.shutdownTimeout=1s500ms, 22",
    "terminationGracePeriodSeconds=60, 60"
  })
  void shouldDeriveGracePeriodFromShutdownSettings(String setting, int seconds) {
    var pod = podTemplate(PROXY.render(BOOTSTRAP, "--set=" + setting));

    assertThat(pod.at("/spec/terminationGracePeriodSeconds").asInt()).isEqualTo(seconds);
  }

  @ParameterizedTest
  @CsvSource({
    "bootstrapServers=other:9092, false",
    "bootstrapPort=9300, false",
    "config.management.readiness=any, true",
    "config.network.proxy.workerThreadCount=4, true",
    "config.proxy.onVirtualClusterFailure.serve=remaining, true",
    "config.shutdown.closePortsFirst=true, true"
  })
  void shouldReplaceProxyPodsOnlyIfChangeCannotBeReloaded(String setting, boolean replaced) {
    var before = podTemplate(PROXY.render(BOOTSTRAP));
    var after = podTemplate(PROXY.render(BOOTSTRAP, "--set=" + setting));

    assertThat(!after.equals(before)).isEqualTo(replaced);
  }

  @Test
  void shouldConfirmProxyConfigWithItsChecksum() {
    var file = find(PROXY.render(BOOTSTRAP), "ConfigMap").at("/data/proxy.yaml").asText();

    assertThat(file).isEqualTo(withChecksum(file.split("\n", 2)[1]));
  }

  @Test
  void shouldPublishEveryGatewayPortAtItsAdvertisedNumber() {
    var values =
        """
        service: { type: NodePort }
        config:
          virtualClusters:
            - name: orders
              gateways:
                - name: fixed
                  portIdentifiesNode:
                    bootstrapAddress: orders:9192
                    nodeStartPort: 9200
                    nodeIdRanges: [ { name: a, start: 0, end: 1 }, { name: b, start: 100, end: 100 } ]
                - name: mapped
                  portIdentifiesNode: { bootstrapAddress: "orders:9292", advertisedBootstrapAddress: "node:31000", nodePortCount: 1 }
                - name: sni
                  sniHostIdentifiesNode: { bootstrapAddress: "orders:9443", advertisedBrokerAddressPattern: "o-$(nodeId):443" }
            - name: payments
              gateways:
                - name: sni
                  sniHostIdentifiesNode: { bootstrapAddress: "payments:9443", advertisedBrokerAddressPattern: "p-$(nodeId)" }
        """;

    assertThat(find(PROXY.render(values), "Service").at("/spec/ports"))
        .extracting(
            port ->
                "%s>%s %s"
                    .formatted(
                        port.get("port"), port.get("targetPort"), port.path("nodePort").asText())
                    .strip())
        .containsExactly(
            "9192>9192",
            "9200>9200",
            "9201>9201",
            "9202>9202",
            "31000>9292 31000",
            "31001>9293 31001",
            "9443>9443",
            "443>9443");
  }

  @Test
  void shouldAdmitOnlyGatewayPortsByDefault() {
    var resources =
        PROXY.render(
            """
            config:
              virtualClusters:
                - name: orders
                  gateways:
                    - name: mapped
                      portIdentifiesNode: { bootstrapAddress: "orders:9292", advertisedBootstrapAddress: "node:31000", nodePortCount: 1 }
                    - name: sni
                      sniHostIdentifiesNode: { bootstrapAddress: "orders:9443", advertisedBrokerAddressPattern: "o-$(nodeId):443" }
            """);

    var policy = find(resources, "NetworkPolicy").at("/spec");
    assertThat(policy.at("/podSelector"))
        .isEqualTo(find(resources, "Deployment").at("/spec/selector"));
    assertThat(policy.at("/policyTypes")).hasToString("[\"Ingress\"]");
    assertThat(ingressRules(resources)).containsExactly("[9292, 9293, 9443] from ", "[9190] from ");
  }

  @Test
  void shouldAdmitEachKindOfPeerOnlyToItsPorts() {
    var values =
        """
        bootstrapServers: kafka:9092
        nodeIdRanges: [ { name: one, start: 0, end: 0 } ]
        networkPolicy:
          clientsFrom: [ { podSelector: { matchLabels: { app: shop } } } ]
          managementFrom: [ { podSelector: { matchLabels: { app: prometheus } } } ]
        """;

    assertThat(ingressRules(PROXY.render(values)))
        .containsExactly("[9192, 9193] from shop", "[9190] from prometheus");
    assertThat(PROXY.render(values, "--set=networkPolicy.enabled=false"))
        .noneMatch(resource -> resource.getKind().equals("NetworkPolicy"));
  }

  /** The test node does not enforce NetworkPolicies, so this compares the selectors. */
  @Test
  void shouldAdmitHooksToManagementPortAndKeepThemOutOfService() {
    var resources = PROXY.render(BOOTSTRAP, "--set=podLabels.team=data");
    var admitted =
        find(resources, "NetworkPolicy").at("/spec/ingress/1/from/0/podSelector/matchLabels");
    var served = find(resources, "Service").at("/spec/selector");

    assertThat(resources)
        .filteredOn(resource -> resource.getKind().equals("Job"))
        .map(
            job ->
                new ObjectMapper().<JsonNode>valueToTree(job).at("/spec/template/metadata/labels"))
        .hasSize(2)
        .allMatch(
            labels -> labels.properties().containsAll(admitted.properties()) && !admitted.isEmpty())
        .noneMatch(labels -> labels.properties().containsAll(served.properties()));
  }

  private static List<String> ingressRules(List<GenericKubernetesResource> resources) {
    return find(resources, "NetworkPolicy")
        .at("/spec/ingress")
        .valueStream()
        .map(
            rule ->
                rule.findValuesAsText("port")
                    + " from "
                    + String.join(",", rule.findValuesAsText("app")))
        .toList();
  }

  /** One client that exhausts the heap must not end the connections of all the others. */
  @Test
  void shouldNotExitProxyOnOutOfMemoryError() {
    assertThat(podTemplate(PROXY.render(BOOTSTRAP)).at("/spec/containers/0/env/0/value").asText())
        .contains("MaxRAMPercentage")
        .doesNotContain("OnOutOfMemoryError");
  }

  @Test
  void shouldProbeAndScrapeSecuredManagementApi() {
    var resources =
        PROXY.render(
            BOOTSTRAP,
            "--set=tokenSecret=api,podMonitor.enabled=true,config.management.port=8000",
            "--set=networkPolicy.managementFrom[0].podSelector.matchLabels.app=prometheus",
            "--set=config.management.tls.key.storeFile=tls.p12");

    var container = podTemplate(resources).at("/spec/containers/0");
    assertThat(container.findValuesAsText("scheme")).containsExactly("HTTPS", "HTTPS", "HTTPS");
    assertThat(container.at("/ports/0/containerPort").asInt()).isEqualTo(8000);
    var endpoint = find(resources, "PodMonitor").at("/spec/podMetricsEndpoints/0");
    assertThat(endpoint.at("/scheme").asText()).isEqualTo("https");
    assertThat(endpoint.at("/authorization/credentials/name").asText()).isEqualTo("api");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          replicas=3                                   | replicas
          service.typ=NodePort                         | typ
          bootstrapServers=                            | Name the Kafka cluster
          bootstrapServers=kafka                       | bootstrapServers
          config.virtualClusters[0].name=a             | only one of bootstrapServers and
          resources.limits.memory=null                 | memory
          terminationGracePeriodSeconds=34             | must be at least 35
          terminationGracePeriodSeconds=0              | must be at least 35
          config.shutdown.delay=10                     | config.shutdown.delay must be a duration
          config.management.bindAddress=127.0.0.1      | cannot probe a loopback address
          podMonitor.enabled=true                      | networkPolicy.managementFrom
          config.reload.watch=false                    | would ignore every upgrade
          config.management.port=0                     | fixed port
          config.management.port=9193                  | uses port 9193, which is the management port
          config.management.tls.trust.storeFile=ca.pem | probes have no client certificate
          """)
  void shouldRejectInvalidProxyValue(String setting, String message) {
    assertThatThrownBy(() -> PROXY.render(BOOTSTRAP, "--set=" + setting))
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          bootstrapAddress: "localhost:9192", nodePortCount: 3 | listens on a loopback address
          bootstrapAddress: "orders:9192"                      | needs nodeIdRanges or nodePortCount
          bootstrapAddress: "orders", nodePortCount: 3         | ends in a port number
          bootstrapAddress: "orders:9299", nodePortCount: 3    | port 9300, which another gateway
          """)
  void shouldRejectGatewayThatServiceCannotPublish(String gateway, String message) {
    var values =
        """
        config:
          virtualClusters:
            - name: orders
              gateways:
                - { name: first, portIdentifiesNode: { bootstrapAddress: "orders:9300", nodePortCount: 1 } }
                - { name: second, portIdentifiesNode: { %s } }
        """
            .formatted(gateway);

    assertThatThrownBy(() -> PROXY.render(values))
        .hasMessageContainingAll("Gateway second of virtual cluster orders", message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          webhook.enable=true                                    | enable
          roll.enabled=false                                     | Set roll.enabled, webhook.enabled or both
          config.platform.kubernetes.strimzi=a                   | exactly one of
          config.kafka.bootstrapServers=                         | Set config.kafka.bootstrapServers
          management.bindAddress=127.0.0.1                       | cannot probe a loopback address
          config.kafka.bootstrapServers=k{{ .Values.clusterName }} | Set clusterName
          networkPolicy.enabled=true                             | only for Strimzi
          config.platform.kubernetes.configuration.secret=k-{id} | rbac.extraRules
          """)
  void shouldRejectInvalidRollerValue(String setting, String message) {
    assertThatThrownBy(() -> ROLLER.render(STATEFUL_SET_VALUES, "--set=" + setting))
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          replicaCount=2                                              | needs a certificate
          webhook.tls.secretName=a                                    | caBundle must be the PEM certificate
          webhook.tls.secretName=a,webhook.certManager.enabled=true   | only one of webhook.tls
          webhook.ignoredPods=k-*,webhook.certManager.enabled=true    | not a wildcard pattern
          webhook.port=9191,webhook.certManager.enabled=true          | must differ from management.port
          replicaCount=0,webhook.certManager.enabled=true             | Raise replicaCount
          webhook.pathSecret=Short,webhook.certManager.enabled=true   | 16 to 63 lowercase letters
          webhook.ignoredPods=(,webhook.certManager.enabled=true      | missing closing )
          """)
  void shouldRejectInvalidWebhookValue(String setting, String message) {
    assertThatThrownBy(() -> ROLLER.render(STATEFUL_SET_VALUES, WEBHOOK, "--set=" + setting))
        .hasMessageContaining(message);
  }

  @Test
  void shouldSendEvictionsOfAllPodsToWebhookUnlessIgnored() {
    var options = WEBHOOK + ",webhook.certManager.enabled=true";
    var ownPods = "!request.name.matches(\"^sluice-roller-[a-z0-9]{1,10}-[a-z0-9]{5}$\")";

    assertThat(matchConditions(options)).containsExactly(ownPods);
    assertThat(matchConditions(options + ",webhook.ignoredPods=ui-.+"))
        .containsExactly("!request.name.matches(\"^(ui-.+)$\")", ownPods);
  }

  private static List<String> matchConditions(String options) {
    return find(ROLLER.render(STATEFUL_SET_VALUES, options), "ValidatingWebhookConfiguration")
        .findValuesAsText("expression");
  }

  @Test
  void shouldRegisterWebhookWithSecretThatPodsGet() {
    String options = WEBHOOK + ",webhook.certManager.enabled=true";
    var resources = ROLLER.render(STATEFUL_SET_VALUES, options);
    String secret =
        new String(
            Base64.getDecoder().decode(find(resources, "Secret").at("/data/secret").asText()),
            StandardCharsets.UTF_8);

    assertThat(find(resources, "ValidatingWebhookConfiguration").findValuesAsText("path"))
        .containsExactly("/validate-eviction/" + secret);
    assertThat(ROLLER.render(STATEFUL_SET_VALUES, options + ",webhook.pathSecret=" + secret))
        .isEqualTo(resources);
    assertThat(podTemplate(ROLLER.render(STATEFUL_SET_VALUES, options)))
        .isNotEqualTo(podTemplate(resources));
  }

  @Test
  void shouldCreateClusterRoleUnlessTurnedOff() {
    assertThat(
            find(ROLLER.render(STATEFUL_SET_VALUES, "--set=rbac.readNodes=null"), "ClusterRole")
                .findValues("resources")
                .toString())
        .contains("nodes", "persistentvolumes");
    assertThat(ROLLER.render(STATEFUL_SET_VALUES, "--set=rbac.readNodes=false"))
        .noneMatch(resource -> resource.getKind().startsWith("Cluster"));
  }

  @Test
  void shouldMountAndTrustCertificateFromCertManager() {
    var resources =
        ROLLER.render(
            STATEFUL_SET_VALUES,
            WEBHOOK,
            "--set=webhook.certManager.enabled=true,webhook.certManager.issuerRef.name=internal");

    var certificate = find(resources, "Certificate");
    assertThat(certificate.at("/spec/issuerRef/name").asText()).isEqualTo("internal");
    assertThat(certificate.at("/spec/dnsNames/0").asText()).isEqualTo("sluice-roller.kafka.svc");
    assertThat(podTemplate(resources).findValuesAsText("secretName"))
        .containsExactly(certificate.at("/spec/secretName").asText(), "sluice-roller-webhook-path");
    assertThat(certificate.at("/spec/commonName").asText()).isNotEmpty();
    assertThat(
            find(resources, "ValidatingWebhookConfiguration")
                .findValuesAsText("cert-manager.io/inject-ca-from"))
        .containsExactly("kafka/" + certificate.at("/metadata/name").asText());
  }

  @Test
  void shouldReplaceRollerPodsWhenConfigChanges() {
    assertThat(podTemplate(ROLLER.render(STATEFUL_SET_VALUES, "--set=config.policy.maxParallel=2")))
        .isNotEqualTo(podTemplate(ROLLER.render(STATEFUL_SET_VALUES)));
  }

  @Test
  void shouldConfigureCanaryFromSecretWithSoakAndHook() {
    var resources =
        ROLLER.render(
            STATEFUL_SET_VALUES
                + """
                  verify:
                    canaries: [ /etc/sluice/secrets/canary/client.properties ]
                    soak: 10m
                    hook: { command: [ sh, -c, 'check {pod} up{job="kafka"}' ] }
                secretMounts: { canary: orders-client }
                """);
    var pod = podTemplate(resources);
    var yaml = find(resources, "ConfigMap").at("/data/roll.yaml").asText();
    var verify =
        new ObjectMapper().valueToTree(Serialization.unmarshal(yaml, Map.class)).path("verify");

    assertThat(pod.findValuesAsText("secretName")).containsExactly("orders-client");
    assertThat(pod.findValuesAsText("mountPath")).contains("/etc/sluice/secrets/canary");
    assertThat(verify.at("/canaries/0").asText())
        .isEqualTo("/etc/sluice/secrets/canary/client.properties");
    assertThat(verify.at("/soak").asText()).isEqualTo("10m");
    assertThat(verify.at("/hook/command/2").asText()).isEqualTo("check {pod} up{job=\"kafka\"}");
  }

  private static JsonNode podTemplate(List<GenericKubernetesResource> resources) {
    return find(resources, "Deployment").at("/spec/template");
  }

  private static JsonNode find(List<GenericKubernetesResource> resources, String kind) {
    // The hooks' resources have a suffix.
    var matches =
        resources.stream()
            .filter(resource -> resource.getKind().equals(kind))
            .filter(resource -> !resource.getMetadata().getName().startsWith("sluice-proxy-"))
            .toList();
    assertThat(matches).as(kind).hasSize(1);
    return new ObjectMapper().valueToTree(matches.getFirst());
  }
}
