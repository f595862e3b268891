// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.integration.fixture.TlsProxyConfigs;
import dev.sluice.localcluster.ports.KafkaSockets;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.api.ShortCircuit;
import dev.sluice.proxy.filter.builtin.prefix.TopicPrefixFilterFactory;
import dev.sluice.proxy.filter.builtin.produce.ProduceValidationFilterFactory;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.DecodedResponse;
import dev.sluice.proxy.protocol.EarlyResponses;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.login.ScramVerifier;
import dev.sluice.proxy.runtime.login.UsersFile;
import dev.sluice.proxy.runtime.tls.FileReference;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the responses that the proxy and its filters create with those of a real broker in the
 * same situation, field by field and in every version. The text of an error is not compared.
 */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class ProxyResponsesIT {
  private static final ByteBufAllocator HEAP = new UnpooledByteBufAllocator(false);

  private final SecuredCluster cluster;
  private final String user;
  private final String topic;
  private final FieldValues values;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final List<String> differences = new ArrayList<>();
  private int comparisons;

  /** Creates a compacted topic on broker 1, and a user without permissions. */
  ProxyResponsesIT(SharedSecuredClusters clusters) throws Exception {
    cluster = clusters.get(KafkaVersion.V4_4);
    user = cluster.newUser();
    topic = "responses-" + user;
    var newTopic =
        new NewTopic(topic, Map.of(0, List.of(1))).configs(Map.of("cleanup.policy", "compact"));
    var id = JavaClients.getResult(cluster.admin().createTopics(List.of(newTopic)).topicId(topic));
    cluster.awaitMetadataPropagation();
    values =
        ValidRequests.DEFAULTS
            .withAll(ValidRequests.topic(topic, id))
            .withEach(topic, "groupId", "transactionalId")
            .with("SessionTimeoutMs", 10_000, "BrokerId", 99, "ValidateOnly", true)
            .with("MemberId", Uuid.randomUuid().toString(), "Topology", FieldValues.NONE);
  }

  @AfterEach
  void assertNoDifferences() throws Exception {
    for (var resource : resources) {
      resource.close();
    }
    assertThat(differences).isEmpty();
    assertThat(comparisons).isPositive();
  }

  @Test
  void shouldAnswerIncrementalFetchLikeIdleBroker() throws Exception {
    var leader = broker(1);
    for (short version = 7; version <= ApiKeys.FETCH.latestVersion(); version++) {
      var full = request(ApiKeys.FETCH, version, values.with("SessionEpoch", 0));
      int session = ((FetchResponseData) leader.sendAndReceive(full, version)).sessionId();
      var incremental = new FetchRequestData().setSessionId(session).setSessionEpoch(1);
      compare(
          version,
          leader.sendAndReceive(incremental, version),
          early(ApiKeys.FETCH, version, session));
    }
  }

  @Test
  void shouldAnswerFullFetchLikeBrokerThatIsNotLeader() throws Exception {
    var other = broker(2);
    for (short version : ApiKeys.FETCH.allVersions()) {
      var fetch = request(ApiKeys.FETCH, version, values);
      var frame = Unpooled.wrappedBuffer(KafkaSockets.encode(fetch, version, 1));
      var response = decode(ApiKeys.FETCH, version, EarlyResponses.notLeader(frame, 0, HEAP));
      // A broker adds the new leader only if it knows one.
      compare(
          version,
          other.sendAndReceive(fetch, version),
          response,
          "currentLeader",
          "nodeEndpoints");
    }
  }

  @Test
  void shouldAnswerRemovedFetchVersionsLikeKafka39(SharedSecuredClusters clusters)
      throws Exception {
    var old = clusters.get(KafkaVersion.V3_9);
    old.createTopic(topic);
    var follower = old.kafka().node(2).brokerAddress().orElseThrow();
    var broker = closeLater(TestSocket.connect(EmbeddedProxy.parseEndpoints(follower).getFirst()));
    for (int version = 0; version <= 3; version++, comparisons++) {
      var frame = Unpooled.buffer().writeInt(0).writeShort(ApiKeys.FETCH.id).writeShort(version);
      frame.writeInt(1).writeShort(0); // correlation_id, client_id
      frame.writeInt(-1).writeZero(version == 3 ? 12 : 8); // replica_id and the limits
      frame.writeInt(1).writeShort(topic.length()).writeBytes(Utils.utf8(topic));
      frame.writeInt(1).writeZero(16); // Partition 0 at offset 0.
      frame.setInt(0, frame.readableBytes() - Integer.BYTES);

      var expected = broker.write(ByteBufUtil.getBytes(frame)).readFrame();
      assertThat(ByteBufUtil.getBytes(EarlyResponses.notLeader(frame, 0, HEAP)))
          .as("v" + version)
          .isEqualTo(expected);
    }
  }

  @Test
  void shouldAnswerFullFetchLikeBrokerThatThrottles() throws Exception {
    var entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, user));
    var quota = List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 1.0));
    JavaClients.getResult(
        cluster.admin().alterClientQuotas(List.of(new ClientQuotaAlteration(entity, quota))).all());
    cluster.allow(user, SecuredCluster.topic(topic), AclOperation.READ);
    for (short version : ApiKeys.FETCH.allVersions()) {
      var fetch = request(ApiKeys.FETCH, version, values.with("SessionEpoch", 0));
      var response = (FetchResponseData) early(ApiKeys.FETCH, version, 0);
      assertThat(response.throttleTimeMs()).isPositive();
      var broker = brokerAsUser();
      compare(version, broker.sendAndReceive(fetch, version), response, "throttleTimeMs");
      broker.setReadTimeout(Duration.ofMillis(1)); // Closing TLS would wait for the muted broker.
    }
  }

  @Test
  void shouldAnswerGroupMemberLikeBrokerThatIsNotCoordinator() throws Exception {
    var other = broker(groupCoordinator() % 3 + 1);
    for (var api : List.of(ApiKeys.JOIN_GROUP, ApiKeys.SYNC_GROUP)) {
      for (short version : api.allVersions()) {
        compare(
            version,
            other.sendAndReceive(request(api, version, values), version),
            early(api, version, 0));
      }
    }
  }

  @Test
  void shouldDenyTenantLikeUserWithoutPermissions() throws Exception {
    var broker = brokerAsUser();
    var tenant = tenant(1);
    var denied =
        values
            .with("ReplicaId", 2, "KeyType", 2)
            .withEach("g:" + Uuid.randomUuid() + ":0", "Key", "CoordinatorKeys")
            .withEach(
                ConfigResource.Type.CLIENT_METRICS.id(), "Resources.ResourceType", "ResourceTypes")
            .withEach(ResourceType.CLUSTER.code(), "Creations.ResourceType", "ResourceTypeFilter")
            .withNull("TopicPartitions")
            // Kafka never answers an unauthorized request for the credentials of all users.
            .with("Users", FieldValues.NONE);
    for (var api : ApiKeys.brokerApis()) {
      for (short version : clientVersions(api)) {
        var request = request(api, version, denied);
        if (!isAnsweredByFilter(request, version)) {
          continue;
        }
        var expected = broker.sendAndReceive(request, version);
        compare(
            version,
            expected,
            tenant.sendAndReceive(request, version),
            fieldsOfOtherRefusal(api, version));
      }
    }
  }

  /**
   * Returns the fields that differ because the broker refuses a request before it checks
   * permissions: this cluster has no delegation tokens, and FindCoordinator has share coordinators
   * only from version 6.
   */
  private static String[] fieldsOfOtherRefusal(ApiKeys api, short version) {
    if (api.name.endsWith("DelegationToken")) {
      return new String[] {
        "errorCode",
        "principalName",
        "tokenRequesterPrincipalName",
        "issueTimestampMs",
        "expiryTimestampMs",
        "maxTimestampMs"
      };
    }
    if (api == ApiKeys.FIND_COORDINATOR && version < 6) {
      return new String[] {"errorCode"};
    }
    return new String[0];
  }

  @Test
  void shouldRejectExactlyTheEmptyNamesThatBrokerRejects() throws Exception {
    int coordinator = groupCoordinator();
    var broker = broker(coordinator);
    var tenant = tenant(coordinator);
    var member = values.withEmpty("TopicPartitions");
    cluster.createTopic(user + "." + topic);
    var cases =
        List.of(
            member.with("groupId", ""),
            member.with("groupId", " "),
            member.with("transactionalId", ""),
            member.with("Resources.ResourceName", ""),
            member.with(
                "Resources.ResourceName",
                "",
                "Resources.ResourceType",
                ConfigResource.Type.GROUP.id()));
    for (var api : ApiKeys.brokerApis()) {
      for (short version : clientVersions(api)) {
        var valid = request(api, version, member);
        for (var names : cases) {
          var request = request(api, version, names);
          // A JoinGroup with a valid ID would wait for the member of the previous version.
          boolean joins = request instanceof JoinGroupRequestData join && !join.groupId().isEmpty();
          // Without a plug-in, the broker refuses this API before it looks at the group ID.
          boolean disabled = api == ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE;
          if (joins || disabled || request.equals(valid) || isAnsweredByFilter(valid, version)) {
            continue;
          }
          var expected = broker.sendAndReceive(request, version);
          var actual = tenant.sendAndReceive(request, version);
          if (rejectsName(expected) || rejectsName(actual)) {
            compare(version, expected, actual);
          }
        }
      }
    }
  }

  @Test
  void shouldRejectUnknownSessionAndInvalidRegexLikeBroker() throws Exception {
    int coordinator = groupCoordinator();
    var broker = broker(coordinator);
    var tenant = tenant(coordinator);
    var invalid =
        values
            .with("SessionId", 42, "SessionEpoch", 1)
            .withEach("(", "SubscribedTopicRegex", "TransactionalIdPattern")
            .withEmpty("TopicPartitions", "Topics");
    var firstVersions =
        Map.of(ApiKeys.FETCH, 7, ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, ApiKeys.LIST_TRANSACTIONS, 2);
    for (var entry : firstVersions.entrySet()) {
      var api = entry.getKey();
      for (short version = entry.getValue().shortValue();
          version <= api.latestVersion(false);
          version++) {
        var request = request(api, version, invalid);
        compare(
            version,
            broker.sendAndReceive(request, version),
            tenant.sendAndReceive(request, version));
      }
    }
  }

  @Test
  void shouldRejectRecordWithoutKeyLikeCompactedTopic() throws Exception {
    var factory = new ProduceValidationFilterFactory();
    var settings = Settings.of(factory.settings(), Map.of("keyRequired", true));
    var filter = new FilterConfig("keys", factory, settings, JavaClients.TIMEOUT);
    var proxy = connect(start(ConfigOverrides.withFilters(virtualCluster(1), List.of(filter))));
    var broker = broker(1);
    for (short version : ApiKeys.PRODUCE.allVersions()) {
      var request =
          request(ApiKeys.PRODUCE, version, values.with("Acks", 1).withNull("transactionalId"));
      // The proxy sends -1, as a broker does if it rejects a batch before it opens the log.
      compare(
          version,
          broker.sendAndReceive(request, version),
          proxy.sendAndReceive(request, version),
          "logStartOffset");
    }
  }

  @Test
  void shouldAnswerUnknownApiVersionsVersionLikeBroker() throws Exception {
    var config = virtualCluster(1);
    try (var broker = TestSocket.connect(config.bootstrapServers().getFirst());
        var proxy = TestSocket.connect(start(config))) {
      var request = KafkaFrames.futureApiVersions(1);
      assertThat(proxy.write(request).readFrame()).isEqualTo(broker.write(request).readFrame());
      comparisons++;
    }
  }

  @Test
  void shouldAnswerLoginsLikeBroker(@TempDir Path directory) throws Exception {
    var verifier = ScramVerifier.generate("SCRAM-SHA-512", SecuredCluster.PASSWORD);
    var users = UsersFile.empty().withUsers(Map.of(user, List.of(verifier))).format();
    var usersFile = FileReference.read(Files.writeString(directory.resolve("users"), users));
    var authentication =
        new AuthenticationConfig(Optional.of(usersFile), Optional.empty(), Optional.empty());
    var login =
        LoginConfig.read(
            List.of(ClientPrincipal.user(user)),
            cluster.writeProperties(cluster.clientConfig(user)));
    var tls = new ProxyTlsFixture(directory);
    var config =
        TlsProxyConfigs.withGatewayTls(
            cluster.virtualClusterConfig("logins"), tls.serverConfig(tls.issue("gateway")));
    var gateway =
        start(ConfigOverrides.withLogins(config, Optional.of(authentication), List.of(login)));
    var trust = tls.sslContext(null);

    var unknown = new SaslHandshakeRequestData().setMechanism("UNKNOWN");
    for (short version : ApiKeys.SASL_HANDSHAKE.allVersions()) {
      compare(
          version,
          saslListener().sendAndReceive(unknown, version),
          connect(gateway, trust).sendAndReceive(unknown, version),
          "mechanisms");
    }
    for (short version : ApiKeys.SASL_AUTHENTICATE.allVersions()) {
      for (var password : List.of(SecuredCluster.PASSWORD, "wrong")) {
        compare(
            version,
            logIn(saslListener(), password, version),
            logIn(connect(gateway, trust), password, version));
      }
    }
  }

  private void compare(
      short version, ApiMessage ofBroker, ApiMessage ofProxy, String... ignoredFields) {
    comparisons++;
    var expected = toJson(ofBroker, version, ignoredFields);
    var actual = toJson(ofProxy, version, ignoredFields);
    if (!actual.equals(expected)) {
      differences.add(
          "%n%s v%d%n  broker: %s%n  proxy:  %s"
              .formatted(ApiKeys.forId(ofBroker.apiKey()), version, expected, actual));
    }
  }

  private static JsonNode toJson(ApiMessage response, short version, String... ignoredFields) {
    var json = MessageSpec.toJson(response, version);
    var ignored = new HashSet<>(List.of(ignoredFields));
    ignored.addAll(List.of("errorMessage", "batchIndexErrorMessage"));
    removeFields(json, ignored);
    return json;
  }

  private static void removeFields(JsonNode json, Set<String> names) {
    if (json instanceof ObjectNode object) {
      object.remove(names);
    }
    json.forEach(child -> removeFields(child, names));
  }

  private static boolean rejectsName(ApiMessage response) {
    var errors =
        Stream.of(Errors.INVALID_GROUP_ID, Errors.INVALID_REQUEST, Errors.INVALID_TOPIC_EXCEPTION);
    return errors.anyMatch(
        error -> response.toString().matches("(?s).*[eE]rrorCode=" + error.code() + "\\b.*"));
  }

  /** Tries a request on a filter without a broker, so that an allowed request has no effect. */
  private static boolean isAnsweredByFilter(ApiMessage request, short version) {
    var factory = new TopicPrefixFilterFactory();
    var settings = Settings.of(factory.settings(), Map.of("prefix", "a."));
    var header = new RequestHeader(request.apiKey(), version, 1, "client");
    var context = new FilterContext(header, InetSocketAddress.createUnresolved("client", 1));
    if (request instanceof TxnOffsetCommitRequestData) {
      return false; // The filter rejects it whenever it cannot ask a broker.
    }
    try (var filter =
        factory.create(
            settings, new FilterFactoryContext("a", "a", 1, FilterKafkaClient.UNAVAILABLE))) {
      var result =
          filter.onRequest(context, (ApiMessage) request.duplicate()).toCompletableFuture();
      return !result.isCompletedExceptionally() && result.join() instanceof ShortCircuit;
    }
  }

  private static List<Short> clientVersions(ApiKeys api) {
    return api.allVersions().stream()
        .filter(
            version ->
                version <= api.latestVersion(false)
                    && ApiRegistry.isVersionSupported(api.id, version))
        .toList();
  }

  private static ApiMessage request(ApiKeys api, short version, FieldValues values) {
    var json = RequestGenerator.generate(api, version, values, RequestGenerator.Mutator.NONE);
    return MessageSpec.toRequest(api, json, version);
  }

  private static ApiMessage early(ApiKeys api, short version, int sessionId) throws Exception {
    return decode(api, version, EarlyResponses.create(api.id, version, 1, 0, sessionId, HEAP));
  }

  private static ApiMessage decode(ApiKeys api, short version, ByteBuf frame) throws Exception {
    return DecodedResponse.decode(api.id, version, frame).body();
  }

  /** Returns the broker that coordinates all groups, once it has loaded them. */
  private int groupCoordinator() throws Exception {
    JavaClients.getResult(cluster.admin().listConsumerGroupOffsets(topic).all());
    cluster.awaitMetadataPropagation();
    var response =
        broker(1).sendAndReceive(new FindCoordinatorRequestData().setKey(topic), (short) 3);
    return ((FindCoordinatorResponseData) response).nodeId();
  }

  private RawKafkaClient broker(int nodeId) throws IOException {
    return connect(EmbeddedProxy.parseEndpoints(address(nodeId)).getFirst());
  }

  private RawKafkaClient tenant(int nodeId) throws IOException {
    return connect(start(EmbeddedProxy.withPrefix(user + ".", virtualCluster(nodeId))));
  }

  private VirtualClusterConfig virtualCluster(int nodeId) {
    return EmbeddedProxy.virtualClusterConfig("orders", address(nodeId));
  }

  private String address(int nodeId) {
    return cluster.kafka().node(nodeId).brokerAddress().orElseThrow();
  }

  private RawKafkaClient brokerAsUser() throws Exception {
    var client = saslListener();
    logIn(client, SecuredCluster.PASSWORD, (short) 2);
    return client;
  }

  private RawKafkaClient saslListener() throws Exception {
    var config =
        new AbstractConfig(
            new ConfigDef().withClientSslSupport(), cluster.clientConfig(user), false);
    try (var factory = new DefaultSslEngineFactory()) {
      factory.configure(config.values());
      return connect(
          EmbeddedProxy.parseEndpoints(cluster.bootstrapServers()).getFirst(),
          factory.sslContext());
    }
  }

  private ApiMessage logIn(RawKafkaClient client, String password, short version)
      throws IOException {
    client.sendAndReceive(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1);
    var token = Utils.utf8(String.join("\0", "", user, password));
    return client.sendAndReceive(new SaslAuthenticateRequestData().setAuthBytes(token), version);
  }

  private Endpoint start(VirtualClusterConfig config) {
    var proxy = closeLater(EmbeddedProxy.start(List.of(config), EmbeddedProxy.SERVE_REMAINING));
    proxy.awaitServing();
    return config.gateways().getFirst().bootstrapAddress();
  }

  private RawKafkaClient connect(Endpoint endpoint) throws IOException {
    return closeLater(new RawKafkaClient(endpoint));
  }

  private RawKafkaClient connect(Endpoint endpoint, SSLContext tls) throws IOException {
    return closeLater(
        new RawKafkaClient(tls.getSocketFactory().createSocket(endpoint.host(), endpoint.port())));
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }
}
