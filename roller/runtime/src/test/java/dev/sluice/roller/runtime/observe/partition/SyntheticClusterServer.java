// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import dev.sluice.roller.runtime.client.MetadataVersion;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/**
 * Serves generated metadata over the Kafka protocol, to test a real Admin client against a cluster
 * too large to run locally.
 */
public final class SyntheticClusterServer implements AutoCloseable {

  public static final int BROKER_COUNT = 50;
  private static final int REPLICATION_FACTOR = 3;
  private static final int CONFIGS_PER_TOPIC = 35;
  private static final byte TOPIC_RESOURCE_TYPE = 2;
  private static final byte TOPIC_CONFIG_SOURCE = 1;

  /** Topics that are listed but deleted by the time they are described. */
  private final Set<String> pendingDeletion = ConcurrentHashMap.newKeySet();

  /** The only voter, a dedicated controller. */
  public static final int CONTROLLER_ID = 101;

  /** Topics without the Describe permission. */
  public final Set<String> hiddenTopics = ConcurrentHashMap.newKeySet();

  /** Topics without the DescribeConfigs permission. */
  public final Set<String> hiddenConfigs = ConcurrentHashMap.newKeySet();

  /** Topics that stay listed although the broker that describes them does not know them yet. */
  public final Set<String> unpropagatedTopics = ConcurrentHashMap.newKeySet();

  /** Top-level errors of the APIs that need a cluster permission. */
  public final Map<ApiKeys, Errors> errors = new ConcurrentHashMap<>();

  /** Whether to omit the API versions that Kafka 3.9 lacks. */
  public volatile boolean kafka39;

  /** The active controller in DescribeCluster responses; -1 during an election. */
  public volatile int activeController;

  /** The value for topics that have none of their own. */
  volatile int defaultMinIsr = 2;

  /** The node's own default. */
  volatile boolean uncleanElections;

  final Map<String, Integer> minIsrByTopic = new ConcurrentHashMap<>();
  public final Set<String> offlineLogDirs = ConcurrentHashMap.newKeySet();

  /** Brokers that last caught up with the metadata log a minute ago. */
  public final Set<Integer> laggingBrokers = ConcurrentHashMap.newKeySet();

  /** The throttle time in responses to ListOffsets. */
  public volatile int throttleMs;

  /** The offsets of every partition. */
  volatile ReplicationProbe.Offsets offsets = new ReplicationProbe.Offsets(0, 0);

  private final Set<String> deleted = ConcurrentHashMap.newKeySet();
  private final ServerSocket socket;
  private final int topicCount;
  private final int partitionsPerTopic;

  public SyntheticClusterServer(int topicCount, int partitionsPerTopic) throws IOException {
    this.topicCount = topicCount;
    this.partitionsPerTopic = partitionsPerTopic;
    this.socket = new ServerSocket(0, 4 * BROKER_COUNT, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::accept);
  }

  public String address() {
    return "127.0.0.1:" + socket.getLocalPort();
  }

  Node asBroker(int id) {
    return new Node(id, "127.0.0.1", socket.getLocalPort());
  }

  public void deleteAfterListing(String topic) {
    pendingDeletion.add(topic);
  }

  public static String topicName(int number) {
    return "topic-%06d".formatted(number);
  }

  private void accept() {
    try {
      while (true) {
        Socket connection = socket.accept();
        Thread.ofVirtual().start(() -> serve(connection));
      }
    } catch (IOException _) {
      // The server was closed.
    }
  }

  private void serve(Socket connection) {
    try (connection;
        var in = new DataInputStream(connection.getInputStream());
        var out =
            new DataOutputStream(new BufferedOutputStream(connection.getOutputStream(), 65_536))) {
      while (true) {
        ByteBuffer request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        ByteBuffer response = handleRequest(request);
        out.writeInt(response.remaining());
        out.write(response.array(), response.arrayOffset(), response.remaining());
        out.flush();
      }
    } catch (IOException _) {
      // The client disconnected.
    }
  }

