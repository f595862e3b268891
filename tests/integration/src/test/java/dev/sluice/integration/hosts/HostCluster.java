// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollMarks;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;

/**
 * A Kafka cluster under systemd on the {@link TestHosts}, with an operator who has followed the
 * roller's guides.
 *
 * <p>The operator's sudo rights, ACLs and {@code client.properties} are read from the guides, so a
 * test fails if a guide omits a permission. The operator reaches the brokers with SASL_SSL on port
 * 9092. The nodes and the test use plaintext listeners, whose principal is a super user.
 */
final class HostCluster implements AutoCloseable {

  static final String GETTING_STARTED = "docs/roller/getting-started.md";
  static final String SECURED_CLUSTERS = "docs/roller/secured-clusters.md";
  static final String WEEKLY_PATCHING = "docs/roller/weekly-patching.md";
  static final String MAINTENANCE = "docs/roller/maintenance.md";

  /** The options with which {@code sluice roll} reaches the cluster. */
  static final String KAFKA_OPTIONS =
      " --bootstrap-server kafka-1:9092,kafka-2:9092,kafka-3:9092"
          + " --command-config client.properties";

  /** Has three partitions, each with a replica on every broker. */
  static final String TOPIC = "payments";

  /** The brokers' private key and certificate chain. */
  static final String KEY_STORE = "/etc/kafka/keystore.pem";

  /** Only detects a hang. */
  static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final String CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";
  private static final String OPERATOR = "sluice";
  private static final String RUN_CLASS = "/opt/kafka/bin/kafka-run-class ";

  private final TestHosts hosts;
  private final List<HostNode> nodes;
  private final TestCertificateAuthority authority = TestCertificateAuthority.create("hosts");

  private HostCluster(TestHosts hosts, List<HostNode> nodes) {
    this.hosts = hosts;
    this.nodes = List.copyOf(nodes);
  }

  /** Starts the combined nodes 1 to 3, each as the unit {@code kafka} on its own host. */
  static HostCluster start(KafkaVersion version, String... properties) throws Exception {
    return start(
        version,
        List.of(
            HostNode.combined(1, UnitKind.SIMPLE),
            HostNode.combined(2, UnitKind.SIMPLE),
            HostNode.combined(3, UnitKind.SIMPLE)),
        properties);
  }

  /** Starts the nodes, with additional lines for their properties files. */
  static HostCluster start(KafkaVersion version, List<HostNode> nodes, String... properties)
      throws Exception {
    return start(TestHosts.DEBIAN_13, version, nodes, properties);
  }

  /** Starts the nodes on hosts that run the given Debian release. */
  static HostCluster start(
      String release, KafkaVersion version, List<HostNode> nodes, String... properties)
      throws Exception {
    warmUp();
    var hosts =
        TestHosts.boot(
            release,
            Map.of(
                "/opt/jdk", Path.of(System.getProperty("java.home")),
                "/opt/kafka/bin", TestHosts.SCRIPTS.resolve("kafka"),
                "/opt/kafka/libs", version.jarDirectory(),
                "/usr/local/lib/sluice", SluiceProcess.home()));
    var cluster = new HostCluster(hosts, nodes);
    try {
      for (var node : nodes) {
        cluster.install(node, String.join("\n", properties));
      }
      for (var node : nodes) {
        cluster.host(node.id()).run("systemctl enable --now " + node.unit());
      }
      cluster.createOperator();
      cluster.operator().callInNetwork(cluster::createKafkaUserAndTopic);
      return cluster;
    } catch (Exception | AssertionError e) {
      try (cluster) {
        throw e;
      }
    }
  }

  /**
   * Returns the operator's shell on {@code ops}. The home directory has {@code client.properties},
   * and a {@code policy.yaml} with short waits and long timeouts.
   */
  HostShell operator() {
    return host("ops").as(OPERATOR);
  }

  /** Returns a shell for root on the node's host. */
  HostShell host(int nodeId) {
    for (var node : nodes) {
      if (node.id() == nodeId) {
        return host(node.hostName());
      }
    }
    throw new IllegalArgumentException("The cluster has no node " + nodeId);
  }

  HostShell host(String name) {
    return hosts.host(name);
  }

  /** Returns the issuer of the brokers' certificates. */
  TestCertificateAuthority authority() {
    return authority;
  }

  /** Removes the operator's journal, and the marks of all journals. */
  void forgetRolls() throws Exception {
    operator().run("rm -rf .local/state");
    try (var admin = admin()) {
      RollMarks.clear(admin);
    }
  }

  /** Creates an admin client for a super user. */
  Admin admin() throws Exception {
    return operator().callInNetwork(() -> clients().admin());
  }

