// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.roll;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/**
 * Serves the metadata of a healthy cluster over the Kafka protocol, with one port per broker and
 * full-size responses. Each partition has one replica in each of three racks.
 *
 * <p>A broker keeps serving and leading while it is restarted, so the roller elects no leaders.
 */
final class StubCluster implements AutoCloseable {
  private static final int RACKS = 3;

  /** The IDs are outside the Integer cache. */
  private static final int FIRST_BROKER_ID = 1001;

  static final int CONTROLLER_ID = 1;
  private static final String HOST = "127.0.0.1";
  private static final int CONFIGS_PER_TOPIC = 35;
  private static final byte DEFAULT_CONFIG_SOURCE = 5;

  /** The default of {@code max.request.partition.size.limit}. */
  private static final int MAX_PAGE_PARTITIONS = 2_000;

  private static final int UNSUPPORTED = -1;
  private static final String METADATA_VERSION = "metadata.version";

  /** The feature level of 3.6-IV2, which all profiles can run. */
  private static final short LEVEL = 14;

  /** The APIs available to the roller. */
  enum ApiProfile {
    KAFKA_4_4,
    /** Denies ListConfigResources, which needs DescribeConfigs on the cluster. */
    KAFKA_4_4_MINIMUM_ACLS,
    KAFKA_3_9,
    KAFKA_3_6;

    int maxVersion(ApiKeys key) {
      if (this != KAFKA_3_9 && this != KAFKA_3_6) {
        return key.latestVersion();
      }
      return switch (key) {
        case API_VERSIONS, SASL_HANDSHAKE -> key.latestVersion();
        case METADATA -> 12;
        case LIST_OFFSETS -> this == KAFKA_3_9 ? 9 : 8;
        case DESCRIBE_CONFIGS, DESCRIBE_LOG_DIRS -> 4;
        case LIST_PARTITION_REASSIGNMENTS, LIST_TRANSACTIONS -> 0;
        case LIST_GROUPS -> 4;
        case DESCRIBE_CLIENT_QUOTAS, ALTER_CLIENT_QUOTAS -> 1;
        case DESCRIBE_CLUSTER -> this == KAFKA_3_9 ? 1 : 0;
        case DESCRIBE_QUORUM -> this == KAFKA_3_9 ? 2 : 1;
        case LIST_CONFIG_RESOURCES, DESCRIBE_TOPIC_PARTITIONS ->
            this == KAFKA_3_9 ? 0 : UNSUPPORTED;
        default -> UNSUPPORTED;
      };
    }
  }

  private final String clusterId = "stub-" + Uuid.randomUuid();
  private final List<Integer> brokerIds;
  private final ApiProfile profile;
  private final Map<Integer, ServerSocket> listeners = new TreeMap<>();
  private final Map<String, List<List<Integer>>> assignments = new LinkedHashMap<>();
  private final StubQuotas quotas = new StubQuotas();
  private final LongAdder describedPartitions = new LongAdder();

  /**
   * Starts the brokers.
   *
   * @param partitionCounts the size of each topic, in the order of the topic names
   */
  StubCluster(ApiProfile profile, int brokerCount, List<Integer> partitionCounts)
      throws IOException {
    this.profile = profile;
    this.brokerIds =
        IntStream.range(FIRST_BROKER_ID, FIRST_BROKER_ID + brokerCount).boxed().toList();
    var random = new SplittableRandom(1);
    for (int count : partitionCounts) {
      assignments.put(
          "payments.transactions.events-%06d".formatted(assignments.size()),
          Stream.generate(() -> placeReplicas(random)).limit(count).toList());
    }
    for (int id : brokerIds) {
      listeners.put(id, new ServerSocket(0, 0, InetAddress.ofLiteral(HOST)));
    }
    listeners.forEach((id, listener) -> Thread.ofVirtual().start(() -> accept(id, listener)));
  }

  private List<Integer> placeReplicas(SplittableRandom random) {
    return IntStream.range(0, RACKS)
        .mapToObj(rack -> brokerIds.get(rack + RACKS * random.nextInt(brokerIds.size() / RACKS)))
        .toList();
  }

