// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelState;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * Lists the topics that the principal may describe, with their partition counts.
 *
 * <p>{@code Admin.listTopics} sends the same Metadata request, but decodes all partitions at once
 * and omits the counts. This class decodes one topic at a time, so it needs little more memory than
 * the response itself, about 40 bytes per partition.
 */
final class TopicSizeProbe {
  /** Supported since Kafka 3.1. */
  private static final short METADATA_VERSION = 12;

  private static final int MAX_ATTEMPTS = 3;
  private static final long POLL_TIMEOUT_MS = 100;

  private TopicSizeProbe() {}

  /**
   * Asks a random unfenced broker, and others if it fails.
   *
   * @param timeout the timeout of each attempt
   */
  static NavigableMap<String, Integer> describe(
      Collection<Node> brokers, Map<String, Object> clientConfig, Duration timeout)
      throws ExecutionException, InterruptedException {
    List<Node> candidates = new ArrayList<>(brokers);
    candidates.removeIf(Node::isFenced);
    Collections.shuffle(candidates);
    Throwable failure = new IOException("no unfenced broker can list the topics");
    for (Node broker : candidates.subList(0, Math.min(MAX_ATTEMPTS, candidates.size()))) {
      try {
        return parse(fetchMetadata(broker, clientConfig, timeout));
      } catch (IOException e) {
        failure =
            new IOException(
                "cannot list the topics on broker %d: %s".formatted(broker.id(), e.getMessage()),
                e);
      } catch (AuthenticationException e) {
        failure = e; // A bad change may have broken only this broker.
      }
    }
    throw new ExecutionException(failure);
  }

  /** Uses a bare selector, which handles TLS and SASL but does not decode responses. */
  private static ByteBuffer fetchMetadata(
      Node broker, Map<String, Object> clientConfig, Duration timeout)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    var config = new AdminClientConfig(clientConfig);
    var logContext = new LogContext("[sluice-roller topics] ");
    var header =
        new RequestHeader(
            ApiKeys.METADATA,
            METADATA_VERSION,
            config.getString(AdminClientConfig.CLIENT_ID_CONFIG),
            0);
    var request = MetadataRequest.Builder.allTopics().build(METADATA_VERSION);
    String id = broker.idString();
    try (var metrics = new Metrics();
        var selector =
            new Selector(
                Selector.NO_IDLE_TIMEOUT_MS,
                metrics,
                Time.SYSTEM,
                "topics",
                ClientUtils.createChannelBuilder(config, Time.SYSTEM, logContext),
                logContext)) {
      selector.connect(
          id,
          new InetSocketAddress(broker.host(), broker.port()),
          Selector.USE_DEFAULT_BUFFER_SIZE,
          Selector.USE_DEFAULT_BUFFER_SIZE);
      boolean sent = false;
      while (selector.completedReceives().isEmpty()) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        ChannelState closed = selector.disconnected().get(id);
        if (closed != null && closed.exception() != null) {
          throw closed.exception();
        }
        if (closed != null) {
          throw new IOException("the connection was refused or closed");
        }
        if (System.nanoTime() - deadlineNanos > 0) {
          throw new IOException("no response within " + PlannerMessageFormat.duration(timeout));
        }
        if (!sent && selector.isChannelReady(id) && selector.channel(id).isConnected()) {
          selector.send(new NetworkSend(id, request.toSend(header)));
          sent = true;
        }
        selector.poll(POLL_TIMEOUT_MS);
      }
      return selector.completedReceives().iterator().next().payload();
    }
  }

  /**
   * Follows {@code MetadataResponse.json}. Compact arrays and strings store their length plus one.
   */
  private static NavigableMap<String, Integer> parse(ByteBuffer response) {
    ResponseHeader.parse(response, ApiKeys.METADATA.responseHeaderVersion(METADATA_VERSION));
    var reader = new ByteBufferAccessor(response);
    reader.readInt(); // ThrottleTimeMs
    for (int remaining = reader.readUnsignedVarint() - 1; remaining > 0; remaining--) {
      var _ = new MetadataResponseBroker(reader, METADATA_VERSION);
    }
    reader.readArray(Math.max(0, reader.readUnsignedVarint() - 1)); // ClusterId
    reader.readInt(); // ControllerId
    NavigableMap<String, Integer> sizes = new TreeMap<>();
    for (int remaining = reader.readUnsignedVarint() - 1; remaining > 0; remaining--) {
      var topic = new MetadataResponseTopic(reader, METADATA_VERSION);
      // Interning shares the names with the previous observation, which a roll still holds.
      sizes.put(topic.name().intern(), topic.partitions().size());
    }
    return sizes;
  }
}
