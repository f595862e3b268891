// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the Bitnami guide with the chart's preset, against StatefulSets that have the names,
 * labels, node IDs, dynamic quorum and listeners of a Bitnami release named {@code kafka}.
 * Bitnami's chart and image are not part of the test.
 */
@RequiresKubernetes
class BitnamiRollIT {

  private static final String GUIDE = "docs/roller/bitnami.md";
  private static final int CONTROLLERS = 3;

  private static final String STATEFUL_SET =
      """
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: %7$s-%1$s-headless }
      spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app.kubernetes.io/component: %2$s } }
      ---
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: %7$s-%1$s, labels: { app.kubernetes.io/instance: kafka } }
      spec:
        replicas: %3$d
        serviceName: %7$s-%1$s-headless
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
                args: [ /config/%1$s, "%8$s" ]
                env: [ { name: NODE_ID_OFFSET, value: "%5$d" } ]
                resources: { requests: { cpu: 50m } }
                readinessProbe: { tcpSocket: { port: %4$d }, periodSeconds: 1 }
                volumeMounts: [ { name: config, mountPath: /config }, { name: data, mountPath: /data }, { name: tmp, mountPath: /tmp } ]
            volumes: [ { name: config, secret: { secretName: kafka } }, { name: tmp, emptyDir: {} } ]
        volumeClaimTemplates:
          - metadata: { name: data }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
      """;

  @TempDir private Path dir;

  @Test
  void shouldRollCombinedNodesAndBrokersWithSaslPlainAndTwoUsers() throws Exception {
    try (var kubernetes = new TestKubernetes()) {
      List<String> pods = startKafka(kubernetes, "kafka", "SASL_PLAINTEXT");
      var guide = new ChartGuide(kubernetes, dir, GUIDE);

      guide.runNext("helm install");

      assertRollsEveryPod(guide, pods);
      guide.assertRollEndsWithOnlyNote("no credentials for listener INTERNAL,");
    }
  }

  @Test
  void shouldRollWithGuidesValuesForOtherNameAndPlaintextClients() throws Exception {
    try (var kubernetes = new TestKubernetes()) {
      var _ = startKafka(kubernetes, "events", "PLAINTEXT");
      var guide = new ChartGuide(kubernetes, dir, GUIDE);
      String[] blocks = Files.readString(Path.of("../..", GUIDE)).split("```yaml illustration", -1);
      Files.writeString(dir.resolve("plaintext.yaml"), blocks[1].split("```", -1)[0]);
      Files.writeString(dir.resolve("names.yaml"), blocks[2].split("```", -1)[0]);

      guide.run(guide.next("helm install").strip() + " -f names.yaml -f plaintext.yaml");
      kubernetes.kubectl("annotate", "pod", "events-controller-0", "sluice.dev/restart=test");

      guide.assertRollEndsWithOnlyNote("no credentials for listeners CONTROLLER, INTERNAL,");
      assertThat(ChartGuide.restartedPods(guide.kafkaPodEvents()))
          .containsExactly("events-controller-0");
    }
  }

  private static void assertRollsEveryPod(ChartGuide guide, List<String> pods) throws Exception {
    guide.runNext("kubectl annotate statefulset");
    guide.eventually(
        () -> assertThat(guide.run("kubectl get statefulset -o yaml")).doesNotContain("OS patch"));

    assertThat(ChartGuide.restartedPods(guide.kafkaPodEvents()))
        .as(guide::rollerLog)
        .containsExactlyInAnyOrderElementsOf(pods);
    assertThat(guide.runNext("kubectl get event")).contains("RollRestart");
    assertThat(guide.rollerLog()).doesNotContain("client-secret");
    assertThat(guide.remainingCommands()).isEmpty();
  }

  /** Starts three combined nodes and one broker, and returns the names of their pods. */
  private static List<String> startKafka(
      TestKubernetes kubernetes, String fullname, String clientProtocol) {
    List<String> pods = new ArrayList<>(List.of(fullname + "-broker-0"));
    var addresses = new StringJoiner(",");
    var initialControllers = new StringJoiner(",", "--initial-controllers=", "");
    for (int id = 0; id < CONTROLLERS; id++) {
      String pod = fullname + "-controller-" + id;
      String address = pod + "." + fullname + "-controller-headless.kafka.svc.cluster.local:9093";
      pods.add(pod);
      addresses.add(address);
      initialControllers.add(id + "@" + address + ":" + Uuid.randomUuid());
    }
    String common = commonProperties(addresses.toString(), clientProtocol);
    kubernetes.writeSecret(
        "kafka",
        Map.of(
            "controller", common + roleProperties(fullname, "controller"),
            "broker", common + roleProperties(fullname, "broker")));
    kubernetes.writeSecret(
        fullname + "-user-passwords",
        Map.of(
            "client-passwords", "client-secret,other-secret",
            "system-user-password", "client-secret"));
    pods.forEach(pod -> kubernetes.provisionVolume("data-" + pod));
    String image = TestKubernetes.KAFKA_IMAGE;
    kubernetes.apply(
        """
      apiVersion: v1
      kind: Service
      metadata: { name: %s }
      spec: { selector: { app.kubernetes.io/part-of: kafka }, ports: [ { port: 9092 } ] }
      """
                .formatted(fullname)
            + STATEFUL_SET.formatted(
                "controller",
                "controller-eligible",
                CONTROLLERS,
                9093,
                0,
                image,
                fullname,
                initialControllers)
            + STATEFUL_SET.formatted(
                "broker", "broker", 1, 9092, 100, image, fullname, "--no-initial-controllers"));
    kubernetes.awaitReadyPods("app.kubernetes.io/part-of=kafka", pods.size());
    return pods;
  }

  private static String commonProperties(String controllers, String clientProtocol) {
    String login =
        """
        org.apache.kafka.common.security.plain.PlainLoginModule required username="node" \
        password="node-secret" user_node="node-secret" user_user1="client-secret" \
        user_user2="other-secret";\
        """;
    return KafkaStatefulSets.SMALL_MACHINE_PROPERTIES
        + """
        controller.quorum.bootstrap.servers=%1$s
        controller.listener.names=CONTROLLER
        inter.broker.listener.name=INTERNAL
        listener.security.protocol.map=CLIENT:%2$s,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
        sasl.enabled.mechanisms=PLAIN
        sasl.mechanism.controller.protocol=PLAIN
        sasl.mechanism.inter.broker.protocol=PLAIN
        listener.name.client.plain.sasl.jaas.config=%3$s
        listener.name.internal.plain.sasl.jaas.config=%3$s
        listener.name.controller.plain.sasl.jaas.config=%3$s
        """
            .formatted(controllers, clientProtocol, login);
  }

  /** The chart does not advertise the controller listener. */
  private static String roleProperties(String fullname, String statefulSet) {
    boolean combined = statefulSet.equals("controller");
    return """
    process.roles=%1$s
    listeners=CLIENT://:9092,INTERNAL://:9094%2$s
    advertised.listeners=CLIENT://%3$s:9092,INTERNAL://%3$s:9094
    """
        .formatted(
            combined ? "controller,broker" : "broker",
            combined ? ",CONTROLLER://:9093" : "",
            "@POD@." + fullname + "-" + statefulSet + "-headless.kafka.svc.cluster.local");
  }
}
