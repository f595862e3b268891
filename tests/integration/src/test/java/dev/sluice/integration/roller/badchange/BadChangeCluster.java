// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.badchange;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static java.util.Objects.requireNonNull;

import dev.sluice.audit.Audit;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;

/**
 * A secured cluster whose brokers receive a {@link BadChange} under client load. Sluice and the
 * test's own observations use a second SASL_SSL listener, as an operator's tools often do.
 */
final class BadChangeCluster implements AutoCloseable {

  static final String CLIENT_MECHANISMS = "listener.name.client.sasl.enabled.mechanisms";
  static final String CLIENT_ACCOUNTS = "listener.name.client.plain.sasl.jaas.config";
  static final String ALLOW_WITHOUT_ACL = "allow.everyone.if.no.acl.found";
  static final List<Integer> BROKER_IDS = List.of(1, 2, 3);

  private static final String ADMIN_LISTENER = "ADMIN";
  private static final String PROTOCOL_MAP = "listener.security.protocol.map";
  private static final String APP = "app";
  private static final String ROLLER = "roller";
  private static final String TOPIC = "orders";

  private final SecuredCluster cluster;
  private final Path dir;
  private final Admin admin;

  private BadChangeCluster(SecuredCluster cluster, Path dir) {
    this.cluster = cluster;
    this.dir = dir;
    this.admin =
        Admin.create(
            new JavaClients(adminServers()).config(Map.copyOf(cluster.clientConfig(ROLLER))));
  }