  private ByteBuffer handleRequest(ByteBuffer bytes) {
    RequestHeader header = RequestHeader.parse(bytes);
    AbstractRequest request =
        AbstractRequest.parseRequest(
                header.apiKey(), header.apiVersion(), new ByteBufferAccessor(bytes))
            .request;
    ApiMessage response =
        switch (header.apiKey()) {
          case API_VERSIONS -> apiVersions();
          case METADATA -> metadata(((MetadataRequest) request).isAllTopics());
          case DESCRIBE_LOG_DIRS -> describeLogDirs((DescribeLogDirsRequestData) request.data());
          case LIST_OFFSETS -> listOffsets((ListOffsetsRequestData) request.data());
          case DESCRIBE_QUORUM -> describeQuorum();
          case LIST_PARTITION_REASSIGNMENTS ->
              new ListPartitionReassignmentsResponseData().setErrorCode(errorCode(header.apiKey()));
          case DESCRIBE_CLUSTER -> describeCluster((DescribeClusterRequestData) request.data());
          case LIST_CONFIG_RESOURCES -> listConfigResources();
          case DESCRIBE_CONFIGS -> describeConfigs((DescribeConfigsRequestData) request.data());
          case DESCRIBE_TOPIC_PARTITIONS ->
              describeTopicPartitions((DescribeTopicPartitionsRequestData) request.data());
          default -> throw new IllegalStateException("Unexpected request " + header.apiKey());
        };
    return RequestUtils.serialize(
        header.toResponseHeader().data(),
        header.apiKey().responseHeaderVersion(header.apiVersion()),
        response,
        header.apiVersion());
  }

  private ApiMessage apiVersions() {
    var versions = new ApiVersionsResponseData();
    versions
        .supportedFeatures()
        .add(
            new ApiVersionsResponseData.SupportedFeatureKey()
                .setName(MetadataVersion.FEATURE)
                .setMinVersion((short) 7)
                .setMaxVersion((short) (kafka39 ? 21 : 33)));
    for (ApiKeys key :
        List.of(
            ApiKeys.API_VERSIONS,
            ApiKeys.METADATA,
            ApiKeys.LIST_OFFSETS,
            ApiKeys.DESCRIBE_CLUSTER,
            ApiKeys.LIST_CONFIG_RESOURCES,
            ApiKeys.DESCRIBE_CONFIGS,
            ApiKeys.DESCRIBE_LOG_DIRS,
            ApiKeys.DESCRIBE_QUORUM,
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS)) {
      versions
          .apiKeys()
          .add(
              new ApiVersionsResponseData.ApiVersion()
                  .setApiKey(key.id)
                  .setMinVersion(key.oldestVersion())
                  .setMaxVersion(maxVersion(key)));
    }
    return versions;
  }

  private short maxVersion(ApiKeys key) {
    if (kafka39 && key == ApiKeys.DESCRIBE_CLUSTER) {
      return 1;
    }
    return kafka39 && key == ApiKeys.LIST_CONFIG_RESOURCES ? 0 : key.latestVersion();
  }

  private short errorCode(ApiKeys key) {
    return errors.getOrDefault(key, Errors.NONE).code();
  }

  private List<String> topicNames() {
    return IntStream.range(0, topicCount)
        .mapToObj(SyntheticClusterServer::topicName)
        .filter(name -> !deleted.contains(name))
        .toList();
  }

