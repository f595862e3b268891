package dev.sluice.protocol.rewrite;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.MessageCodec;
import dev.sluice.protocol.MetadataProbeCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Replaces broker addresses with proxy addresses in Metadata, FindCoordinator and DescribeCluster
 * responses.
 *
 * <p>An unmapped broker is removed from the broker list while partitions keep its ID, so clients
 * treat only the partitions that it leads as unavailable. An unmapped coordinator is reported as
 * COORDINATOR_NOT_AVAILABLE. Error entries, which have no host, are unchanged.
 *
 * <p>Thread-safe if the address mapping and the listener are.
 */
public final class BrokerAddressRewriter {

  /** The endpoint type that denotes brokers rather than controllers (KIP-919). */
  private static final byte BROKER_ENDPOINT_TYPE = 1;

  private final AdvertisedAddresses addresses;
  private final BrokerAddressListener addressListener;

  /**
   * Creates a rewriter.
   *
   * @param addresses the addresses to advertise to clients
   * @param addressListener receives the original addresses
   */
  public BrokerAddressRewriter(
      AdvertisedAddresses addresses, BrokerAddressListener addressListener) {
    this.addresses = addresses;
    this.addressListener = addressListener;
  }

  /**
   * Rewrites one response.
   *
   * @param key the API key of Metadata, FindCoordinator or DescribeCluster
   * @param version the request version, which must be supported
   * @param body the response without its length prefix; neither modified nor released
   * @return a new length-prefixed frame, which the caller releases
   * @throws MalformedFrameException if the response cannot be parsed
   */
  public ByteBuf rewrite(short key, short version, ByteBuf body, ByteBufAllocator allocator)
      throws MalformedFrameException {
    return switch (ApiKeys.forId(key)) {
      case METADATA -> {
        var message = new MetadataResponseData();
        yield rewrite(version, body, message, () -> rewriteMetadata(message), allocator);
      }
      case FIND_COORDINATOR -> {
        var message = new FindCoordinatorResponseData();
        yield rewrite(version, body, message, () -> rewriteFindCoordinator(message), allocator);
      }
      case DESCRIBE_CLUSTER -> {
        var message = new DescribeClusterResponseData();
        yield rewrite(version, body, message, () -> rewriteDescribeCluster(message), allocator);
      }
      default ->
          throw new IllegalArgumentException(
              ApiRegistry.name(key) + " responses do not contain broker addresses");
    };
  }

  private static ByteBuf rewrite(
      short version,
      ByteBuf body,
      ApiMessage message,
      Runnable mutation,
      ByteBufAllocator allocator)
      throws MalformedFrameException {
    var headerVersion = ApiRegistry.responseHeaderVersion(message.apiKey(), version);
    var header = MessageCodec.decodeResponse(body, headerVersion, message, version);
    mutation.run();
    return MessageCodec.encodeResponse(header, headerVersion, message, version, allocator);
  }

  private void rewriteMetadata(MetadataResponseData message) {
    var brokers = MetadataProbeCodec.brokers(message);
    if (!brokers.isEmpty()) {
      addressListener.onBrokerList(brokers);
    }
    message
        .brokers()
        .removeIf(
            broker -> {
              if (broker.host().isEmpty()) {
                return false;
              }
              var advertised =
                  mapAddress(broker.nodeId(), broker.host(), broker.port(), broker.rack());
              if (advertised != null) {
                broker.setHost(advertised.host()).setPort(advertised.port());
              }
              return advertised == null;
            });
  }

  private void rewriteDescribeCluster(DescribeClusterResponseData message) {
    if (message.endpointType() != BROKER_ENDPOINT_TYPE) {
      message.brokers().clear();
      return;
    }
    var liveBrokers = new HashMap<Integer, Endpoint>();
    for (var broker : message.brokers()) {
      if (!broker.isFenced() && isValid(broker.brokerId(), broker.host(), broker.port())) {
        liveBrokers.put(broker.brokerId(), new Endpoint(broker.host(), broker.port()));
      }
    }
    if (!liveBrokers.isEmpty()) {
      addressListener.onBrokerList(liveBrokers);
    }
    message
        .brokers()
        .removeIf(
            broker -> {
              if (broker.host().isEmpty()) {
                return false;
              }
              var advertised =
                  mapAddress(broker.brokerId(), broker.host(), broker.port(), broker.rack());
              if (advertised != null) {
                broker.setHost(advertised.host()).setPort(advertised.port());
              }
              return advertised == null;
            });
  }

  private void rewriteFindCoordinator(FindCoordinatorResponseData message) {
    if (!message.host().isEmpty()) {
      var advertised = mapAddress(message.nodeId(), message.host(), message.port(), null);
      if (advertised == null) {
        message
            .setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())
            .setErrorMessage(unmappedCoordinatorMessage(message.nodeId()))
            .setNodeId(-1)
            .setHost("")
            .setPort(-1);
      } else {
        message.setHost(advertised.host()).setPort(advertised.port());
      }
    }
    message.coordinators().forEach(this::rewriteCoordinator);
  }

  private void rewriteCoordinator(FindCoordinatorResponseData.Coordinator entry) {
    if (entry.host().isEmpty()) {
      return;
    }
    var advertised = mapAddress(entry.nodeId(), entry.host(), entry.port(), null);
    if (advertised == null) {
      entry
          .setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())
          .setErrorMessage(unmappedCoordinatorMessage(entry.nodeId()))
          .setNodeId(-1)
          .setHost("")
          .setPort(-1);
    } else {
      entry.setHost(advertised.host()).setPort(advertised.port());
    }
  }

  private static boolean isValid(int nodeId, String host, int port) {
    return nodeId >= 0 && !host.isBlank() && port >= 1 && port <= 65_535;
  }

  private @Nullable Endpoint mapAddress(int nodeId, String host, int port, @Nullable String rack) {
    if (isValid(nodeId, host, port)) {
      addressListener.onBrokerAddress(nodeId, host, port, rack);
    }
    return addresses.addressOf(nodeId);
  }

  private static String unmappedCoordinatorMessage(int nodeId) {
    return "The coordinator, broker " + nodeId + ", is not exposed by this gateway.";
  }
}
