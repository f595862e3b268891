package dev.sluice.proxy.cluster;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.KafkaFrames;
import dev.sluice.proxy.ProxyFixture;
import dev.sluice.proxy.StubBroker;
import dev.sluice.proxy.TestSocket;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * A cluster of one broker with the topic {@code t}. It answers Metadata and ListOffsets, never
 * answers Fetch, and echoes other requests.
 */
final class SwitchoverStubCluster implements AutoCloseable {

  /** The partition count of each topic. */
  final Map<String, Integer> topics = new ConcurrentHashMap<>(Map.of("t", 1));

  /** The correlation IDs of the clients' requests. */
  final Queue<Integer> received = new ConcurrentLinkedQueue<>();

  /** Each Produce request takes a permit before it is answered. */
  final Semaphore produceResponses = new Semaphore(0);

  volatile String clusterId;
  volatile int nodeId;
  volatile long endOffset;
  volatile boolean denyTopics;

  private final int port;
  private final StubBroker broker;

  SwitchoverStubCluster(String clusterId, int nodeId) throws IOException {
    this(clusterId, nodeId, ProxyFixture.occupyPort(FreePorts.allocate()));
  }

  SwitchoverStubCluster(String clusterId, int nodeId, ServerSocket socket) {
    this.clusterId = clusterId;
    this.nodeId = nodeId;
    this.port = socket.getLocalPort();
    this.broker =
        new StubBroker(
            socket,
            this::serve,
            client ->
                serve(
                    client.write(
                        KafkaFrames.response(
                            ApiKeys.METADATA,
                            MetadataProbeCodec.VERSION,
                            0,
                            metadata(List.of())))));
  }

  Endpoint endpoint() {
    return broker.endpoint();
  }

  private void serve(TestSocket client) throws IOException, InterruptedException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      var body = ByteBuffer.wrap(frame.get()).position(Integer.BYTES);
      var header = RequestHeader.parse(body);
      var api = header.apiKey();
      if (api == ApiKeys.METADATA) {
        var request = new MetadataRequestData(new ByteBufferAccessor(body), header.apiVersion());
        var names = request.topics().stream().map(topic -> topic.name()).toList();
        if (request.allowAutoTopicCreation()) {
          names.forEach(name -> topics.putIfAbsent(name, 1));
        }
        client.write(
            KafkaFrames.response(
                api, header.apiVersion(), header.correlationId(), metadata(names)));
      } else if (api == ApiKeys.LIST_OFFSETS) {
        var topic =
            new ListOffsetsTopicResponse()
                .setName("t")
                .setPartitions(List.of(new ListOffsetsPartitionResponse().setOffset(endOffset)));
        client.write(
            KafkaFrames.response(
                api,
                header.apiVersion(),
                header.correlationId(),
                new ListOffsetsResponseData().setTopics(List.of(topic))));
      } else {
        received.add(header.correlationId());
        if (api == ApiKeys.PRODUCE) {
          produceResponses.acquire();
        }
        if (api != ApiKeys.FETCH) {
          client.write(KafkaFrames.echoResponse(frame.get()));
        }
      }
    }
  }

  private MetadataResponseData metadata(List<String> names) {
    var metadata = new MetadataResponseData().setClusterId(clusterId);
    metadata
        .brokers()
        .add(new MetadataResponseBroker().setNodeId(nodeId).setHost("127.0.0.1").setPort(port));
    var existing = Map.copyOf(topics);
    for (var name : names) {
      int partitions = denyTopics ? 0 : existing.getOrDefault(name, 0);
      var error =
          denyTopics ? Errors.TOPIC_AUTHORIZATION_FAILED : Errors.UNKNOWN_TOPIC_OR_PARTITION;
      var topic =
          new MetadataResponseTopic().setName(name).setErrorCode(partitions > 0 ? 0 : error.code());
      for (int index = 0; index < partitions; index++) {
        topic
            .partitions()
            .add(new MetadataResponsePartition().setPartitionIndex(index).setLeaderId(nodeId));
      }
      metadata.topics().add(topic);
    }
    return metadata;
  }

  @Override
  public void close() throws IOException {
    produceResponses.release(100);
    broker.close();
  }
}
