// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.net.NettyFutures;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Lists the topics and groups that a login can see. Not thread-safe; runs on one event loop. */
public final class ResourceListing {

  /** Kafka 2.1 and later support both versions. */
  private static final short METADATA_VERSION = 7;

  private static final short LIST_GROUPS_VERSION = 2;

  private final UpstreamCluster upstream;
  private final BrokerLogin login;
  private final EventLoop loop;
  private final List<String> topics = new ArrayList<>();
  private final List<String> groups = new ArrayList<>();

  private ResourceListing(UpstreamCluster upstream, BrokerLogin login, EventLoop loop) {
    this.upstream = upstream;
    this.login = login;
    this.loop = loop;
  }

  /**
   * Returns every permission that a {@link PermissionProbe} can try on those topics and groups.
   *
   * @param prefix what their names must start with
   */
  public static Future<Set<Permission>> run(
      UpstreamCluster upstream, BrokerLogin login, String prefix, EventLoop loop) {
    var listing = new ResourceListing(upstream, login, loop);
    return NettyFutures.map(
        listing.list(),
        loop,
        _ ->
            PermissionProbe.permissionsOn(
                withPrefix(listing.topics, prefix), withPrefix(listing.groups, prefix)));
  }

  private static List<String> withPrefix(List<String> names, String prefix) {
    return names.stream().filter(name -> name.startsWith(prefix)).toList();
  }

  private Future<Boolean> list() {
    var metadata =
        ask(
            upstream.connect(OptionalInt.empty(), Optional.of(login), loop),
            new MetadataRequestData().setTopics(null).setAllowAutoTopicCreation(false),
            METADATA_VERSION,
            new MetadataResponseData());
    return NettyFutures.then(metadata, loop, this::addTopicsAndListGroups);
  }

  private Future<Boolean> addTopicsAndListGroups(MetadataResponseData metadata) {
    for (var topic : metadata.topics()) {
      if (!topic.isInternal()) {
        topics.add(topic.name());
      }
    }
    var done = loop.newSucceededFuture(true);
    // A broker lists only the groups that it coordinates.
    for (var broker : metadata.brokers()) {
      var address = new Endpoint(broker.host(), broker.port());
      done = NettyFutures.then(done, loop, _ -> listGroups(address));
    }
    return done;
  }

  private Future<Boolean> listGroups(Endpoint broker) {
    var connection = upstream.connectorFor(Optional.of(login)).connect(broker, loop);
    var request = new ListGroupsRequestData();
    var listing = ask(connection, request, LIST_GROUPS_VERSION, new ListGroupsResponseData());
    return NettyFutures.then(listing, loop, response -> addGroups(broker, response));
  }

  private Future<Boolean> addGroups(Endpoint broker, ListGroupsResponseData response) {
    if (response.errorCode() != Errors.NONE.code()) {
      var error = Errors.forCode(response.errorCode()).name();
      var message = "%s does not list its groups (%s)".formatted(broker, error);
      return loop.newFailedFuture(new IOException(message));
    }
    response.groups().forEach(group -> groups.add(group.groupId()));
    return loop.newSucceededFuture(true);
  }

  private <T extends ApiMessage> Future<T> ask(
      Future<Channel> connection, ApiMessage request, short version, T response) {
    return NettyFutures.then(
        upstream.logIn(connection, login, loop),
        loop,
        channel ->
            BrokerRequests.send(channel, request, version, response)
                .addListener(_ -> channel.close()));
  }
}
