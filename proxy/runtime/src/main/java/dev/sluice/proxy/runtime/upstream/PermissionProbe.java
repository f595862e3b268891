// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.net.NettyFutures;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;

/**
 * Asks a broker which permissions a login has, without changing or creating anything.
 *
 * <p>Metadata reports those on topics. For groups, it sends requests that cannot take effect. Any
 * broker will do, because it authorizes a request before it checks that it is the coordinator.
 * Looking for the coordinator would create its topic.
 */
public final class PermissionProbe {

  /** The first version of Metadata with authorized operations (KIP-430). */
  private static final short METADATA_VERSION = 8;

  /** A response must fit {@link BrokerClient#MAX_PROBE_RESPONSE_BYTES}. */
  private static final int NAMES_PER_REQUEST = 100;

  private static final Set<Errors> DENIED =
      Set.of(Errors.TOPIC_AUTHORIZATION_FAILED, Errors.GROUP_AUTHORIZATION_FAILED);

  /** The answers that a broker gives only after it has authorized the request. */
  private static final Set<Errors> AUTHORIZED =
      Set.of(
          Errors.NONE,
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          Errors.LEADER_NOT_AVAILABLE,
          Errors.NOT_COORDINATOR,
          Errors.COORDINATOR_NOT_AVAILABLE,
          Errors.COORDINATOR_LOAD_IN_PROGRESS,
          Errors.GROUP_ID_NOT_FOUND,
          Errors.INVALID_GROUP_ID,
          Errors.UNKNOWN_MEMBER_ID,
          Errors.NON_EMPTY_GROUP);

  private final Channel channel;
  private final Set<Permission> wanted;
  private final Set<Permission> granted = new HashSet<>();
  private final Set<String> unclear = new TreeSet<>();

  private PermissionProbe(Channel channel, Set<Permission> wanted) {
    this.channel = channel;
    this.wanted = wanted;
  }

  /** Returns every permission on the resources that can be probed. */
  static Set<Permission> permissionsOn(List<String> topics, List<String> groups) {
    var all = new HashSet<Permission>();
    add(
        all,
        ResourceType.TOPIC,
        topics,
        AclOperation.DESCRIBE,
        AclOperation.READ,
        AclOperation.WRITE,
        AclOperation.CREATE,
        AclOperation.DELETE,
        AclOperation.ALTER,
        AclOperation.DESCRIBE_CONFIGS,
        AclOperation.ALTER_CONFIGS);
    add(
        all,
        ResourceType.GROUP,
        groups,
        AclOperation.DESCRIBE,
        AclOperation.READ,
        AclOperation.DELETE);
    return all;
  }

  private static void add(
      Set<Permission> all, ResourceType type, List<String> names, AclOperation... operations) {
    for (var operation : operations) {
      names.forEach(name -> all.add(new Permission(type, name, operation)));
    }
  }

  /**
   * Returns those of the permissions that a broker confirms. Fails if an answer is neither a grant
   * nor a denial. Thread-safe.
   */
  public static Future<Set<Permission>> run(
      UpstreamCluster upstream, BrokerLogin login, Set<Permission> wanted, EventLoop loop) {
    var connection = upstream.connect(OptionalInt.empty(), Optional.of(login), loop);
    return NettyFutures.then(
        upstream.logIn(connection, login, loop),
        loop,
        channel ->
            new PermissionProbe(channel, wanted).probeAll().addListener(_ -> channel.close()));
  }

  private Future<Set<Permission>> probeAll() {
    var loop = channel.eventLoop();
    var done = describe(ResourceType.TOPIC, this::describeTopics);
    done = NettyFutures.then(done, loop, _ -> describe(ResourceType.GROUP, this::describeGroups));
    done = NettyFutures.then(done, loop, _ -> tryOperations());
    return NettyFutures.then(
        done,
        loop,
        _ ->
            unclear.isEmpty()
                ? loop.newSucceededFuture(granted)
                : loop.newFailedFuture(
                    new IOException(
                        "the broker does not say what is allowed on "
                            + TruncatedListFormat.format(List.copyOf(unclear)))));
  }