  /** Returns whether every replica of {@link #TOPIC} is in sync. */
  static boolean isInSync(Admin admin) throws Exception {
    return admin.describeTopics(List.of(TOPIC)).allTopicNames().get().values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .allMatch(partition -> partition.isr().size() == partition.replicas().size());
  }

  /** Creates a producer for a super user. */
  KafkaProducer<String, String> producer(Map<String, Object> overrides) throws Exception {
    return operator().callInNetwork(() -> clients().producer(overrides));
  }

  /** Returns how often systemd has started each node, by node ID. */
  Map<Integer, Integer> startCounts() throws IOException, InterruptedException {
    var counts = new TreeMap<Integer, Integer>();
    for (var node : nodes) {
      String script =
          "journalctl --sync; journalctl -q UNIT=%s.service JOB_TYPE=start JOB_RESULT=done | wc -l"
              .formatted(node.unit());
      counts.put(node.id(), Integer.valueOf(host(node.id()).run(script)));
    }
    return counts;
  }

  /** Returns the number of starts since the given counts, for each node that was started. */
  Map<Integer, Integer> startsSince(Map<Integer, Integer> earlierCounts)
      throws IOException, InterruptedException {
    var starts = startCounts();
    starts.replaceAll((id, count) -> count - earlierCounts.getOrDefault(id, 0));
    starts.values().removeIf(count -> count == 0);
    return starts;
  }

  /** Writes the guide's {@code client.properties} and its CA to the user's home directory. */
  void writeClientProperties(HostShell shell) throws InterruptedException {
    shell.write("ca.pem", authority.root().toPem());
    shell.write("client.properties", GuidePage.findBlock(GETTING_STARTED, "security.protocol="));
  }

  /** Replaces the node's keystore, which takes effect when the node restarts. */
  void installCertificate(HostNode node, Duration validity) throws InterruptedException {
    var certificate = authority.issueValidFor(validity, node.hostName(), "dns:" + node.hostName());
    host(node.id()).write(KEY_STORE, certificate.privateKeyToPem() + certificate.toPem());
  }

  /**
   * Halves the CPU time with which each of the tests' many commands starts. Only the first call
   * takes long.
   */
  private static synchronized void warmUp() throws Exception {
    try (var warmUp = SluiceProcess.start(SluiceProcess.home().resolve("bin/warm-up"))) {
      assertThat(warmUp.awaitExit()).as(warmUp::output).isZero();
    }
  }

  private void install(HostNode node, String extraProperties) throws Exception {
    var host = host(node.id());
    installCertificate(node, Duration.ofDays(7));
    host.write("/etc/kafka/ca.pem", authority.root().toPem());
    host.write(node.propertiesFile(), properties(node) + extraProperties + "\n");
    host.write(
        "/etc/systemd/system/" + node.unit() + ".service",
        """
        [Service]
        User=kafka
        LogsDirectory=%s
        TimeoutStopSec=5min
        %s

        [Install]
        WantedBy=multi-user.target
        """
            .formatted(
                node.unit(),
                node.kind().settings(RUN_CLASS + "kafka.Kafka " + node.propertiesFile())));
    host.run("id kafka || useradd --system --create-home kafka");
    host.run("install -d -m 700 -o kafka /var/lib/" + node.unit());
    String formatStorage =
        "kafka.tools.StorageTool format --cluster-id %s --config %s"
            .formatted(CLUSTER_ID, node.propertiesFile());
    host.as("kafka").run(RUN_CLASS + formatStorage);
  }

  private String properties(HostNode node) {
    var voters = new StringJoiner(",");
    for (var voter : nodes) {
      if (voter.isController()) {
        voters.add(voter.id() + "@" + voter.hostName() + ":9093");
      }
    }
    var listeners = new StringJoiner(",");
    if (node.isBroker()) {
      listeners.add("CLIENT://" + node.hostName() + ":9092");
      listeners.add("INTERNAL://" + node.internalAddress());
    }
    if (node.isController()) {
      listeners.add("CONTROLLER://" + node.hostName() + ":9093");
    } else {
      listeners.add("REPORTS://" + node.hostName() + ":9095");
    }
    int replicas = internalAddresses().size();
    return """
        node.id=%d
        process.roles=%s
        log.dirs=/var/lib/%s
        controller.quorum.voters=%s
        listeners=%s
        offsets.topic.replication.factor=%d
        min.insync.replicas=%d
        ssl.keystore.location=%s
        ssl.keystore.type=PEM
        controller.listener.names=CONTROLLER
        inter.broker.listener.name=INTERNAL
        listener.security.protocol.map=CLIENT:SASL_SSL,INTERNAL:PLAINTEXT,REPORTS:PLAINTEXT,CONTROLLER:PLAINTEXT
        listener.name.client.sasl.enabled.mechanisms=SCRAM-SHA-512
        listener.name.client.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
        authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
        super.users=User:ANONYMOUS
        # For a small, busy machine:
        num.io.threads=4
        offsets.topic.num.partitions=3
        log.cleaner.dedupe.buffer.size=8388608
        broker.session.timeout.ms=8000
        replica.lag.time.max.ms=8000
        broker.heartbeat.interval.ms=500
        controller.quorum.fetch.timeout.ms=4000
        initial.broker.registration.timeout.ms=300000
        """
        .formatted(
            node.id(),
            node.roles(),
            node.unit(),
            voters,
            listeners,
            replicas,
            Math.max(1, replicas - 1),
            KEY_STORE);
  }