  /** Starts a cluster whose files are in a new directory below the given one. */
  static BadChangeCluster start(Path parent, KafkaVersion version) throws Exception {
    var dir = Files.createTempDirectory(parent, "cluster");
    var cluster = SecuredCluster.start(dir, _ -> version, BadChangeCluster::customize);
    try {
      new SecuredRoller(cluster, dir, ROLLER).grantTopicAndClusterAcls();
      cluster.allow(ROLLER, SecuredCluster.topic("sluice-canary"), AclOperation.CREATE);
      // Groups have no ACLs, so the clients depend on the authorizer's default.
      cluster.allow(APP, SecuredCluster.topic("*"), AclOperation.READ, AclOperation.WRITE);
      cluster.createTopic(TOPIC);
      for (int id : BROKER_IDS) {
        Files.copy(cluster.kafka().node(id).propertiesFile(), dir.resolve(id + ".properties"));
      }
      return new BadChangeCluster(cluster, dir);
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  private static LocalClusterConfig customize(LocalClusterConfig config) {
    return config
        .withListener(ADMIN_LISTENER, "SASL_SSL")
        .withProperty(PROTOCOL_MAP, config.properties().get(PROTOCOL_MAP) + ",ADMIN:SASL_SSL")
        .withProperty(
            "listener.name.admin.plain.sasl.jaas.config",
            requireNonNull(config.properties().get(CLIENT_ACCOUNTS)))
        .withProperty(CLIENT_MECHANISMS, "PLAIN,SCRAM-SHA-512")
        .withProperty(
            "listener.name.client.scram-sha-512.sasl.jaas.config",
            "org.apache.kafka.common.security.scram.ScramLoginModule required;")
        .withProperty(ALLOW_WITHOUT_ACL, "true")
        // The published results are for Kafka's default, which the fixtures shorten.
        .withProperty("replica.lag.time.max.ms", "30000")
        .withProperty("auto.leader.rebalance.enable", "false");
  }

  LocalCluster kafka() {
    return cluster.kafka();
  }

  Path dir() {
    return dir;
  }

  Map<String, Map<String, String>> dynamicConfigs() throws Exception {
    return cluster.dynamicConfigs();
  }

  void apply(BadChange change) throws IOException {
    for (int id : BROKER_IDS) {
      change.apply(kafka().node(id), cluster.authority());
    }
  }

  /** Returns a shell command that restores the file of broker {@code {id}}. */
  String restoreCommand() {
    return "cp '%s/{id}.properties' '%s/server-{id}/server.properties'"
        .formatted(dir, kafka().dir());
  }

  void restoreFile(int id) throws IOException {
    Files.copy(
        dir.resolve(id + ".properties"),
        kafka().node(id).propertiesFile(),
        StandardCopyOption.REPLACE_EXISTING);
  }

  /** Starts a producer with {@code acks=all} and a consumer group, independent of Sluice. */
  Audit startLoad() throws InterruptedException {
    var audit =
        DeliveryAudits.start(
            DeliveryAudits.lightConfig(
                    cluster.bootstrapServers(),
                    kafka().bootstrapServers(),
                    ClientSelection.parse("java-classic"))
                .withClientConfigs(cluster.clientConfig(APP))
                .withLoad(new LoadProfile(10, 200)));
    audit.enterPhase(AuditPhase.EVENT);
    return audit;
  }

  /** Returns a platform that restarts each broker whose file has changed. */
  String platform() throws IOException {
    return CommandPlatformConfig.yaml(kafka(), dir);
  }

  /**
   * Returns a section that compares each node with a copy of its file. The copies omit the values
   * that Kafka hides, because hashing them is slow by design.
   */
  String configurationSection() throws IOException {
    var hidden = new TreeSet<String>();
    for (var node : kafka().nodes()) {
      var properties = node.properties();
      properties.stringPropertyNames().stream()
          .filter(key -> key.matches(".*(password|jaas.config|super.users|acl.found)"))
          .forEach(hidden::add);
      hidden.forEach(properties::remove);
      try (var out = Files.newOutputStream(dir.resolve("desired-" + node.id()))) {
        properties.store(out, null);
      }
    }
    return "configuration: { file: '%s/desired-{id}', ignored: %s }\n".formatted(dir, hidden);
  }

  String adminServers() {
    return kafka().bootstrapServers(ADMIN_LISTENER);
  }

  String clientServers() {
    return cluster.bootstrapServers();
  }

  /** Returns the options with which Sluice reaches the controller. */
  List<String> controllerOptions() throws IOException {
    return List.of(
        "--bootstrap-controller=" + kafka().controllerBootstrapServers(),
        "--controller-command-config="
            + cluster.writeProperties(cluster.controllerClientConfig(ROLLER)));
  }

  /** Returns the option for a canary with the same user and listener as the load. */
  String canaryOption() throws IOException {
    var config = new HashMap<>(cluster.clientConfig(APP));
    config.put("bootstrap.servers", clientServers());
    return "--canary="
        + Files.move(
            cluster.writeProperties(config),
            dir.resolve("client.properties"),
            StandardCopyOption.REPLACE_EXISTING);
  }

  /** Starts a {@code sluice roll} command. All commands share one journal. */
  SluiceProcess sluice(String command, String yaml, String bootstrapServers, List<String> options)
      throws IOException {
    var arguments =
        Stream.of(
            "roll",
            command,
            "--config=" + Files.writeString(dir.resolve("roll.yaml"), yaml),
            "--state-dir=" + dir.resolve("state"),
            "--bootstrap-server=" + bootstrapServers,
            "--command-config=" + cluster.writeProperties(cluster.clientConfig(ROLLER)));
    return SluiceProcess.start(Stream.concat(arguments, options.stream()).toArray(String[]::new));
  }

  /** Returns whether every replica of every partition is in sync. */
  boolean isFullyReplicated() throws InterruptedException {
    try {
      var names = getResult(admin.listTopics(new ListTopicsOptions().listInternal(true)).names());
      return getResult(admin.describeTopics(names).allTopicNames()).values().stream()
          .flatMap(topic -> topic.partitions().stream())
          .allMatch(partition -> partition.isr().size() == partition.replicas().size());
    } catch (ExecutionException | TimeoutException _) {
      return false;
    }
  }

  /** Returns why a new client cannot produce to every partition and commit, or empty if it can. */
  Optional<String> findClientFailure() throws InterruptedException {
    var clients = new JavaClients(clientServers());
    Map<String, Object> config = Map.copyOf(cluster.clientConfig(APP));
    var producer = clients.producer(config);
    var consumer = clients.consumer(TOPIC, config);
    try {
      for (var partition : producer.partitionsFor(TOPIC)) {
        var written =
            producer
                .send(new ProducerRecord<>(TOPIC, partition.partition(), "key", "x".repeat(200)))
                .get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        consumer.commitSync(
            Map.of(
                new TopicPartition(TOPIC, written.partition()),
                new OffsetAndMetadata(written.offset())));
      }
      return Optional.empty();
    } catch (ExecutionException | TimeoutException | KafkaException e) {
      return Optional.of(e.toString());
    } finally {
      producer.close(Duration.ZERO);
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    cluster.close();
  }
}