  static String rack(int brokerId) {
    return "rack-" + brokerId % RACKS;
  }

  List<Integer> brokerIds() {
    return brokerIds;
  }

  String bootstrapServer() {
    return HOST + ":" + listeners.values().iterator().next().getLocalPort();
  }

  /** Returns the number of partitions served for requests that named their topic. */
  long describedPartitions() {
    return describedPartitions.sum();
  }

  private void accept(int brokerId, ServerSocket listener) {
    try {
      while (true) {
        Socket connection = listener.accept();
        Thread.ofPlatform().daemon().start(() -> serve(brokerId, connection));
      }
    } catch (IOException _) {
      // The cluster was closed.
    }
  }

  private void serve(int brokerId, Socket connection) {
    try (connection;
        var in = new DataInputStream(connection.getInputStream());
        var out = new DataOutputStream(new BufferedOutputStream(connection.getOutputStream()))) {
      connection.setTcpNoDelay(true);
      while (true) {
        ByteBuffer response = respond(brokerId, ByteBuffer.wrap(in.readNBytes(in.readInt())));
        out.writeInt(response.remaining());
        out.write(Utils.toArray(response));
        out.flush();
      }
    } catch (IOException _) {
      // The client disconnected.
    }
  }

  private ByteBuffer respond(int brokerId, ByteBuffer bytes) {
    var header = RequestHeader.parse(bytes);
    short version = header.apiVersion();
    ApiMessage request =
        AbstractRequest.parseRequest(header.apiKey(), version, new ByteBufferAccessor(bytes))
            .request
            .data();
    ApiMessage response =
        switch (header.apiKey()) {
          case API_VERSIONS -> apiVersions();
          case SASL_HANDSHAKE ->
              new SaslHandshakeResponseData().setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
          case METADATA -> metadata((MetadataRequestData) request);
          case DESCRIBE_CLUSTER -> describeCluster();
          case DESCRIBE_QUORUM -> describeQuorum();
          case DESCRIBE_LOG_DIRS -> describeLogDirs(brokerId, (DescribeLogDirsRequestData) request);
          case LIST_OFFSETS -> listOffsets((ListOffsetsRequestData) request);
          case DESCRIBE_CONFIGS -> describeConfigs((DescribeConfigsRequestData) request);
          case DESCRIBE_TOPIC_PARTITIONS ->
              describePartitions((DescribeTopicPartitionsRequestData) request);
          case LIST_CONFIG_RESOURCES -> listConfigResources();
          case DESCRIBE_CLIENT_QUOTAS -> quotas.describe((DescribeClientQuotasRequestData) request);
          case ALTER_CLIENT_QUOTAS -> quotas.alter((AlterClientQuotasRequestData) request);
          case LIST_GROUPS -> new ListGroupsResponseData();
          case LIST_TRANSACTIONS -> new ListTransactionsResponseData();
          case LIST_PARTITION_REASSIGNMENTS -> new ListPartitionReassignmentsResponseData();
          default ->
              throw new IllegalStateException("The stub does not implement " + header.apiKey());
        };
    return RequestUtils.serialize(
        header.toResponseHeader().data(),
        header.apiKey().responseHeaderVersion(version),
        response,
        version);
  }

  private ApiMessage apiVersions() {
    var response = new ApiVersionsResponseData().setFinalizedFeaturesEpoch(1);
    var supported = new SupportedFeatureKey().setName(METADATA_VERSION);
    response.supportedFeatures().add(supported.setMinVersion(LEVEL).setMaxVersion(LEVEL));
    var finalized = new FinalizedFeatureKey().setName(METADATA_VERSION);
    response.finalizedFeatures().add(finalized.setMinVersionLevel(LEVEL).setMaxVersionLevel(LEVEL));
    for (ApiKeys key : ApiKeys.brokerApis()) {
      int maxVersion = profile.maxVersion(key);
      if (maxVersion != UNSUPPORTED) {
        var version = new ApiVersion().setApiKey(key.id).setMaxVersion((short) maxVersion);
        response.apiKeys().add(version);
      }
    }
    return response;
  }

