package dev.sluice.switchover.proxy.log;

import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MessageCodec;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.TruncatedListFormat;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.login.ClientProperties;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsMaterialException;
import dev.sluice.proxy.upstream.SaslBrokerClient;
import dev.sluice.switchover.protocol.ControlRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Reads metadata and records of one Kafka cluster with its discovery credentials. It keeps its
 * connections, so that a request takes one round trip.
 *
 * <p>The reads block, and must not run concurrently. Their exceptions contain no secret. {@link
 * #close} is thread-safe and does not block.
 */
final class UpstreamPoller implements AutoCloseable {

  /** The first version with topic IDs. */
  private static final short METADATA_VERSION = 10;

  private static final short FETCH_VERSION = 11;
  private static final int FETCH_BYTES = 1 << 20;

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
   * @param config the Kafka cluster to read. If it has a cluster ID, the brokers must report that
   *     ID.
   * @param timeout the limit for one request to one server
   */
  UpstreamPoller(VirtualClusterConfig config, Duration timeout) {
    this.config = config;
    this.timeout = timeout;
  }

  /** Returns one broker's metadata of a topic, without creating it. */
  MetadataResponseData metadata(String topic) throws IOException {
    var request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(false)
            .setTopics(List.of(new MetadataRequestTopic().setName(topic)));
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
    var expected = config.clusterId().orElse(response.clusterId());
    if (expected == null || !expected.equals(response.clusterId())) {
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

  /** Fetches partition 0 of a topic from a broker of the last metadata, without waiting. */
  FetchResponseData.PartitionData fetch(int brokerId, String topic, long offset)
      throws IOException {
    var leader = brokers.get(brokerId);
    if (leader == null) {
      throw new IOException("topic " + topic + " has no leader");
    }
    var partition =
        new FetchRequestData.FetchPartition()
            .setFetchOffset(offset)
            .setPartitionMaxBytes(FETCH_BYTES);
    var request =
        new FetchRequestData()
            .setMaxBytes(FETCH_BYTES)
            .setTopics(
                List.of(
                    new FetchRequestData.FetchTopic()
                        .setTopic(topic)
                        .setPartitions(List.of(partition))));
    var server = new Server(leader, InetAddress.getByName(leader.host()));
    var response = call(server, request, FETCH_VERSION, new FetchResponseData());
    return response.responses().stream()
        .flatMap(result -> result.partitions().stream())
        .findFirst()
        .orElseThrow(
            () ->
                new IOException(leader + " has returned " + Errors.forCode(response.errorCode())));
  }

  private <T extends ApiMessage> T call(
      Server server, ApiMessage request, short version, T response) throws IOException {
    var api = ApiKeys.forId(request.apiKey());
    var _ =
        client()
            .call(
                server.endpoint(),
                server.address(),
                allocator ->
                    MetadataProbeCodec.encode(request, version, "sluice-switchover", allocator),
                frame ->
                    MessageCodec.decodeResponse(
                        frame, api.responseHeaderVersion(version), response, version));
    return response;
  }

  private SaslBrokerClient client() throws IOException {
    var current = client;
    if (current == null) {
      current =
          new SaslBrokerClient(loadCredentials(), timeout, ControlRecord.MAX_BYTES + FETCH_BYTES);
      client = current;
      if (closed) {
        current.close();
      }
    }
    return current;
  }

  private ClientProperties loadCredentials() throws IOException {
    try {
      var tls =
          config.upstreamTls().isPresent()
              ? SslContextLoader.forClient(config.upstreamTls().get())
              : null;
      var file = config.discoveryProperties();
      return file.isPresent()
          ? ClientProperties.load(file.get().path(), tls)
          : ClientProperties.anonymous(tls);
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
