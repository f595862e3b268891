package dev.sluice.integration;

import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import dev.sluice.localcluster.LocalNodeConfig;
import dev.sluice.localcluster.ProcessRole;
import dev.sluice.localcluster.TestCertificateAuthority;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;

/**
 * A local cluster of unmodified Kafka that is configured like a production cluster.
 *
 * <p>It has brokers 1 to 3 and the dedicated controller 101. Clients use SASL_SSL, and the
 * controller listener uses SASL_PLAINTEXT. The standard authorizer denies everything to the {@link
 * #USERS} until a test calls {@link #allow}. An operator has already made dynamic cluster-wide and
 * per-broker settings.
 *
 * <p>{@code kafka().bootstrapServers()} is the inter-broker listener, whose principal is a super
 * user. Use it only to set up and observe a test, as {@link #admin()} and {@link IsrWatch} do.
 */
final class SecuredCluster implements AutoCloseable {

  static final List<Integer> BROKER_IDS = List.of(1, 2, 3);
  static final int CONTROLLER_ID = 101;
  static final List<String> USERS = List.of("app", "tenant", "roller", "restricted");
  static final String PASSWORD = "test-password";
  static final ResourcePattern CLUSTER =
      new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);

  /** The operator's dynamic settings by broker ID; the empty ID is the cluster-wide default. */
  private static final Map<String, Map<String, String>> OPERATOR_CONFIGS =
      Map.of(
          "", Map.of("log.retention.ms", "2592000000", "min.insync.replicas", "2"),
          "2", Map.of("log.cleaner.backoff.ms", "20000"));

  private static final String CLIENT_LISTENER = "CLIENT";
  private static final String NODE_USER = "kafka";

  private final EmbeddedCluster kafka;
  private final TestCertificateAuthority authority;
  private final Path directory;
  private final Admin admin;

  private SecuredCluster(
      EmbeddedCluster kafka, TestCertificateAuthority authority, Path directory) {
    this.kafka = kafka;
    this.authority = authority;
    this.directory = directory;
    this.admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()));
  }

  /** Starts a cluster whose nodes all run one version. Keys are written to the directory. */
  static SecuredCluster start(Path directory, KafkaVersion version) throws Exception {
    return start(directory, _ -> version, UnaryOperator.identity());
  }

  /** Starts a cluster with a version for each node ID and additional static settings. */
  static SecuredCluster start(
      Path directory,
      IntFunction<KafkaVersion> versions,
      UnaryOperator<LocalClusterConfig> customizer)
      throws Exception {
    var authority = TestCertificateAuthority.create(directory, "secured-cluster");
    var nodes = new ArrayList<LocalNodeConfig>();
    for (int id : BROKER_IDS) {
      nodes.add(
          new LocalNodeConfig(id, Set.of(ProcessRole.BROKER), versions.apply(id).classpath()));
    }
    nodes.add(
        new LocalNodeConfig(
            CONTROLLER_ID,
            Set.of(ProcessRole.CONTROLLER),
            versions.apply(CONTROLLER_ID).classpath()));
    var oldest = Collections.min(nodes.stream().map(node -> versions.apply(node.id())).toList());
    authority.root().certificates(directory.resolve("ca.crt"));
    var keyStore =
        authority
            .issue("broker", "ip:127.0.0.1", "dns:localhost")
            .store(directory.resolve("broker.p12"), "PKCS12", PASSWORD);
    var accounts =
        Stream.concat(Stream.of(NODE_USER), USERS.stream())
            .map(user -> " user_%s=\"%s\"".formatted(user, PASSWORD))
            .collect(Collectors.joining());
    var plan =
        RollBench.quick(LocalClusterConfig.of(nodes))
            .withMetadataVersion(oldest.release())
            .withListener(CLIENT_LISTENER, "SASL_SSL")
            .withProperty(
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,CLIENT:SASL_SSL,CONTROLLER:SASL_PLAINTEXT")
            .withProperty("ssl.keystore.location", keyStore.toString())
            .withProperty("ssl.keystore.password", PASSWORD)
            .withProperty("sasl.enabled.mechanisms", "PLAIN")
            .withProperty("sasl.mechanism.controller.protocol", "PLAIN")
            .withProperty(
                "listener.name.client.plain.sasl.jaas.config", jaasConfig(NODE_USER, accounts))
            .withProperty(
                "listener.name.controller.plain.sasl.jaas.config", jaasConfig(NODE_USER, accounts))
            .withProperty(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
            .withProperty("super.users", "User:ANONYMOUS;User:" + NODE_USER)
            .withProperty("auto.create.topics.enable", "false")
            .withProperty("log.retention.hours", "168");
    var cluster =
        new SecuredCluster(EmbeddedCluster.start(customizer.apply(plan)), authority, directory);
    try {
      cluster.applyOperatorConfigs();
      return cluster;
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  EmbeddedCluster kafka() {
    return kafka;
  }

  /** Returns a super user's client, which is closed with the cluster. */
  Admin admin() {
    return admin;
  }

  /** Returns the CA that signed the brokers' certificate and that clients trust. */
  TestCertificateAuthority authority() {
    return authority;
  }

  /** Returns the CA certificate in PEM format. */
  Path caCertificate() {
    return directory.resolve("ca.crt");
  }

  /** Returns the addresses of the SASL_SSL listener. */
  String bootstrapServers() {
    return kafka.bootstrapServers(CLIENT_LISTENER);
  }

  /** Returns a user's security settings for the brokers. */
  Map<String, String> clientConfig(String user) {
    var config = new HashMap<>(controllerClientConfig(user));
    config.put("security.protocol", "SASL_SSL");
    config.put("ssl.truststore.type", "PEM");
    config.put("ssl.truststore.location", caCertificate().toString());
    return config;
  }

  /** Returns a user's security settings for the controller. */
  Map<String, String> controllerClientConfig(String user) {
    return Map.of(
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "PLAIN",
        "sasl.jaas.config",
        jaasConfig(user, ""));
  }

  /** Writes client settings to a new properties file. */
  Path writeProperties(Map<String, String> config) throws IOException {
    var properties = new Properties();
    properties.putAll(config);
    var file = Files.createTempFile(directory, "client", ".properties");
    try (var out = Files.newOutputStream(file)) {
      properties.store(out, null);
    }
    return file;
  }

  static ResourcePattern topic(String name) {
    return new ResourcePattern(ResourceType.TOPIC, name, PatternType.LITERAL);
  }

  static ResourcePattern group(String name) {
    return new ResourcePattern(ResourceType.GROUP, name, PatternType.LITERAL);
  }

  /** Grants operations to a user and waits until every running broker enforces the new ACLs. */
  void allow(String user, ResourcePattern resource, AclOperation... operations) throws Exception {
    var acls =
        Stream.of(operations)
            .map(
                operation ->
                    new AclBinding(
                        resource,
                        new AccessControlEntry(
                            "User:" + user, "*", operation, AclPermissionType.ALLOW)))
            .toList();
    Clients.done(admin.createAcls(acls).all());
    awaitMetadataPropagation();
  }

  /** Creates a topic with three replicas and one partition led by each broker. */
  void createTopic(String name) throws Exception {
    var assignments = Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2));
    Clients.done(admin.createTopics(List.of(new NewTopic(name, assignments))).all());
    awaitMetadataPropagation();
  }

  /** Returns all dynamic broker settings by broker ID; the empty ID is the cluster-wide default. */
  Map<String, Map<String, String>> dynamicConfigs() throws Exception {
    var resources =
        Stream.concat(Stream.of(""), BROKER_IDS.stream().map(String::valueOf))
            .map(SecuredCluster::brokerResource)
            .toList();
    var configs = new TreeMap<String, Map<String, String>>();
    Clients.done(admin.describeConfigs(resources).all())
        .forEach(
            (resource, config) -> {
              var source =
                  resource.isDefault()
                      ? ConfigEntry.ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG
                      : ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG;
              configs.put(
                  resource.name(),
                  config.entries().stream()
                      .filter(entry -> entry.source() == source)
                      .collect(
                          Collectors.toMap(
                              ConfigEntry::name, entry -> String.valueOf(entry.value()))));
            });
    return configs;
  }

  /** Waits until every running broker has applied the metadata changes made so far. */
  void awaitMetadataPropagation() throws Exception {
    // Brokers apply the metadata log in order, and ACLs last within a batch, so a new ACL serves as
    // a marker.
    var marker =
        new AclBinding(
            group("marker-" + UUID.randomUUID()),
            new AccessControlEntry(
                "User:" + NODE_USER, "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
    Clients.done(admin.createAcls(List.of(marker)).all());
    var request = new DescribeAclsRequest.Builder(marker.toFilter()).build((short) 2);
    for (int id : BROKER_IDS) {
      var broker = kafka.server(id);
      if (broker.alive() && !broker.facts().paused()) {
        await("metadata on broker " + id)
            .atMost(Clients.PATIENCE)
            .pollInterval(Duration.ofMillis(20))
            .until(() -> hasAcl(broker.brokerAddress().orElseThrow(), request));
      }
    }
  }

  /** Uses a socket because the admin client cannot direct this request to a particular broker. */
  private static boolean hasAcl(String address, DescribeAclsRequest request) throws IOException {
    var header = new RequestHeader(request.apiKey(), request.version(), "secured-cluster", 1);
    var bytes = Utils.toArray(request.serializeWithHeader(header));
    try (var socket = new Socket(Utils.getHost(address), Utils.getPort(address))) {
      socket.setSoTimeout((int) Clients.PATIENCE.toMillis());
      socket
          .getOutputStream()
          .write(
              ByteBuffer.allocate(Integer.BYTES + bytes.length)
                  .putInt(bytes.length)
                  .put(bytes)
                  .array());
      var in = new DataInputStream(socket.getInputStream());
      var response =
          AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
      return !((DescribeAclsResponse) response).acls().isEmpty();
    }
  }

  private void applyOperatorConfigs() throws Exception {
    var changes = new HashMap<ConfigResource, Collection<AlterConfigOp>>();
    OPERATOR_CONFIGS.forEach(
        (id, config) ->
            changes.put(
                brokerResource(id),
                config.entrySet().stream()
                    .map(
                        entry ->
                            new AlterConfigOp(
                                new ConfigEntry(entry.getKey(), entry.getValue()),
                                AlterConfigOp.OpType.SET))
                    .toList()));
    Clients.done(admin.incrementalAlterConfigs(changes).all());
    awaitMetadataPropagation();
  }

  private static ConfigResource brokerResource(String id) {
    return new ConfigResource(ConfigResource.Type.BROKER, id);
  }

  private static String jaasConfig(String user, String accounts) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required"
        + " username=\"%s\" password=\"%s\"%s;".formatted(user, PASSWORD, accounts);
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    kafka.close();
  }
}
