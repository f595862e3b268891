package dev.sluice.bench.stub;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopicCollection;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ResponseHeader;

/** Encodes the requests and responses exchanged with the stub broker. */
public final class StubFrames {

  public static final int LENGTH_BYTES = 4;

  private static final int CORRELATION_ID_OFFSET = 8;

  /** Old enough for all compared proxies to support. */
  private static final short PRODUCE_VERSION = 11;

  private static final short HEARTBEAT_VERSION = 4;
  private static final short API_VERSIONS_VERSION = 3;
  private static final short METADATA_VERSION = ApiKeys.METADATA.latestVersion(false);
  private static final List<ApiKeys> SUPPORTED_APIS =
      List.of(ApiKeys.API_VERSIONS, ApiKeys.METADATA, ApiKeys.PRODUCE);
  private static final int TOPIC_COUNT = 10_000;
  private static final int PARTITIONS_PER_TOPIC = 10;
  private static final String TOPIC = "bench";
  private static final int TIMEOUT_MS = 30_000;

  private StubFrames() {}

  /** Returns a Produce request with the given number of record bytes. */
  public static ByteBuffer produceRequest(int bytes) {
    var partition =
        new PartitionProduceData()
            .setIndex(0)
            .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(bytes)));
    var topic = new TopicProduceData().setName(TOPIC).setPartitionData(List.of(partition));
    var data = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(TIMEOUT_MS);
    data.topicData().add(topic);
    return request(ApiKeys.PRODUCE, PRODUCE_VERSION, data);
  }

  public static ByteBuffer produceResponse() {
    var partition = new PartitionProduceResponse().setIndex(0).setBaseOffset(1);
    var topic = new TopicProduceResponse().setName(TOPIC).setPartitionResponses(List.of(partition));
    var data = new ProduceResponseData();
    data.responses().add(topic);
    return response(ApiKeys.PRODUCE, PRODUCE_VERSION, data);
  }

  /** Returns a request whose response the stub delays. */
  public static ByteBuffer slowRequest() {
    return request(
        ApiKeys.HEARTBEAT,
        HEARTBEAT_VERSION,
        new HeartbeatRequestData().setGroupId("late").setMemberId("late"));
  }

  static ByteBuffer responseFor(ApiKeys key, short version, int port, boolean allTopics) {
    return switch (key) {
      case API_VERSIONS -> response(key, version, apiVersions());
      case METADATA ->
          response(
              key, version, allTopics ? metadata(port).setTopics(allTopics()) : metadata(port));
      case PRODUCE -> produceResponse();
      case HEARTBEAT -> response(key, version, new HeartbeatResponseData());
      default -> throw new IllegalArgumentException("The stub broker does not support " + key.name);
    };
  }

  private static ApiVersionsResponseData apiVersions() {
    var data = new ApiVersionsResponseData();
    for (var key : SUPPORTED_APIS) {
      data.apiKeys()
          .add(
              new ApiVersion()
                  .setApiKey(key.id)
                  .setMinVersion(key.oldestVersion())
                  .setMaxVersion(key.latestVersion()));
    }
    return data;
  }

  private static MetadataResponseData metadata(int port) {
    var data = new MetadataResponseData().setClusterId("stub").setControllerId(1);
    data.brokers()
        .add(new MetadataResponseBroker().setNodeId(1).setHost("127.0.0.1").setPort(port));
    return data;
  }

  /** Returns the stub's topics: 100,000 partitions with three replicas each. */
  public static MetadataResponseTopicCollection allTopics() {
    var topics = new MetadataResponseTopicCollection();
    var replicas = List.of(1, 2, 3);
    for (int i = 0; i < TOPIC_COUNT; i++) {
      var topic =
          new MetadataResponseTopic().setName("benchmark-topic-" + i).setTopicId(new Uuid(1, i));
      for (int partition = 0; partition < PARTITIONS_PER_TOPIC; partition++) {
        topic
            .partitions()
            .add(
                new MetadataResponsePartition()
                    .setPartitionIndex(partition)
                    .setLeaderId(1)
                    .setLeaderEpoch(i)
                    .setReplicaNodes(replicas)
                    .setIsrNodes(replicas));
      }
      topics.add(topic);
    }
    return topics;
  }

  /** Returns a Metadata request for all topics. */
  public static ByteBuffer metadataRequest() {
    return request(ApiKeys.METADATA, METADATA_VERSION, new MetadataRequestData().setTopics(null));
  }

  /** Decodes the response to {@link #metadataRequest}, without its length prefix. */
  public static MetadataResponseData parseMetadata(ByteBuffer frame) {
    ResponseHeader.parse(frame, ApiKeys.METADATA.responseHeaderVersion(METADATA_VERSION));
    return new MetadataResponseData(new ByteBufferAccessor(frame), METADATA_VERSION);
  }

  public static ByteBuffer apiVersionsRequest() {
    return request(
        ApiKeys.API_VERSIONS,
        API_VERSIONS_VERSION,
        new ApiVersionsRequestData().setClientSoftwareName("bench").setClientSoftwareVersion("1"));
  }

  /**
   * Returns whether a frame without its length prefix is the stub's response to {@link
   * #apiVersionsRequest}.
   */
  public static boolean isApiVersionsResponse(ByteBuffer frame) {
    ResponseHeader.parse(frame, ApiKeys.API_VERSIONS.responseHeaderVersion(API_VERSIONS_VERSION));
    var response = new ApiVersionsResponseData(new ByteBufferAccessor(frame), API_VERSIONS_VERSION);
    return response.errorCode() == 0 && response.apiKeys().size() == SUPPORTED_APIS.size();
  }

  public static void exchangeApiVersions(SocketChannel channel) throws IOException {
    sendApiVersions(channel);
    skipFrame(channel);
  }

  public static void sendApiVersions(SocketChannel channel) throws IOException {
    var request = apiVersionsRequest();
    while (request.hasRemaining()) {
      channel.write(request);
    }
  }

  public static void skipFrame(SocketChannel channel) throws IOException {
    var length = ByteBuffer.allocate(LENGTH_BYTES);
    readFully(channel, length);
    readFully(channel, ByteBuffer.allocate(length.getInt(0)));
  }

  public static void readFully(SocketChannel channel, ByteBuffer buffer) throws IOException {
    while (buffer.hasRemaining()) {
      if (channel.read(buffer) < 0) {
        throw new EOFException("Connection closed before the response was complete");
      }
    }
  }

  public static void setCorrelationId(ByteBuffer request, int correlationId) {
    request.putInt(CORRELATION_ID_OFFSET, correlationId);
  }

  private static ByteBuffer request(ApiKeys key, short version, ApiMessage body) {
    var header =
        new RequestHeaderData()
            .setRequestApiKey(key.id)
            .setRequestApiVersion(version)
            .setClientId("bench");
    return encodeFrame(
        serialize(header, key.requestHeaderVersion(version)), serialize(body, version));
  }

  private static ByteBuffer response(ApiKeys key, short version, ApiMessage body) {
    return encodeFrame(
        serialize(new ResponseHeaderData(), key.responseHeaderVersion(version)),
        serialize(body, version));
  }

  private static ByteBuffer serialize(ApiMessage message, short version) {
    return MessageUtil.toByteBufferAccessor(message, version).buffer();
  }

  private static ByteBuffer encodeFrame(ByteBuffer header, ByteBuffer body) {
    int bytes = header.remaining() + body.remaining();
    return ByteBuffer.allocateDirect(LENGTH_BYTES + bytes)
        .putInt(bytes)
        .put(header)
        .put(body)
        .flip();
  }
}
