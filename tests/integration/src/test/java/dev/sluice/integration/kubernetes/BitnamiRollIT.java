package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the Bitnami guide with the chart's preset, against StatefulSets that have the names,
 * labels, node IDs and SASL listeners of a Bitnami release named {@code kafka}. Bitnami's chart and
 * image are not part of the test.
 */
@RequiresKubernetes
class BitnamiRollIT {

  private static final List<String> COMBINED =
      List.of("kafka-controller-0", "kafka-controller-1", "kafka-controller-2");
  private static final String BROKER = "kafka-broker-0";
  private static final List<String> PODS =
      List.of(COMBINED.get(0), COMBINED.get(1), COMBINED.get(2), BROKER);

  private static final String STATEFUL_SET =
      """
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: kafka-%1$s-headless }
      spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app.kubernetes.io/component: %2$s } }
      ---
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: kafka-%1$s, labels: { app.kubernetes.io/instance: kafka } }
      spec:
        replicas: %3$d
        serviceName: kafka-%1$s-headless
        podManagementPolicy: Parallel
        updateStrategy: { type: OnDelete }
        selector:
          matchLabels: &labels
            app.kubernetes.io/instance: kafka
            app.kubernetes.io/name: kafka
            app.kubernetes.io/component: %2$s
            app.kubernetes.io/part-of: kafka
        template:
          metadata: { labels: *labels }
          spec:
            terminationGracePeriodSeconds: 300
            containers:
              - name: kafka
                image: %6$s
                args: [ /config/%1$s ]
                env: [ { name: NODE_ID_OFFSET, value: "%5$d" } ]
                resources: { requests: { cpu: 50m } }
                readinessProbe: { tcpSocket: { port: %4$d }, periodSeconds: 1 }
                volumeMounts: [ { name: config, mountPath: /config }, { name: data, mountPath: /data } ]
            volumes: [ { name: config, secret: { secretName: kafka } } ]
        volumeClaimTemplates:
          - metadata: { name: data }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
      """;

  private static final String SERVICE =
      """
      apiVersion: v1
      kind: Service
      metadata: { name: kafka }
      spec: { selector: { app.kubernetes.io/part-of: kafka }, ports: [ { port: 9092 } ] }
      """;

  @TempDir private Path dir;

  @Test
  void shouldRollCombinedNodesAndBrokersWithSaslPlain() throws Exception {
    try (var kubernetes = new TestKubernetes()) {
      kubernetes.writeSecret(
          "kafka",
          Map.of(
              "controller", serverProperties("controller"), "broker", serverProperties("broker")));
      kubernetes.writeSecret("kafka-user-passwords", Map.of("client-passwords", "client-secret"));
      PODS.forEach(pod -> kubernetes.provisionVolume("data-" + pod));
      kubernetes.apply(
          SERVICE
              + STATEFUL_SET.formatted(
                  "controller",
                  "controller-eligible",
                  COMBINED.size(),
                  9093,
                  0,
                  TestKubernetes.KAFKA_IMAGE)
              + STATEFUL_SET.formatted(
                  "broker", "broker", 1, 9092, 100, TestKubernetes.KAFKA_IMAGE));
      kubernetes.awaitReadyPods("app.kubernetes.io/part-of=kafka", PODS.size());

      var guide = new ChartGuide(kubernetes, dir, "docs/roller/bitnami.md");
      guide.runNext("helm install");
      guide.runNext("kubectl annotate statefulset");
      guide.eventually(
          () ->
              assertThat(guide.run("kubectl get statefulset -o yaml")).doesNotContain("OS patch"));

      assertThat(ChartGuide.restartedPods(guide.kafkaPodEvents()))
          .as(guide::rollerLog)
          .containsExactlyInAnyOrderElementsOf(PODS);
      assertThat(guide.runNext("kubectl get event")).contains("RollRestart");
      assertThat(guide.rollerLog()).doesNotContain("client-secret");
      assertThat(guide.remainingCommands()).isEmpty();
    }
  }

  private static String serverProperties(String statefulSet) {
    boolean combined = statefulSet.equals("controller");
    String listeners =
        "CLIENT://HOST:9092,INTERNAL://HOST:9094" + (combined ? ",CONTROLLER://HOST:9093" : "");
    String login =
        """
        org.apache.kafka.common.security.plain.PlainLoginModule required username="node" \
        password="node-secret" user_node="node-secret" user_user1="client-secret";\
        """;
    return KafkaStatefulSets.SMALL_MACHINE_PROPERTIES
        + """
    process.roles=%s
    listeners=%s
    advertised.listeners=%s
    controller.quorum.voters=%s
    controller.listener.names=CONTROLLER
    inter.broker.listener.name=INTERNAL
    listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
    sasl.enabled.mechanisms=PLAIN
    sasl.mechanism.controller.protocol=PLAIN
    sasl.mechanism.inter.broker.protocol=PLAIN
    listener.name.client.plain.sasl.jaas.config=%5$s
    listener.name.internal.plain.sasl.jaas.config=%5$s
    listener.name.controller.plain.sasl.jaas.config=%5$s
    """
            .formatted(
                combined ? "controller,broker" : "broker",
                listeners.replace("HOST", ""),
                listeners.replace("HOST", "@POD@.kafka-" + statefulSet + "-headless.kafka.svc"),
                IntStream.range(0, COMBINED.size())
                    .mapToObj(
                        id ->
                            id
                                + "@"
                                + COMBINED.get(id)
                                + ".kafka-controller-headless.kafka.svc:9093")
                    .collect(Collectors.joining(",")),
                login);
  }
}
