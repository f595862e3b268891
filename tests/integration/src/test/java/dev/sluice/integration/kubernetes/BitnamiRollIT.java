package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaServerImage;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the Bitnami guide with the chart's preset, against StatefulSets that have the names,
 * labels, node IDs and SASL listeners of a Bitnami release named {@code kafka}. Bitnami's chart and
 * image are not part of the test.
 */
@Tag("acceptance")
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
            containers:
              - name: kafka
                image: kafka
                args: [/config/$(HOSTNAME)]
                readinessProbe: { tcpSocket: { port: %4$d } }
                volumeMounts: [ { name: config, mountPath: /config }, { name: data, mountPath: "%5$s" } ]
            volumes: [ { name: config, configMap: { name: kafka } }, { name: data, hostPath: { path: "%5$s" } } ]
      """;

  @TempDir private Path dir;

  @Test
  void shouldRollCombinedNodesAndBrokersWithSaslPlain() throws Exception {
    try (var kubernetes = TestKubernetes.start(3)) {
      var hosts = Map.of("kafka", PODS, "kafka-controller-headless", COMBINED);
      var image = new KafkaServerImage(kubernetes, dir, hosts, _ -> () -> {});
      kubernetes.registerImage("kafka", image);
      var configMap = new ConfigMapBuilder().withNewMetadata().withName("kafka").endMetadata();
      PODS.forEach(pod -> configMap.addToData(pod, serverProperties(image, pod)));
      kubernetes.client().resource(configMap.build()).create();
      kubernetes.kubectl(
          "create",
          "secret",
          "generic",
          "kafka-user-passwords",
          "--from-literal=client-passwords=client-secret");
      kubernetes.apply(
          STATEFUL_SET.formatted("controller", "controller-eligible", COMBINED.size(), 9093, dir)
              + STATEFUL_SET.formatted("broker", "broker", 1, 9092, dir));
      kubernetes.awaitReadyPods("app.kubernetes.io/part-of=kafka", PODS.size());

      var guide = new ChartGuide(kubernetes, image, dir, "docs/roller/bitnami.md");
      guide.runNext("helm install");
      guide.runNext("kubectl annotate statefulset");
      guide.skipPollInterval(BROKER);
      guide.eventually(
          () ->
              assertThat(guide.run("kubectl get statefulset -o yaml")).doesNotContain("OS patch"));

      assertThat(ChartGuide.restartedPods(image.events()))
          .as(guide::rollerLog)
          .containsExactlyInAnyOrderElementsOf(PODS);
      assertThat(guide.runNext("kubectl get event")).contains("RollRestart");
      assertThat(guide.rollerLog()).doesNotContain("client-secret");
      assertThat(guide.remainingCommands()).isEmpty();
    }
  }

  private String serverProperties(KafkaServerImage image, String pod) {
    boolean combined = COMBINED.contains(pod);
    String brokerListeners = "CLIENT://%1$s:9092,INTERNAL://%1$s:9094".formatted(image.ip(pod));
    String login =
        """
        org.apache.kafka.common.security.plain.PlainLoginModule required username="node" \
        password="node-secret" user_node="node-secret" user_user1="client-secret";\
        """;
    return """
    node.id=%d
    process.roles=%s
    log.dirs=%s
    listeners=%s
    advertised.listeners=%s
    controller.quorum.voters=%s
    controller.listener.names=CONTROLLER
    inter.broker.listener.name=INTERNAL
    listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
    sasl.enabled.mechanisms=PLAIN
    sasl.mechanism.controller.protocol=PLAIN
    sasl.mechanism.inter.broker.protocol=PLAIN
    listener.name.client.plain.sasl.jaas.config=%7$s
    listener.name.internal.plain.sasl.jaas.config=%7$s
    listener.name.controller.plain.sasl.jaas.config=%7$s
    broker.heartbeat.interval.ms=500
    broker.session.timeout.ms=8000
    controller.quorum.fetch.timeout.ms=4000
    log.cleaner.dedupe.buffer.size=8388608
    """
        .formatted(
            combined ? COMBINED.indexOf(pod) : 100,
            combined ? "controller,broker" : "broker",
            dir.resolve(pod),
            brokerListeners + (combined ? ",CONTROLLER://" + image.ip(pod) + ":9093" : ""),
            brokerListeners,
            IntStream.range(0, COMBINED.size())
                .mapToObj(id -> id + "@" + image.ip(COMBINED.get(id)) + ":9093")
                .collect(Collectors.joining(",")),
            login);
  }
}