  private Future<Boolean> describe(
      ResourceType type, Function<List<String>, Future<Boolean>> request) {
    var names = wanted.stream().filter(it -> it.type() == type).map(Permission::name).distinct();
    var done = channel.eventLoop().newSucceededFuture(true);
    for (var batch : names.gather(Gatherers.windowFixed(NAMES_PER_REQUEST)).toList()) {
      done = NettyFutures.then(done, channel.eventLoop(), _ -> request.apply(batch));
    }
    return done;
  }

  private Future<Boolean> describeTopics(List<String> topics) {
    var request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(false)
            .setIncludeTopicAuthorizedOperations(true);
    topics.forEach(
        name -> request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(name)));
    return ask(
        request,
        METADATA_VERSION,
        new MetadataResponseData(),
        response -> response.topics().forEach(this::onTopic));
  }

  private void onTopic(MetadataResponseData.MetadataResponseTopic topic) {
    if (topic.topicAuthorizedOperations() != MetadataResponse.AUTHORIZED_OPERATIONS_OMITTED) {
      for (byte code : Utils.from32BitField(topic.topicAuthorizedOperations())) {
        onAnswer(
            new Permission(ResourceType.TOPIC, topic.name(), AclOperation.fromCode(code)),
            topic.errorCode());
      }
    } else if (topic.errorCode() != Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
      unclear.add(topic.name() + " (no authorized operations in Metadata)");
    }
  }

  private Future<Boolean> describeGroups(List<String> groups) {
    return ask(
        new DescribeGroupsRequestData().setGroups(groups),
        2,
        new DescribeGroupsResponseData(),
        response ->
            response.groups().forEach(it -> onGroupDescribed(it.groupId(), it.errorCode())));
  }

  private Future<Boolean> tryOperations() {
    var done = channel.eventLoop().newSucceededFuture(true);
    for (var permission : wanted) {
      if (permission.type() != ResourceType.TOPIC
          && permission.operation() != AclOperation.DESCRIBE
          && granted.contains(permission.toDescribe())) {
        done = NettyFutures.then(done, channel.eventLoop(), _ -> tryOperation(permission));
      }
    }
    return done;
  }

  /** Neither request has an effect: no member has this ID, and the deletion names no partition. */
  private Future<Boolean> tryOperation(Permission permission) {
    var name = permission.name();
    return switch (permission.operation()) {
      case READ ->
          ask(
              new HeartbeatRequestData().setGroupId(name).setMemberId("sluice-probe"),
              2,
              new HeartbeatResponseData(),
              it -> onAnswer(permission, it.errorCode()));
      case DELETE ->
          ask(
              new OffsetDeleteRequestData().setGroupId(name),
              0,
              new OffsetDeleteResponseData(),
              it -> onAnswer(permission, it.errorCode()));
      default -> throw new IllegalArgumentException("Cannot probe " + permission);
    };
  }

  private void onGroupDescribed(String name, short errorCode) {
    onAnswer(new Permission(ResourceType.GROUP, name, AclOperation.DESCRIBE), errorCode);
  }

  private void onAnswer(Permission permission, short errorCode) {
    var error = Errors.forCode(errorCode);
    if (!wanted.contains(permission) || DENIED.contains(error)) {
      return;
    }
    if (AUTHORIZED.contains(error)) {
      granted.add(permission);
    } else {
      unclear.add(permission.name() + " (" + error.name() + ")");
    }
  }

  private <T extends ApiMessage> Future<Boolean> ask(
      ApiMessage request, int version, T response, Consumer<T> reader) {
    return NettyFutures.map(
        BrokerRequests.send(channel, request, (short) version, response),
        channel.eventLoop(),
        it -> {
          reader.accept(it);
          return true;
        });
  }
}
