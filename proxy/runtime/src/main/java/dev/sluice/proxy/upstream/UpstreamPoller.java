package dev.sluice.proxy.upstream;

import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MessageCodec;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.TruncatedListFormat;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsMaterialException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Reads topics and offsets of one Kafka cluster with its discovery credentials. It keeps its
 * connections, so that a request takes one round trip.
 *
 * <p>The reads block, and must not run concurrently. Their exceptions contain no secret. {@link
 * #close} is thread-safe and does not block.
 */
public final class UpstreamPoller implements AutoCloseable {

  /** The first version that can forbid the creation of topics. */
  private static final short METADATA_VERSION = 4;

  private static final short LIST_OFFSETS_VERSION = 2;

  private record Server(Endpoint endpoint, InetAddress address) {}

  private final VirtualClusterConfig config;
  private final Duration timeout;

  private volatile @Nullable SaslBrokerClient client;
  private volatile boolean closed;

  /** The server that sent the last metadata, and the brokers that it listed. */
  private @Nullable Server lastServer;

  private Map<Integer, Endpoint> brokers = Map.of();

  /**
   * Creates a poller, which loads its files and logs in at the first read.
   *
   * @param config must have a cluster ID, which the brokers must report
   * @param timeout the limit for one request to one server
   */
  public UpstreamPoller(VirtualClusterConfig config, Duration timeout) {
    this.config = config;
    this.timeout = timeout;
  }

  /** Returns one broker's metadata of the topics, without creating any. */
  public MetadataResponseData metadata(Collection<String> topics) throws IOException {
    var request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(false)
            .setTopics(
                topics.stream().map(name -> new MetadataRequestTopic().setName(name)).toList());
    var last = lastServer;
    if (last != null) {
      try {
        return metadata(last, request);
      } catch (IOException _) {
        lastServer = null; // The broker may only have closed the connection.
      }
    }
    var endpoints = new LinkedHashSet<>(config.bootstrapServers());
    endpoints.addAll(brokers.values());
    var errors = new LinkedHashSet<String>();
    for (var endpoint : endpoints) {
      for (var address : resolve(endpoint, errors)) {
        try {
          return metadata(new Server(endpoint, address), request);
        } catch (IOException e) {
          errors.add(String.valueOf(e.getMessage()));
        }
      }
    }
    throw new IOException(TruncatedListFormat.format(List.copyOf(errors)));
  }

  private static List<InetAddress> resolve(Endpoint endpoint, Set<String> errors) {
    try {
      return List.of(InetAddress.getAllByName(endpoint.host()));
    } catch (UnknownHostException _) {
      errors.add(endpoint + ": no such host");
      return List.of();
    }
  }

  private MetadataResponseData metadata(Server server, MetadataRequestData request)
      throws IOException {
    var response = call(server, request, METADATA_VERSION, new MetadataResponseData());
    var expected = config.clusterId().orElseThrow();
    if (!expected.equals(response.clusterId())) {
      throw new IOException(
          "%s belongs to Kafka cluster %s instead of %s"
              .formatted(server.endpoint(), response.clusterId(), expected));
    }
    if (response.brokers().isEmpty()) {
      throw new IOException(server.endpoint() + " has not loaded its metadata yet");
    }
    lastServer = server;
    brokers = MetadataProbeCodec.brokers(response);
    return response;
  }

  /** Returns the high watermarks of all partitions of the topics. */
  public Map<TopicPartition, Long> endOffsets(Collection<String> topics) throws IOException {
    var byLeader = new HashMap<Integer, Map<String, ListOffsetsTopic>>();
    for (var topic : metadata(topics).topics()) {
      check(topic.name(), topic.errorCode());
      for (var partition : topic.partitions()) {
        byLeader
            .computeIfAbsent(partition.leaderId(), _ -> new HashMap<>())
            .computeIfAbsent(topic.name(), name -> new ListOffsetsTopic().setName(name))
            .partitions()
            .add(
                new ListOffsetsPartition()
                    .setPartitionIndex(partition.partitionIndex())
                    .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP));
      }
    }
    var offsets = new HashMap<TopicPartition, Long>();
    for (var led : byLeader.entrySet()) {
      var leader = brokers.get(led.getKey());
      if (leader == null) {
        throw new IOException("a partition has no leader");
      }
      var request =
          new ListOffsetsRequestData()
              .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
              .setTopics(List.copyOf(led.getValue().values()));
      var server = new Server(leader, InetAddress.getByName(leader.host()));
      for (var topic :
          call(server, request, LIST_OFFSETS_VERSION, new ListOffsetsResponseData()).topics()) {
        for (var partition : topic.partitions()) {
          check(topic.name(), partition.errorCode());
          offsets.put(
              new TopicPartition(topic.name(), partition.partitionIndex()), partition.offset());
        }
      }
    }
    return offsets;
  }

  private static void check(String topic, short errorCode) throws IOException {
    if (errorCode != Errors.NONE.code()) {
      throw new IOException("topic " + topic + ": " + Errors.forCode(errorCode).name());
    }
  }

  private <T extends ApiMessage> T call(
      Server server, ApiMessage request, short version, T response) throws IOException {
    var header =
        new RequestHeaderData()
            .setRequestApiKey(request.apiKey())
            .setRequestApiVersion(version)
            .setClientId("sluice-switchover");
    var api = ApiKeys.forId(request.apiKey());
    var _ =
        client()
            .call(
                server.endpoint(),
                server.address(),
                allocator ->
                    MessageCodec.encode(
                        header, api.requestHeaderVersion(version), request, version, allocator),
                frame ->
                    MessageCodec.decodeResponse(
                        frame, api.responseHeaderVersion(version), response, version));
    return response;
  }

  private SaslBrokerClient client() throws IOException {
    var current = client;
    if (current == null) {
      current = new SaslBrokerClient(loadCredentials(), timeout);
      client = current;
      if (closed) {
        current.close();
      }
    }
    return current;
  }

  private DiscoveryCredentials loadCredentials() throws IOException {
    try {
      var tls =
          config.upstreamTls().isPresent()
              ? SslContextLoader.forClient(config.upstreamTls().get())
              : null;
      var file = config.discoveryProperties();
      return file.isPresent()
          ? DiscoveryCredentials.load(file.get().path(), tls)
          : DiscoveryCredentials.anonymous(tls);
    } catch (TlsMaterialException | InitializationException e) {
      throw new IOException(e.getMessage());
    }
  }

  @Override
  public void close() {
    closed = true;
    var current = client;
    if (current != null) {
      current.close();
    }
  }
}