  private void createOperator() throws Exception {
    String setUp =
        """
        id sluice || useradd --create-home --shell /bin/bash sluice
        ln -sf /usr/local/lib/sluice/bin/sluice /usr/local/bin/
        """;
    host("ops").run(setUp);
    var operator = operator();
    operator.run("ssh-keygen -t ed25519 -N '' -f ~/.ssh/id_ed25519");
    operator.run("echo \"* $(cat /etc/ssh/ssh_host_ed25519_key.pub)\" > .ssh/known_hosts");
    // The default key exchange costs much more CPU time.
    operator.write(".ssh/config", "KexAlgorithms curve25519-sha256\n");
    operator.write("policy.yaml", RollTestHarness.PLAN_POLICY);
    writeClientProperties(operator);

    String publicKey = operator.run("cat .ssh/id_ed25519.pub");
    String sudoers = GuidePage.findBlock(GETTING_STARTED, "NOPASSWD");
    for (var node : nodes) {
      var host = host(node.id());
      host.run(setUp);
      host.as(OPERATOR).write(".ssh/authorized_keys", publicKey + "\n");
      host.write("/etc/sudoers.d/" + node.unit(), sudoers.replace("kafka", node.unit()) + "\n");
      host.run(
          "cd /usr/local/lib/sluice; " + GuidePage.findBlock(WEEKLY_PATCHING, "hosts/patch-host"));
      host.write("/etc/sudoers.d/reboot", GuidePage.findBlock(WEEKLY_PATCHING, "NOPASSWD") + "\n");
    }
  }

  /** Returns the name of the topic. Must be called in the hosts' network. */
  private String createKafkaUserAndTopic() throws Exception {
    var brokers = internalAddresses();
    try (var admin = clients().admin()) {
      await("all brokers")
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> admin.describeCluster().nodes().get().size() == brokers.size());
      var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
      var user = new UserScramCredentialUpsertion(OPERATOR, credential, "change-me");
      JavaClients.getResult(admin.alterUserScramCredentials(List.of(user)).all());
    }
    String commands = GuidePage.findBlock(SECURED_CLUSTERS, "kafka-acls.sh").replace("\\\n", "");
    for (String command : commands.lines().toList()) {
      var arguments =
          command
              .replaceAll("kafka-acls.sh |--command-config admin.properties |'", "")
              .replace("kafka-1:9092", brokers.getFirst())
              .split(" +", -1);
      var result = Subprocess.runKafkaTool("org.apache.kafka.tools.AclCommand", "", arguments);
      assertThat(result.exitStatus()).as(result.output()).isZero();
    }
    // Brokers apply metadata in order, so a broker that has the topic also has the user and ACLs.
    clients().createTopic(TOPIC, 3, brokers.size());
    return TOPIC;
  }

  private JavaClients clients() {
    return new JavaClients(String.join(",", internalAddresses()));
  }

  private List<String> internalAddresses() {
    var addresses = new ArrayList<String>();
    for (var node : nodes) {
      if (node.isBroker()) {
        addresses.add(node.internalAddress());
      }
    }
    return addresses;
  }

  /** Saves the hosts' logs in {@code target/host-logs}, and removes the hosts. */
  @Override
  public void close() throws IOException {
    try (hosts) {
      var dir = Files.createTempDirectory(Files.createDirectories(Path.of("target/host-logs")), "");
      System.out.println("The logs of the hosts are in " + dir);
      for (String name : List.of("ops", "kafka-1", "kafka-2", "kafka-3")) {
        String log = host(name).run("journalctl; find /var/log -name server.log -exec cat {} +");
        Files.writeString(dir.resolve(name + ".log"), log);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
