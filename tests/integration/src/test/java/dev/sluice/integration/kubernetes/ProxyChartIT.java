// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.docs.GuideShell;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import io.fabric8.kubernetes.api.model.Pod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the proxy's chart in a namespace that enforces the restricted Pod Security Standard. The
 * tests share a Kafka cluster.
 */
@RequiresKubernetes
class ProxyChartIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(8);
  private static final String POD_SECURITY = "pod-security.kubernetes.io/enforce";
  private static final String GUIDE = "docs/proxy/kubernetes-secrets.md";
  private static final String ROLL_BACK = "--rollback-on-failure";
  private static final String TYPO = "--set=bootstrapServers=kafak:9092";
  private static final int LARGE_RECORD_BYTES = 8_000_000;
  private static final int LARGE_RECORDS = 30;
  private static final int LARGE_RECORD_CLIENTS = 4;

  private static TestKubernetes kubernetes;
  private static KafkaStatefulSets kafka;

  @TempDir private Path dir;

  @BeforeAll
  static void startKafka() throws Exception {
    kubernetes = new TestKubernetes();
    kafka = KafkaStatefulSets.combined(kubernetes, 3);
    kubernetes.kubectl("label", "namespace", "kafka", POD_SECURITY + "=restricted");
    await("a pod without a security context is rejected")
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .untilAsserted(
            () ->
                assertThatThrownBy(
                        () -> kubernetes.kubectl("run", "a", "--image=a", "--dry-run=server"))
                    .hasMessageContaining("violates PodSecurity"));
  }

  @AfterAll
  static void deleteKafka() throws IOException {
    try (var _ = kubernetes;
        var _ = kafka) {
      kubernetes.kubectl("label", "namespace", "kafka", POD_SECURITY + "-");
    }
  }

  @AfterEach
  void uninstall() {
    kubernetes.helm("uninstall", ProxyRelease.NAME, "--ignore-not-found");
    kubernetes.kubectl(
        "delete",
        "pod",
        "-l",
        "app.kubernetes.io/instance=" + ProxyRelease.NAME,
        "--grace-period=1");
  }

  @Test
  void shouldKeepConnectionsInAcceptedUpgradeAndRollBackRejectedOnes() throws Exception {
    assertThat(kubernetes.helm(ProxyRelease.upgrade()))
        .contains("kafka: " + ProxyRelease.BOOTSTRAP_SERVERS);
    var pods = ProxyRelease.restartCounts(kubernetes);

    try (var traffic = CheckedTraffic.start(ProxyRelease.BOOTSTRAP_SERVERS, Map.of())) {
      // This upgrade would also replace the pods.
      assertThat(failUpgrade(TYPO, "--set=config.shutdown.delay=5s"))
          .contains("Cannot resolve bootstrap server kafak:9092");

      // The pods would accept these, and then serve no client.
      assertThat(failUpgrade("--set=bootstrapServers=kafka:9029"))
          .contains("Cannot reach any broker (kafka:9029");
      assertThat(failUpgrade("--set-json=nodeIdRanges=[{\"name\":\"a\",\"start\":0,\"end\":1}]"))
          .contains("has no port for brokers [2]");

      // Only the running pods can reject this: their clients know which port leads to which broker.
      assertThat(
              failUpgrade(
                  "--set-json=nodeIdRanges=[{\"name\":\"b\",\"start\":1,\"end\":31},{\"name\":\"a\",\"start\":0,\"end\":0}]",
                  ROLL_BACK))
          .contains(
              "rejected the configuration", "Add IDs at the end of nodeIdRanges", "rolled back");
      assertThat(kubernetes.kubectl("get", "configmap", ProxyRelease.NAME, "-o", "yaml"))
          .contains("from-100");

      kubernetes.helm(
          ProxyRelease.upgrade(
              "--set-json=config.filterDefinitions=[{\"name\":\"keys\",\"type\":\"ProduceValidation\",\"config\":{\"keyRequired\":true}}]",
              "--set=config.defaultFilters={keys}"));

      assertRejectsRecordsWithoutKey();
      traffic.assertNoImpact();
    }
    assertThat(ProxyRelease.restartCounts(kubernetes)).isEqualTo(pods);

    assertThat(failUpgrade(TYPO, ROLL_BACK))
        .contains("Cannot resolve bootstrap server kafak:9092", "rolled back");
    kubernetes.kubectl("delete", "pod", pods.keySet().iterator().next(), "--grace-period=1");
    assertThat(ProxyRelease.restartCounts(kubernetes))
        .as("a new pod starts after a rollback")
        .isNotEqualTo(pods)
        .doesNotContainValue(1);
  }

  /** Also shows that the image has the native library of every codec. */
  private static void assertRejectsRecordsWithoutKey() throws Exception {
    String topic = new JavaClients(KafkaStatefulSets.PLAINTEXT_SERVERS).createTopic();
    for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
      try (var producer =
          new JavaClients(ProxyRelease.BOOTSTRAP_SERVERS)
              .producer(Map.of("compression.type", codec))) {
        JavaClients.produce(producer, topic, 10);
        assertThatThrownBy(() -> producer.send(new ProducerRecord<>(topic, "no key")).get())
            .as(codec)
            .hasCauseInstanceOf(InvalidRecordException.class);
      }
    }
  }

  private static String failUpgrade(String... options) {
    try (var helm = kubernetes.startHelm(ProxyRelease.upgrade(options))) {
      assertThat(helm.awaitExit(TIMEOUT)).as(helm::output).isNotZero();
      System.out.println(helm.output());
      return helm.output();
    }
  }

  @Test
  void shouldServeLargeRecordsAtFullSpeedWithinMemoryLimit() throws Exception {
    kubernetes.helm(ProxyRelease.upgrade());
    var pods = ProxyRelease.restartCounts(kubernetes);
    var topic =
        new NewTopic("large", LARGE_RECORD_CLIENTS, (short) 1)
            .configs(Map.of("max.message.bytes", "10000000", "min.insync.replicas", "1"));
    JavaClients.getResult(kafka.admin().createTopics(List.of(topic)).all());
    JavaClients.awaitTopicOnAllBrokers(kafka.admin(), topic.name());

    var clients = new ArrayList<Callable<Boolean>>();
    for (int i = 0; i < LARGE_RECORD_CLIENTS; i++) {
      int partition = i;
      clients.add(() -> produceLargeRecords(topic.name(), partition));
      clients.add(() -> consumeLargeRecords(topic.name(), "large-" + partition));
    }
    try (var executor = Executors.newCachedThreadPool()) {
      for (var client : executor.invokeAll(clients, TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        assertThat(client.get()).isTrue();
      }
    }

    assertThat(ProxyRelease.restartCounts(kubernetes)).isEqualTo(pods);
    assertThat(pods.keySet()).map(kubernetes::logs).noneMatch(log -> log.contains("OutOfMemory"));
    JavaClients.getResult(kafka.admin().deleteTopics(List.of(topic.name())).all());
  }

  private static boolean produceLargeRecords(String topic, int partition) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", ProxyRelease.BOOTSTRAP_SERVERS, "max.request.size", 10_000_000);
    try (var producer =
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      var results = new ArrayList<Future<RecordMetadata>>();
      for (int offset = 0; offset < LARGE_RECORDS; offset++) {
        results.add(
            producer.send(
                new ProducerRecord<>(topic, partition, null, largeValue(partition, offset))));
      }
      for (var result : results) {
        result.get();
      }
    }
    return true;
  }

  /** Returns whether a group of its own has read every record with the value for its offset. */
  private static boolean consumeLargeRecords(String topic, String group) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            ProxyRelease.BOOTSTRAP_SERVERS,
            "group.id",
            group,
            "auto.offset.reset",
            "earliest",
            "max.partition.fetch.bytes",
            3 * LARGE_RECORD_BYTES);
    try (var consumer =
        new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(topic));
      var unread = new HashSet<List<Long>>();
      for (long partition = 0; partition < LARGE_RECORD_CLIENTS; partition++) {
        for (long offset = 0; offset < LARGE_RECORDS; offset++) {
          unread.add(List.of(partition, offset));
        }
      }
      while (!unread.isEmpty()) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          if (!unread.remove(List.of((long) record.partition(), record.offset()))
              || !Arrays.equals(record.value(), largeValue(record.partition(), record.offset()))) {
            return false;
          }
        }
      }
      return true;
    }
  }

  private static byte[] largeValue(int partition, long offset) {
    var value = new byte[LARGE_RECORD_BYTES];
    Arrays.fill(value, (byte) ((long) partition * LARGE_RECORDS + offset));
    return value;
  }

  @Test
  void shouldInstallAndRotateSecretsAsGuideSays() throws Exception {
    var ca = TestCertificateAuthority.create("proxy");
    issueCertificate(ca, "first");
    Files.writeString(dir.resolve("kafka-ca.pem"), kafka.caCertificate());
    for (String user : List.of("discovery", "orders-1")) {
      Files.writeString(dir.resolve(user + ".properties"), kafka.clientProperties(user));
    }
    var guide = new ProxyGuide();
    guide.runUntil("helm install");
    var pods = ProxyRelease.restartCounts(kubernetes);
    var alice = KafkaStatefulSets.clientConfig("alice", "secret", ca.root().toPem());

    try (var traffic = CheckedTraffic.start(ProxyRelease.BOOTSTRAP_SERVERS, alice)) {
      issueCertificate(ca, "renewed");
      guide.runUntil("kubectl create secret tls");
      for (var pod : ProxyRelease.awaitReadyPods(kubernetes)) {
        await()
            .atMost(TIMEOUT)
            .pollInterval(Duration.ofSeconds(1))
            .until(() -> certificateSubject(pod, ca), "CN=renewed"::equals);
      }

      // The first attempt has a mistyped password.
      String login = kafka.clientProperties("orders-2");
      Files.writeString(dir.resolve("orders-2.properties"), login.replace("secret", "secrte"));
      guide.editValues("orders-1.properties", "orders-2.properties");
      String replaceSecret = guide.commands.remove();
      String upgrade = guide.commands.remove();
      guide.shell.runSuccessfully(replaceSecret);
      String output = guide.shell.run(upgrade + " || echo The upgrade failed");
      System.out.println(output);
      assertThat(output)
          .contains(
              "Cannot use the logins", "orders-2.properties", "rolled back", "The upgrade failed")
          .doesNotContain("secrte");
      assertThat(kubernetes.kubectl("get", "configmap", ProxyRelease.NAME, "-o", "yaml"))
          .contains("orders-1.properties");

      Files.writeString(dir.resolve("orders-2.properties"), login);
      guide.shell.runSuccessfully(replaceSecret);
      guide.shell.runSuccessfully(upgrade);
      revokeAcls("orders-1");
      traffic.assertNoImpact();
    }
    assertThat(ProxyRelease.restartCounts(kubernetes)).isEqualTo(pods);

    guide.editValues("users: [ alice ]", "users: [ alice, alice-next ]");
    guide.runUntil("helm upgrade");
    var aliceNext = KafkaStatefulSets.clientConfig("alice-next", "secret", ca.root().toPem());
    try (var traffic = CheckedTraffic.start(ProxyRelease.BOOTSTRAP_SERVERS, aliceNext)) {
      guide.runUntil("kubectl create secret generic orders-users");
      await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(() -> isRefused(alice));

      // The hook reaches the new pods only with the new token.
      guide.runUntil("kubectl create secret generic sluice-token");
      guide.editValues("config:\n", "config:\n  shutdown: { delay: 5s }\n");
      guide.shell.runSuccessfully(guide.lastUpgrade);

      assertThat(ProxyRelease.restartCounts(kubernetes))
          .doesNotContainKeys(pods.keySet().toArray(String[]::new));
      assertThat(pods.keySet())
          .map(kubernetes::logs)
          .allMatch(log -> log.contains("Drained virtual cluster"));
      traffic.assertNoWorseThanBrokerRestart();
    }
    assertThat(guide.commands).isEmpty();
  }

  /** The commands and the values of the guide. */
  private final class ProxyGuide {

    final GuideShell shell = GuideShell.create(dir).withEnv("HOME", dir.toString());
    final Queue<String> commands = new ArrayDeque<>();
    String lastUpgrade = "";

    ProxyGuide() throws IOException {
      GuidePage.read(GUIDE).examples().forEach(example -> commands.add(example.command()));
      Files.createSymbolicLink(dir.resolve("deploy"), Path.of("../../deploy").toRealPath());
      String page = Files.readString(Path.of("../..", GUIDE));
      Files.writeString(
          dir.resolve("values.yaml"),
          page.split("```yaml illustration", -1)[1].split("```", -1)[0]);
      editValues(
          "image: { repository: registry.example.com/sluice, tag: 0.1.0 }",
          "image: { repository: localhost/sluice, tag: test }\nresources: { requests: { cpu: 100m } }");
    }

    void editValues(String before, String after) throws IOException {
      String values = Files.readString(dir.resolve("values.yaml"));
      assertThat(values).contains(before);
      Files.writeString(dir.resolve("values.yaml"), values.replace(before, after));
    }

    /** Runs the next commands, up to and including the first that has the prefix. */
    void runUntil(String prefix) throws Exception {
      String command;
      do {
        command = commands.remove();
        shell.runSuccessfully(
            command.startsWith("sluice users add") ? "echo secret | " + command : command);
        if (command.startsWith("helm upgrade")) {
          lastUpgrade = command;
        }
      } while (!command.startsWith(prefix));
    }
  }

  private void issueCertificate(TestCertificateAuthority ca, String name) {
    var certificate = ca.issue(name, "dns:" + ProxyRelease.HOST);
    certificate.writeCertificateChain(dir.resolve("tls.crt"));
    certificate.writePrivateKey(dir.resolve("tls.key"));
  }

  private static String certificateSubject(Pod pod, TestCertificateAuthority ca) throws Exception {
    var trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("ca", ca.root().chain().getFirst());
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    try (var socket =
        (SSLSocket) context.getSocketFactory().createSocket(pod.getStatus().getPodIP(), 9192)) {
      return socket.getSession().getPeerPrincipal().getName();
    }
  }

  private static void revokeAcls(String user) throws Exception {
    var entries =
        new AccessControlEntryFilter("User:" + user, null, AclOperation.ANY, AclPermissionType.ANY);
    JavaClients.getResult(
        kafka
            .admin()
            .deleteAcls(List.of(new AclBindingFilter(ResourcePatternFilter.ANY, entries)))
            .all());
  }

  private static boolean isRefused(Map<String, String> credentials) throws InterruptedException {
    try (var admin =
        Admin.create(
            new JavaClients(ProxyRelease.BOOTSTRAP_SERVERS).config(Map.copyOf(credentials)))) {
      admin.describeCluster().clusterId().get();
      return false;
    } catch (ExecutionException e) {
      return e.getCause() instanceof SaslAuthenticationException;
    }
  }
}