  private ApiMessage describeCluster() {
    var response = new DescribeClusterResponseData().setClusterId(clusterId);
    listeners.forEach(
        (id, listener) -> {
          var broker = new DescribeClusterBroker().setBrokerId(id).setRack(rack(id));
          response.brokers().add(broker.setHost(HOST).setPort(listener.getLocalPort()));
        });
    return response.setControllerId(brokerIds.getFirst());
  }

  private ApiMessage metadata(MetadataRequestData request) {
    var response = new MetadataResponseData().setClusterId(clusterId);
    listeners.forEach(
        (id, listener) -> {
          var broker = new MetadataResponseBroker().setNodeId(id).setRack(rack(id));
          response.brokers().add(broker.setHost(HOST).setPort(listener.getLocalPort()));
        });
    if (request.topics() == null) {
      assignments.keySet().forEach(name -> response.topics().add(topicMetadata(name)));
    } else {
      for (var topic : request.topics()) {
        if (!assignments.containsKey(topic.name())) {
          var unknown = new MetadataResponseTopic().setName(topic.name());
          response.topics().add(unknown.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code()));
          continue;
        }
        response.topics().add(topicMetadata(topic.name()));
        describedPartitions.add(assignment(topic.name()).size());
      }
    }
    return response.setControllerId(brokerIds.getFirst());
  }

  private MetadataResponseTopic topicMetadata(String name) {
    var partitions = new ArrayList<MetadataResponsePartition>();
    for (List<Integer> replicas : assignment(name)) {
      partitions.add(
          new MetadataResponsePartition()
              .setPartitionIndex(partitions.size())
              .setLeaderId(replicas.getFirst())
              .setLeaderEpoch(1)
              .setReplicaNodes(replicas)
              .setIsrNodes(replicas));
    }
    return new MetadataResponseTopic()
        .setName(name)
        .setTopicId(topicId(name))
        .setPartitions(partitions);
  }

  private ApiMessage describePartitions(DescribeTopicPartitionsRequestData request) {
    var response = new DescribeTopicPartitionsResponseData();
    int remaining = Math.min(request.responsePartitionLimit(), MAX_PAGE_PARTITIONS);
    var cursor =
        Objects.requireNonNullElseGet(
            request.cursor(), DescribeTopicPartitionsRequestData.Cursor::new);
    var names = new TreeSet<String>();
    request.topics().forEach(topic -> names.add(topic.name()));
    for (String name : names.tailSet(cursor.topicName())) {
      var assignment = assignment(name);
      var partitions = new ArrayList<DescribeTopicPartitionsResponsePartition>();
      int index = name.equals(cursor.topicName()) ? cursor.partitionIndex() : 0;
      for (; index < assignment.size() && remaining > 0; index++, remaining--) {
        List<Integer> replicas = assignment.get(index);
        partitions.add(
            new DescribeTopicPartitionsResponsePartition()
                .setPartitionIndex(index)
                .setLeaderId(replicas.getFirst())
                .setReplicaNodes(replicas)
                .setIsrNodes(replicas)
                .setEligibleLeaderReplicas(List.of())
                .setLastKnownElr(List.of()));
      }
      if (!partitions.isEmpty()) {
        var topic = new DescribeTopicPartitionsResponseTopic().setName(name);
        response.topics().add(topic.setTopicId(topicId(name)).setPartitions(partitions));
        describedPartitions.add(partitions.size());
      }
      if (index < assignment.size()) {
        return response.setNextCursor(
            new DescribeTopicPartitionsResponseData.Cursor()
                .setTopicName(name)
                .setPartitionIndex(index));
      }
    }
    return response;
  }

  private ApiMessage describeLogDirs(Integer brokerId, DescribeLogDirsRequestData request) {
    // The roller asks for either all partitions or none.
    var dir = new DescribeLogDirsResult().setLogDir("/data");
    return new DescribeLogDirsResponseData()
        .setResults(
            List.of(request.topics() == null ? dir.setTopics(hostedTopics(brokerId)) : dir));
  }

  private List<DescribeLogDirsTopic> hostedTopics(Integer brokerId) {
    var topics = new ArrayList<DescribeLogDirsTopic>();
    assignments.forEach(
        (name, assignment) -> {
          var hosted =
              IntStream.range(0, assignment.size())
                  .filter(index -> assignment.get(index).contains(brokerId))
                  .mapToObj(index -> new DescribeLogDirsPartition().setPartitionIndex(index))
                  .toList();
          if (!hosted.isEmpty()) {
            topics.add(new DescribeLogDirsTopic().setName(name).setPartitions(hosted));
          }
        });
    return topics;
  }

  /** Every partition is empty. */
  private static ApiMessage listOffsets(ListOffsetsRequestData request) {
    var response = new ListOffsetsResponseData();
    for (var topic : request.topics()) {
      var result = new ListOffsetsTopicResponse().setName(topic.name());
      for (var partition : topic.partitions()) {
        var offset = new ListOffsetsPartitionResponse().setOffset(0);
        result.partitions().add(offset.setPartitionIndex(partition.partitionIndex()));
      }
      response.topics().add(result);
    }
    return response;
  }

  private ApiMessage listConfigResources() {
    var response = new ListConfigResourcesResponseData();
    if (profile == ApiProfile.KAFKA_4_4_MINIMUM_ACLS) {
      return response.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
    }
    for (String name : assignments.keySet()) {
      var resource = new ListConfigResourcesResponseData.ConfigResource().setResourceName(name);
      response.configResources().add(resource.setResourceType(ConfigResource.Type.TOPIC.id()));
    }
    return response;
  }

  private static ApiMessage describeConfigs(DescribeConfigsRequestData request) {
    var configs =
        IntStream.range(0, CONFIGS_PER_TOPIC)
            .mapToObj(StubCluster::configName)
            .map(name -> new DescribeConfigsResourceResult().setName(name).setValue("2"))
            .map(config -> config.setConfigSource(DEFAULT_CONFIG_SOURCE))
            .toList();
    var response = new DescribeConfigsResponseData();
    for (var resource : request.resources()) {
      var result = new DescribeConfigsResult().setResourceName(resource.resourceName());
      response.results().add(result.setResourceType(resource.resourceType()).setConfigs(configs));
    }
    return response;
  }

  private static String configName(int index) {
    return switch (index) {
      case 0 -> "min.insync.replicas";
      // A tiny value shortens the watch of a restarted broker, which gets no writes.
      case 1 -> "replica.lag.time.max.ms";
      default -> "other.topic.config." + index;
    };
  }

  private ApiMessage describeQuorum() {
    var partition =
        new DescribeQuorumResponseData.PartitionData()
            .setLeaderId(CONTROLLER_ID)
            .setCurrentVoters(List.of(caughtUp(CONTROLLER_ID)))
            .setObservers(brokerIds.stream().map(StubCluster::caughtUp).toList());
    var topic = new DescribeQuorumResponseData.TopicData().setTopicName("__cluster_metadata");
    return new DescribeQuorumResponseData()
        .setTopics(List.of(topic.setPartitions(List.of(partition))));
  }

  private static ReplicaState caughtUp(int nodeId) {
    long now = System.currentTimeMillis();
    return new ReplicaState()
        .setReplicaId(nodeId)
        .setLastFetchTimestamp(now)
        .setLastCaughtUpTimestamp(now);
  }

  private List<List<Integer>> assignment(String topic) {
    return Objects.requireNonNull(assignments.get(topic), topic);
  }

  private static Uuid topicId(String name) {
    return new Uuid(name.hashCode(), 1);
  }

  @Override
  public void close() throws IOException {
    for (ServerSocket listener : listeners.values()) {
      listener.close();
    }
  }
}
