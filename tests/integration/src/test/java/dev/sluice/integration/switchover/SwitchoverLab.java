package dev.sluice.integration.switchover;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.ExternalClientCredentials;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.mirror.LocalMirror;
import dev.sluice.localcluster.mirror.MirroredClusters;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.switchover.protocol.ControlRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The two clusters and the mirror that the tests of a class use one after another. Each {@link
 * SwitchoverScenario} leaves both clusters without topics.
 */
final class SwitchoverLab implements AutoCloseable {

  /** Keeps several labs from running at once, which would leave none enough CPU time. */
  static final String LOCK = "switchover";

  static final String APP = "app";
  static final String DISCOVERY = "discovery";
  static final String OPERATOR = "operator";

  /** The start of every tenant's prefix. */
  static final String TENANTS = "tenant-";

  static final String PASSWORD = "switchover-secret";
  private static final String SECURED_LISTENER = "CLIENT";

  private final MirroredClusters clusters;
  private final KafkaVersion sourceVersion;
  private final Optional<Path> keys;
  private final Admin sourceAdmin;
  private final Admin targetAdmin;

  private SwitchoverLab(
      MirroredClusters clusters, KafkaVersion sourceVersion, Optional<Path> keys) {
    this.clusters = clusters;
    this.sourceVersion = sourceVersion;
    this.keys = keys;
    sourceAdmin = new JavaClients(clusters.source().bootstrapServers()).admin();
    targetAdmin = new JavaClients(clusters.target().bootstrapServers()).admin();
  }

  private SwitchoverLab(SwitchoverLab forward) {
    clusters =
        new MirroredClusters(
            /* source= */ forward.target(), /* target= */ forward.source(), forward.mirror());
    sourceVersion = KafkaVersion.V4_4;
    keys = forward.keys;
    sourceAdmin = forward.targetAdmin;
    targetAdmin = forward.sourceAdmin;
  }

  /** Returns a view in which the clusters have exchanged their roles. Do not close it. */
  SwitchoverLab reversed() {
    return new SwitchoverLab(this);
  }

  static SwitchoverLab small() throws Exception {
    return new SwitchoverLab(
        MirroredClusters.startSmall(KafkaVersion.V4_4.classpath(), mirrorClasspath()),
        KafkaVersion.V4_4,
        Optional.empty());
  }

  /**
   * Starts combined nodes 1 to 3 as the source and 2 to 4 as the target, with TLS, SASL and ACLs.
   */
  static SwitchoverLab secured(KafkaVersion sourceVersion, Path keys) throws Exception {
    return secured(
        sourceVersion,
        keys,
        securedConfig(1, 3, sourceVersion, keys),
        securedConfig(2, 4, KafkaVersion.V4_4, keys));
  }

  /** Starts two variants of {@link #securedConfig}. */
  static SwitchoverLab secured(
      KafkaVersion sourceVersion, Path keys, LocalClusterConfig source, LocalClusterConfig target)
      throws Exception {
    var authority = TestCertificateAuthority.create("switchover");
    authority.root().writeCertificateChain(keys.resolve("ca.crt"));
    var certificate = authority.issue("lab", "ip:127.0.0.1");
    certificate.writeKeyStore(keys.resolve("lab.p12"), "PKCS12", PASSWORD);
    certificate.writeCertificateChain(keys.resolve("lab.crt"));
    certificate.writePrivateKey(keys.resolve("lab.key"));
    var clusters =
        MirroredClusters.start(
            source, target, mirrorClasspath(), SECURED_LISTENER, clientConfig(OPERATOR, keys));
    var lab = new SwitchoverLab(clusters, sourceVersion, Optional.of(keys));
    try {
      getResult(lab.sourceAdmin.createAcls(acls()).all());
      getResult(lab.targetAdmin.createAcls(acls()).all());
      return lab;
    } catch (Throwable t) {
      lab.close();
      throw t;
    }
  }