  private ApiMessage describeLogDirs(DescribeLogDirsRequestData request) {
    var response =
        new DescribeLogDirsResponseData().setErrorCode(errorCode(ApiKeys.DESCRIBE_LOG_DIRS));
    if (response.errorCode() == Errors.NONE.code()) {
      var directory = new DescribeLogDirsResponseData.DescribeLogDirsResult().setLogDir("/data");
      var replicas = List.of(new DescribeLogDirsResponseData.DescribeLogDirsPartition());
      for (String name : request.topics() == null ? topicNames() : List.<String>of()) {
        directory
            .topics()
            .add(
                new DescribeLogDirsResponseData.DescribeLogDirsTopic()
                    .setName(name)
                    .setPartitions(replicas));
      }
      response.results().add(directory);
      for (String path : offlineLogDirs) {
        var offline = new DescribeLogDirsResponseData.DescribeLogDirsResult().setLogDir(path);
        response.results().add(offline.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code()));
      }
    }
    return response;
  }

  private ApiMessage listOffsets(ListOffsetsRequestData request) {
    boolean consumer = request.replicaId() == ListOffsetsRequest.CONSUMER_REPLICA_ID;
    var response = new ListOffsetsResponseData().setThrottleTimeMs(throttleMs);
    for (var topic : request.topics()) {
      var result = new ListOffsetsResponseData.ListOffsetsTopicResponse().setName(topic.name());
      for (var partition : topic.partitions()) {
        result
            .partitions()
            .add(
                new ListOffsetsResponseData.ListOffsetsPartitionResponse()
                    .setPartitionIndex(partition.partitionIndex())
                    .setOffset(consumer ? offsets.highWatermark() : offsets.logEnd()));
      }
      response.topics().add(result);
    }
    return response;
  }

  private ApiMessage describeQuorum() {
    var voter =
        new DescribeQuorumResponseData.ReplicaState()
            .setReplicaId(CONTROLLER_ID)
            .setLastCaughtUpTimestamp(System.currentTimeMillis());
    var partition =
        new DescribeQuorumResponseData.PartitionData()
            .setLeaderId(CONTROLLER_ID)
            .setCurrentVoters(List.of(voter));
    for (int id : laggingBrokers) {
      long caughtUpAt = voter.lastCaughtUpTimestamp() - 60_000;
      partition
          .observers()
          .add(voter.duplicate().setReplicaId(id).setLastCaughtUpTimestamp(caughtUpAt));
    }
    var topic =
        new DescribeQuorumResponseData.TopicData()
            .setTopicName("__cluster_metadata")
            .setPartitions(List.of(partition));
    return new DescribeQuorumResponseData()
        .setErrorCode(errorCode(ApiKeys.DESCRIBE_QUORUM))
        .setTopics(List.of(topic));
  }

  /** Advertises this server's address for every broker. */
  private ApiMessage metadata(boolean allTopics) {
    var metadata = new MetadataResponseData().setClusterId("generated").setControllerId(0);
    for (int id = 0; id < BROKER_COUNT; id++) {
      metadata
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(id)
                  .setHost("127.0.0.1")
                  .setPort(socket.getLocalPort()));
    }
    if (allTopics) {
      topicNames().stream()
          .filter(name -> !hiddenTopics.contains(name))
          .forEach(name -> metadata.topics().add(topicMetadata(name)));
    }
    return metadata;
  }

  private MetadataResponseData.MetadataResponseTopic topicMetadata(String name) {
    var topic = new MetadataResponseData.MetadataResponseTopic().setName(name);
    for (var partition : describeTopic(name, 0, partitionsPerTopic).partitions()) {
      topic
          .partitions()
          .add(
              new MetadataResponseData.MetadataResponsePartition()
                  .setPartitionIndex(partition.partitionIndex())
                  .setReplicaNodes(partition.replicaNodes())
                  .setIsrNodes(partition.isrNodes()));
    }
    return topic;
  }

  private ApiMessage describeCluster(DescribeClusterRequestData request) {
    var cluster =
        new DescribeClusterResponseData()
            .setErrorCode(errorCode(ApiKeys.DESCRIBE_CLUSTER))
            .setClusterId("generated")
            .setEndpointType(request.endpointType())
            .setControllerId(activeController);
    for (int id = 0; id < BROKER_COUNT; id++) {
      cluster
          .brokers()
          .add(
              new DescribeClusterBroker()
                  .setBrokerId(id)
                  .setHost("127.0.0.1")
                  .setPort(socket.getLocalPort()));
    }
    return cluster;
  }

  private ApiMessage listConfigResources() {
    var response =
        new ListConfigResourcesResponseData()
            .setErrorCode(errorCode(ApiKeys.LIST_CONFIG_RESOURCES));
    for (String name : topicNames()) {
      response
          .configResources()
          .add(
              new ListConfigResourcesResponseData.ConfigResource()
                  .setResourceName(name)
                  .setResourceType(TOPIC_RESOURCE_TYPE));
    }
    return response;
  }

  private ApiMessage describeConfigs(DescribeConfigsRequestData request) {
    var configs = new DescribeConfigsResponseData();
    for (var resource : request.resources()) {
      var result =
          new DescribeConfigsResponseData.DescribeConfigsResult()
              .setResourceName(resource.resourceName())
              .setResourceType(resource.resourceType());
      if (hiddenConfigs.contains(resource.resourceName())) {
        result.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
      } else if (pendingDeletion.contains(resource.resourceName())) {
        deleted.add(resource.resourceName());
        result.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
      } else {
        var minIsr = config("min.insync.replicas", Integer.toString(defaultMinIsr));
        Integer own = minIsrByTopic.get(resource.resourceName());
        if (own != null) {
          minIsr.setValue(own.toString()).setConfigSource(TOPIC_CONFIG_SOURCE);
        }
        result.configs().add(minIsr);
        result.configs().add(config(UncleanElectionProbe.CONFIG, "" + uncleanElections));
        for (int i = 2; i < CONFIGS_PER_TOPIC; i++) {
          result.configs().add(config("some.other.config." + i, "example-value"));
        }
      }
      configs.results().add(result);
    }
    return configs;
  }

  private static DescribeConfigsResponseData.DescribeConfigsResourceResult config(
      String name, String value) {
    return new DescribeConfigsResponseData.DescribeConfigsResourceResult()
        .setName(name)
        .setValue(value)
        .setConfigSource((byte) 5);
  }

  private ApiMessage describeTopicPartitions(DescribeTopicPartitionsRequestData request) {
    var response = new DescribeTopicPartitionsResponseData();
    int remaining = request.responsePartitionLimit();
    var cursor = request.cursor();
    for (var requestedTopic : request.topics()) {
      int from = 0;
      if (cursor != null) {
        int order = requestedTopic.name().compareTo(cursor.topicName());
        if (order < 0) {
          continue;
        }
        from = order == 0 ? cursor.partitionIndex() : 0;
      }
      if (remaining == 0) {
        response.setNextCursor(
            new DescribeTopicPartitionsResponseData.Cursor()
                .setTopicName(requestedTopic.name())
                .setPartitionIndex(from));
        break;
      }
      int to = Math.min(partitionsPerTopic, from + remaining);
      remaining -= to - from;
      response.topics().add(describeTopic(requestedTopic.name(), from, to));
      if (to < partitionsPerTopic) {
        response.setNextCursor(
            new DescribeTopicPartitionsResponseData.Cursor()
                .setTopicName(requestedTopic.name())
                .setPartitionIndex(to));
        break;
      }
    }
    return response;
  }

  private DescribeTopicPartitionsResponseTopic describeTopic(String name, int from, int to) {
    var topic =
        new DescribeTopicPartitionsResponseTopic()
            .setName(name)
            .setTopicId(new Uuid(name.hashCode(), 1));
    if (hiddenTopics.contains(name)) {
      return topic.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }
    if (pendingDeletion.contains(name) || unpropagatedTopics.contains(name)) {
      return topic.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    }
    for (int partition = from; partition < to; partition++) {
      List<Integer> replicas = new ArrayList<>();
      for (int i = 0; i < REPLICATION_FACTOR; i++) {
        replicas.add(Math.floorMod(name.hashCode() + partition + i * 7, BROKER_COUNT));
      }
      topic
          .partitions()
          .add(
              new DescribeTopicPartitionsResponsePartition()
                  .setPartitionIndex(partition)
                  .setLeaderId(replicas.getFirst())
                  .setReplicaNodes(replicas)
                  .setIsrNodes(replicas)
                  .setEligibleLeaderReplicas(List.of())
                  .setLastKnownElr(List.of()));
    }
    return topic;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
