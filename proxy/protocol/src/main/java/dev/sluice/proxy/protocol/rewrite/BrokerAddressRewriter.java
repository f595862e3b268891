// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.MessageCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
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

  /**
   * The size above which only the broker list of a Metadata response is parsed. The list must end
   * within these bytes, which is enough for thousands of brokers.
   */
  public static final int MAX_BROKER_LIST_BYTES = 256 * 1024;

  private static final short METADATA_THROTTLE_VERSION = 3;
  private static final short METADATA_FLEXIBLE_VERSION = 9;

  /** The endpoint type that denotes brokers rather than controllers (KIP-919). */
  private static final byte BROKER_ENDPOINT_TYPE = 1;

  private final AdvertisedAddresses addresses;
  private final BrokerAddressListener addressListener;
  private final LongConsumer memory;

  /**
   * Creates a rewriter that reports the heap for decoding to {@code memory}, which throws an error
   * to refuse it. A client decides how many coordinators a response has.
   *
   * @param addresses the addresses to advertise to clients
   * @param addressListener receives the original addresses
   */
  public BrokerAddressRewriter(
      AdvertisedAddresses addresses, BrokerAddressListener addressListener, LongConsumer memory) {
    this.memory = memory;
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
    if (key == ApiKeys.METADATA.id && body.readableBytes() > MAX_BROKER_LIST_BYTES) {
      return rewriteLargeMetadata(version, body, 0, allocator);
    }
    var message = ApiMessageType.fromApiKey(key).newResponse();
    Runnable mutation =
        switch (message) {
          case MetadataResponseData metadata -> () -> rewriteMetadata(metadata);
          case FindCoordinatorResponseData coordinators ->
              () -> rewriteFindCoordinator(coordinators);
          case DescribeClusterResponseData cluster -> () -> rewriteDescribeCluster(cluster);
          default ->
              throw new IllegalArgumentException(
                  ApiRegistry.name(key) + " responses do not contain broker addresses");
        };
    var headerVersion = ApiRegistry.responseHeaderVersion(key, version);
    var header = MessageCodec.decodeResponse(body, headerVersion, message, version, memory);
    mutation.run();
    return MessageCodec.encodeResponse(header, headerVersion, message, version, allocator);
  }

  /**
   * Rewrites the broker list of a Metadata response. The topics that follow it contain no
   * addresses, so they are not parsed, and the caller may stream those that it has not received
   * yet.
   *
   * @param start at least the first {@link #MAX_BROKER_LIST_BYTES} of the response, without the
   *     length prefix; neither modified nor released
   * @param pendingBytes the number of bytes of the response that follow {@code start}
   * @return the replacement for the length prefix and {@code start}, which the caller releases
   * @throws MalformedFrameException if {@code start} does not contain a valid broker list
   */
  public ByteBuf rewriteLargeMetadata(
      short version, ByteBuf start, int pendingBytes, ByteBufAllocator allocator)
      throws MalformedFrameException {
    short key = ApiKeys.METADATA.id;
    short headerVersion = ApiRegistry.responseHeaderVersion(key, version);
    var in = new ByteBufferAccessor(start.nioBuffer(start.readerIndex(), MAX_BROKER_LIST_BYTES));
    var header = new ResponseHeaderData();
    var message = new MetadataResponseData();
    try {
      header.read(in, headerVersion);
      readBrokerList(in, version, message);
    } catch (RuntimeException e) {
      throw new MalformedFrameException(
          key,
          version,
          "cannot parse the broker list in the first " + MAX_BROKER_LIST_BYTES + " bytes",
          e);
    }
    int listEnd = MAX_BROKER_LIST_BYTES - in.remaining();
    int unchangedBytes = start.readableBytes() - listEnd;
    rewriteMetadata(message);

    var encoded = MessageCodec.encodeResponse(header, headerVersion, message, version, allocator);
    try {
      int encodedBytes = encoded.readableBytes() - bytesAfterBrokerList(version);
      return allocator
          .buffer(encodedBytes + unchangedBytes)
          .writeBytes(encoded, encodedBytes)
          .writeBytes(start, start.readerIndex() + listEnd, unchangedBytes)
          .setInt(0, encodedBytes - FrameValidator.LENGTH_BYTES + unchangedBytes + pendingBytes);
    } finally {
      encoded.release();
    }
  }

  /** Reads the fields up to and including the brokers. */
  private static void readBrokerList(
      ByteBufferAccessor in, short version, MetadataResponseData message) {
    if (version >= METADATA_THROTTLE_VERSION) {
      message.setThrottleTimeMs(in.readInt());
    }
    int count = version >= METADATA_FLEXIBLE_VERSION ? in.readUnsignedVarint() - 1 : in.readInt();
    if (count < 0) {
      throw new IllegalArgumentException("Invalid broker count " + count);
    }
    for (int i = 0; i < count; i++) {
      message.brokers().add(new MetadataResponseData.MetadataResponseBroker(in, version));
    }
  }

  /** Returns the encoded size of the fields after the brokers when they have default values. */
  private static int bytesAfterBrokerList(short version) {
    return new MetadataResponseData().size(new ObjectSerializationCache(), version)
        - (version >= METADATA_THROTTLE_VERSION ? Integer.BYTES : 0)
        - (version >= METADATA_FLEXIBLE_VERSION ? Byte.BYTES : Integer.BYTES);
  }

  private void rewriteMetadata(MetadataResponseData message) {
    var brokers = MetadataProbeCodec.brokers(message);
    if (!brokers.isEmpty()) {
      addressListener.onBrokerList(brokers);
    }
    message
        .brokers()
        .removeIf(
            b -> !tryAdvertise(b.nodeId(), b.host(), b.port(), b.rack(), b::setHost, b::setPort));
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
            b -> !tryAdvertise(b.brokerId(), b.host(), b.port(), b.rack(), b::setHost, b::setPort));
  }

  private void rewriteFindCoordinator(FindCoordinatorResponseData body) {
    if (!tryAdvertise(
        body.nodeId(), body.host(), body.port(), null, body::setHost, body::setPort)) {
      body.setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())
          .setErrorMessage(unmappedCoordinatorMessage(body.nodeId()))
          .setNodeId(-1)
          .setHost("")
          .setPort(-1);
    }
    for (var entry : body.coordinators()) {
      if (!tryAdvertise(
          entry.nodeId(), entry.host(), entry.port(), null, entry::setHost, entry::setPort)) {
        entry
            .setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code())
            .setErrorMessage(unmappedCoordinatorMessage(entry.nodeId()))
            .setNodeId(-1)
            .setHost("")
            .setPort(-1);
      }
    }
  }

  private static boolean isValid(int nodeId, String host, int port) {
    return nodeId >= 0 && !host.isBlank() && port >= 1 && port <= 65_535;
  }

  /** Replaces an entry's address, if it has one. Returns false if its broker is unmapped. */
  private boolean tryAdvertise(
      int nodeId,
      String host,
      int port,
      @Nullable String rack,
      Consumer<String> setHost,
      IntConsumer setPort) {
    if (host.isEmpty()) {
      return true;
    }
    if (isValid(nodeId, host, port)) {
      addressListener.onBrokerAddress(nodeId, host, port, rack);
    }
    var advertised = addresses.addressOf(nodeId);
    if (advertised != null) {
      setHost.accept(advertised.host());
      setPort.accept(advertised.port());
    }
    return advertised != null;
  }

  private static String unmappedCoordinatorMessage(int nodeId) {
    return "The coordinator, broker " + nodeId + ", is not exposed by this gateway.";
  }
}