  private static KafkaClasspath mirrorClasspath() {
    return KafkaClasspath.of(Path.of("../../tools/local-cluster/mirror-maker/target/kafka"));
  }

  /** The plaintext listener's principal is a super user, for the brokers and the test itself. */
  static LocalClusterConfig securedConfig(
      int firstId, int lastId, KafkaVersion version, Path keys) {
    var nodes =
        IntStream.rangeClosed(firstId, lastId)
            .mapToObj(id -> new LocalNodeConfig(id, Set.of(ProcessRole.values())))
            .toList();
    var accounts =
        Stream.of(APP, DISCOVERY, OPERATOR)
            .map(user -> " user_%s=\"%s\"".formatted(user, PASSWORD))
            .collect(Collectors.joining());
    return LocalClusterConfig.of(nodes)
        .withClasspath(version.classpath())
        .withListener(SECURED_LISTENER, "SASL_SSL")
        .withProperty("ssl.keystore.location", keys.resolve("lab.p12").toString())
        .withProperty("ssl.keystore.password", PASSWORD)
        .withProperty("sasl.enabled.mechanisms", "PLAIN")
        .withProperty("listener.name.client.plain.sasl.jaas.config", jaasConfig(accounts))
        .withProperty(
            "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .withProperty("super.users", "User:ANONYMOUS")
        .withProperty("auto.create.topics.enable", "false");
  }

  private static List<AclBinding> acls() {
    var acls = new ArrayList<AclBinding>();
    acls.add(allow(OPERATOR, SecuredCluster.CLUSTER, AclOperation.ALL));
    for (var type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      acls.add(
          allow(OPERATOR, new ResourcePattern(type, "*", PatternType.LITERAL), AclOperation.ALL));
    }
    for (var prefix : List.of(TENANTS, AuditRunId.PREFIX)) {
      acls.add(allow(APP, prefixed(ResourceType.TOPIC, prefix), AclOperation.ALL));
      acls.add(allow(APP, prefixed(ResourceType.GROUP, prefix), AclOperation.ALL));
    }
    acls.add(
        allow(
            DISCOVERY,
            prefixed(ResourceType.TOPIC, ControlRecord.TOPIC_PREFIX),
            AclOperation.READ));
    return acls;
  }

  private static ResourcePattern prefixed(ResourceType type, String prefix) {
    return new ResourcePattern(type, prefix, PatternType.PREFIXED);
  }

  static AclBinding allow(String user, ResourcePattern resource, AclOperation operation) {
    return new AclBinding(
        resource, new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
  }

  private static String jaasConfig(String options) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required" + options + ";";
  }

  private static Map<String, String> clientConfig(String user, Path keys) {
    return Map.of(
        "security.protocol", "SASL_SSL",
        "sasl.mechanism", "PLAIN",
        "sasl.jaas.config",
            jaasConfig(" username=\"%s\" password=\"%s\"".formatted(user, PASSWORD)),
        "ssl.truststore.type", "PEM",
        "ssl.truststore.location", keys.resolve("ca.crt").toString());
  }

  /** Returns a user's security settings, for both clusters and for the proxy. */
  Map<String, String> clientConfig(String user) {
    return keys.map(dir -> clientConfig(user, dir)).orElse(Map.of());
  }

  AuditConfig auditConfig(String bootstrapServers) {
    var config =
        AuditConfig.of(bootstrapServers)
            .withClientsDir(DeliveryAudits.CLIENTS_DIR)
            .withClientConfigs(clientConfig(APP));
    return keys.map(
            dir ->
                config.withSecurity(
                    new ExternalClientCredentials(
                        dir.resolve("ca.crt"),
                        dir.resolve("lab.crt"),
                        dir.resolve("lab.key"),
                        "PLAIN",
                        APP,
                        PASSWORD)))
        .orElse(config);
  }

  /** Returns the addresses that the proxy, the commands and the mirror use. */
  String servers(LocalCluster kafka) {
    return keys.isPresent() ? kafka.bootstrapServers(SECURED_LISTENER) : kafka.bootstrapServers();
  }

  /** Returns the value of an instance's {@code targetCluster} or {@code switchover.to}. */
  String upstreamYaml(LocalCluster kafka) {
    return "{ bootstrapServers: '%s'%s }"
        .formatted(
            servers(kafka),
            keys.map(
                    dir ->
                        ", tls: { trust: { storeFile: '%s' } }, discovery: { propertiesFile: '%s' }"
                            .formatted(dir.resolve("ca.crt"), writeProperties(DISCOVERY, dir)))
                .orElse(""));
  }

  /** Returns the value of the command's {@code source} or {@code target}. */
  String commandYaml(LocalCluster kafka) {
    return "{ bootstrapServers: '%s'%s }"
        .formatted(
            servers(kafka),
            keys.map(dir -> ", propertiesFile: '%s'".formatted(writeProperties(OPERATOR, dir)))
                .orElse(""));
  }

  /** Returns the gateway's {@code tls} setting, or an empty string. */
  String gatewayTlsYaml() {
    return keys.map(
            dir ->
                "tls: { key: { certificateFile: '%s', privateKeyFile: '%s' } }"
                    .formatted(dir.resolve("lab.crt"), dir.resolve("lab.key")))
        .orElse("");
  }

  private static Path writeProperties(String user, Path keys) {
    var file = keys.resolve(user + ".properties");
    var lines =
        clientConfig(user, keys).entrySet().stream()
            .map(entry -> entry.getKey() + "=" + entry.getValue())
            .toList();
    try {
      return Files.exists(file) ? file : Files.write(file, lines);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static boolean containsSecret(String text) {
    return text.contains(PASSWORD);
  }

  MirroredClusters clusters() {
    return clusters;
  }

  LocalCluster source() {
    return clusters.source();
  }

  LocalCluster target() {
    return clusters.target();
  }

  LocalMirror mirror() {
    return clusters.mirror();
  }

  KafkaVersion sourceVersion() {
    return sourceVersion;
  }

  Admin sourceAdmin() {
    return sourceAdmin;
  }

  Admin targetAdmin() {
    return targetAdmin;
  }

  /** Returns a cluster's topics without Kafka's internal ones and those of the two logs. */
  static Set<String> topics(Admin admin) throws Exception {
    var topics = new TreeSet<>(getResult(admin.listTopics().names()));
    topics.removeIf(topic -> topic.startsWith(ControlRecord.TOPIC_PREFIX));
    return topics;
  }

  static Map<TopicPartition, Long> offsets(Admin admin, Collection<String> topics, OffsetSpec spec)
      throws Exception {
    var specs = new HashMap<TopicPartition, OffsetSpec>();
    for (var topic : getResult(admin.describeTopics(topics).allTopicNames()).values()) {
      topic
          .partitions()
          .forEach(
              partition ->
                  specs.put(new TopicPartition(topic.name(), partition.partition()), spec));
    }
    var offsets = new HashMap<TopicPartition, Long>();
    getResult(admin.listOffsets(specs).all())
        .forEach((partition, result) -> offsets.put(partition, result.offset()));
    return offsets;
  }

  /** Deletes the two logs too, so that the whole cluster can be moved again. */
  void deleteTopics() throws Exception {
    for (var admin : List.of(sourceAdmin, targetAdmin)) {
      await("the deletion of all topics")
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptions()
          .until(
              () -> {
                var topics = getResult(admin.listTopics().names());
                getResult(admin.deleteTopics(topics).all());
                return topics.isEmpty();
              });
    }
  }

  @Override
  public void close() {
    try (clusters) {
      sourceAdmin.close(Duration.ZERO);
      targetAdmin.close(Duration.ZERO);
    }
  }
}
