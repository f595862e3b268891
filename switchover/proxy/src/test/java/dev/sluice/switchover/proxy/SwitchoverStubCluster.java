package dev.sluice.switchover.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.KafkaFrames;
import dev.sluice.proxy.ProxyFixture;
import dev.sluice.proxy.StubBroker;
import dev.sluice.proxy.TestSocket;
import dev.sluice.switchover.protocol.FenceLog;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * A cluster of one broker with the logs of a switchover. It answers Metadata and their Fetch, never
 * answers another Fetch, and echoes other requests.
 */
final class SwitchoverStubCluster implements AutoCloseable {

  /** The values of the control log's records. The topic exists if there are any. */
  final List<String> log = new CopyOnWriteArrayList<>();

  /** The same for the fence log. */
  final List<String> fenceLog = new CopyOnWriteArrayList<>();

  /** The correlation IDs of the clients' requests. */
  final Queue<Integer> received = new ConcurrentLinkedQueue<>();

  /** Each Produce request takes a permit before it is answered. */
  final Semaphore produceResponses = new Semaphore(0);

  /** Counts the PLAIN logins, which all succeed. */
  final AtomicInteger logins = new AtomicInteger();

  volatile String clusterId;
  volatile int nodeId;
  volatile boolean denyTopics;

  /** What anyone may do with any topic, as Metadata encodes it. */
  volatile int authorizedOperations;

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
        assertThat(names.isEmpty() || !request.allowAutoTopicCreation()).isTrue();
        var response = metadata(names);
        if (request.includeTopicAuthorizedOperations()) {
          response.topics().forEach(it -> it.setTopicAuthorizedOperations(authorizedOperations));
        }
        client.write(
            KafkaFrames.response(api, header.apiVersion(), header.correlationId(), response));
      } else if (api == ApiKeys.SASL_HANDSHAKE) {
        var response = new SaslHandshakeResponseData().setMechanisms(List.of("PLAIN"));
        client.write(
            KafkaFrames.response(api, header.apiVersion(), header.correlationId(), response));
      } else if (api == ApiKeys.SASL_AUTHENTICATE) {
        logins.incrementAndGet();
        client.write(
            KafkaFrames.response(
                api,
                header.apiVersion(),
                header.correlationId(),
                new SaslAuthenticateResponseData()));
      } else if (header.clientId().equals("sluice-switchover")) {
        var request = new FetchRequestData(new ByteBufferAccessor(body), header.apiVersion());
        var topic = request.topics().getFirst();
        var response = fetch(topic.topic(), (int) topic.partitions().getFirst().fetchOffset());
        client.write(
            KafkaFrames.response(api, header.apiVersion(), header.correlationId(), response));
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
    for (var name : names) {
      var error = recordsOf(name).isEmpty() ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.NONE;
      metadata
          .topics()
          .add(
              new MetadataResponseTopic()
                  .setName(name)
                  .setTopicId(new Uuid(1, 1))
                  .setErrorCode((denyTopics ? Errors.TOPIC_AUTHORIZATION_FAILED : error).code())
                  .setPartitions(List.of(new MetadataResponsePartition().setLeaderId(nodeId))));
    }
    return metadata;
  }

  private List<String> recordsOf(String topic) {
    return List.copyOf(topic.equals(FenceLog.TOPIC) ? fenceLog : log);
  }

  private FetchResponseData fetch(String topic, int offset) {
    var values = recordsOf(topic);
    var records =
        values.stream()
            .skip(offset)
            .map(value -> new SimpleRecord(new byte[0], value.getBytes(UTF_8)))
            .toArray(SimpleRecord[]::new);
    var partition =
        new FetchResponseData.PartitionData()
            .setHighWatermark(values.size())
            .setRecords(MemoryRecords.withRecords((long) offset, Compression.NONE, records));
    return new FetchResponseData()
        .setResponses(
            List.of(
                new FetchResponseData.FetchableTopicResponse().setPartitions(List.of(partition))));
  }

  @Override
  public void close() throws IOException {
    produceResponses.release(100);
    broker.close();
  }
}
