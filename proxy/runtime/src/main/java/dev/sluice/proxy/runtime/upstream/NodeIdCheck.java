// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.net.NettyFutures.then;

import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.MessageCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.protocol.rewrite.ApiVersionsRewriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Asks a broker whether it has the expected node ID. Metadata cannot tell, because every broker
 * sends the same list.
 *
 * <p>Use only on the event loop of a channel that has logged in, if its listener requires that. A
 * broker ignores the node ID of an ApiVersions request that comes before the login.
 */
final class NodeIdCheck {

  private static final String CLIENT_ID = "sluice-health";
  private static final short API_VERSIONS_VERSION = 5;
  private static final short DESCRIBE_CONFIGS_VERSION = 1;

  private NodeIdCheck() {}

  /**
   * Returns true only if the broker says that it is another node. Kafka 4.4 says so in ApiVersions
   * (KIP-1242). An older one does if it is asked for that node's configs, and the ACLs allow it.
   */
  static Future<Boolean> isOtherNode(Channel channel, String clusterId, int nodeId) {
    var request =
        new ApiVersionsRequestData()
            .setClientSoftwareName("sluice")
            .setClientSoftwareVersion("unknown")
            .setClusterId(clusterId)
            .setNodeId(nodeId);
    var eventLoop = channel.eventLoop();
    var errorCode =
        BrokerClient.probe(
            channel,
            allocator ->
                MetadataProbeCodec.encode(request, API_VERSIONS_VERSION, CLIENT_ID, allocator),
            ApiVersionsRewriter::errorCode);
    return then(
        errorCode,
        eventLoop,
        code ->
            code == Errors.UNSUPPORTED_VERSION.code()
                ? refusesConfigsOf(channel, nodeId)
                : eventLoop.newSucceededFuture(code == Errors.REBOOTSTRAP_REQUIRED.code()));
  }

  private static Future<Boolean> refusesConfigsOf(Channel channel, int nodeId) {
    var resource =
        new DescribeConfigsRequestData.DescribeConfigsResource()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName(Integer.toString(nodeId))
            .setConfigurationKeys(List.of("node.id"));
    var request = new DescribeConfigsRequestData().setResources(List.of(resource));
    return BrokerClient.probe(
        channel,
        allocator ->
            MetadataProbeCodec.encode(request, DESCRIBE_CONFIGS_VERSION, CLIENT_ID, allocator),
        NodeIdCheck::namesOtherNode);
  }

  /**
   * The error code alone has other causes too, so this looks for the message of
   * ConfigHelper.describeConfigs.
   */
  private static boolean namesOtherNode(ByteBuf frame) throws MalformedFrameException {
    var response = new DescribeConfigsResponseData();
    var _ = MessageCodec.decodeResponse(frame, (short) 0, response, DESCRIBE_CONFIGS_VERSION);
    return response.results().stream()
        .filter(result -> result.errorCode() == Errors.INVALID_REQUEST.code())
        .anyMatch(result -> String.valueOf(result.errorMessage()).contains("Unexpected broker id"));
  }
}
