package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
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
  private static final byte BROKERS = 1;

  private final AdvertisedAddresses addresses;
  private final BrokerAddressListener seen;

  /**
   * Creates a rewriter.
   *
   * @param addresses the addresses to advertise to clients
   * @param seen receives the original addresses
   */
  public BrokerAddressRewriter(AdvertisedAddresses addresses, BrokerAddressListener seen) {
    this.addresses = addresses;
    this.seen = seen;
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
        yield rewrite(version, body, message, () -> metadata(message), allocator);
      }
      case FIND_COORDINATOR -> {
        var message = new FindCoordinatorResponseData();
        yield rewrite(version, body, message, () -> coordinators(message), allocator);
      }
      case DESCRIBE_CLUSTER -> {
        var message = new DescribeClusterResponseData();
        yield rewrite(version, body, message, () -> cluster(message), allocator);
      }
      default ->
          throw new IllegalArgumentException(
              "expected an API whose responses list brokers, found " + ApiRegistry.name(key));
    };
  }

  private static ByteBuf rewrite(
      short version, ByteBuf body, ApiMessage message, Runnable change, ByteBufAllocator allocator)
      throws MalformedFrameException {
    var headerVersion = ApiRegistry.responseHeaderVersion(message.apiKey(), version);
    var header = MessageCodec.read(body, headerVersion, message, version);
    change.run();
    return MessageCodec.reframed(header, headerVersion, message, version, allocator);
  }

  private void metadata(MetadataResponseData message) {
    message
        .brokers()
        .removeIf(
            broker -> {
              if (broker.host().isEmpty()) {
                return false;
              }
              var here = replace(broker.nodeId(), broker.host(), broker.port(), broker.rack());
              if (here != null) {
                broker.setHost(here.host()).setPort(here.port());
              }
              return here == null;
            });
  }

  private void cluster(DescribeClusterResponseData message) {
    if (message.endpointType() != BROKERS) {
      message.brokers().clear();
      return;
    }
    message
        .brokers()
        .removeIf(
            broker -> {
              if (broker.host().isEmpty()) {
                return false;
              }
              var here = replace(broker.brokerId(), broker.host(), broker.port(), broker.rack());
              if (here != null) {
                broker.setHost(here.host()).setPort(here.port());
              }
              return here == null;
            });
  }

  private void coordinators(FindCoordinatorResponseData message) {
    if (!message.host().isEmpty()) {
      var here = replace(message.nodeId(), message.host(), message.port(), null);
      if (here == null) {
        message
            .setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())
            .setErrorMessage(unreachable(message.nodeId()))
            .setNodeId(-1)
            .setHost("")
            .setPort(-1);
      } else {
        message.setHost(here.host()).setPort(here.port());
      }
    }
    message.coordinators().forEach(this::coordinator);
  }

  private void coordinator(FindCoordinatorResponseData.Coordinator entry) {
    if (entry.host().isEmpty()) {
      return;
    }
    var here = replace(entry.nodeId(), entry.host(), entry.port(), null);
    if (here == null) {
      entry
          .setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())
          .setErrorMessage(unreachable(entry.nodeId()))
          .setNodeId(-1)
          .setHost("")
          .setPort(-1);
    } else {
      entry.setHost(here.host()).setPort(here.port());
    }
  }

  private @Nullable Endpoint replace(int nodeId, String host, int port, @Nullable String rack) {
    if (nodeId >= 0 && port >= 1 && port <= 65_535) {
      seen.seen(nodeId, host, port, rack);
    }
    return addresses.advertised(nodeId);
  }

  private static String unreachable(int nodeId) {
    return "The coordinator, broker " + nodeId + ", has no address at this gateway.";
  }
}
