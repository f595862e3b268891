// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestHeader;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A name that Kafka rejects must still be invalid when it reaches the broker. */
class ReservedTopicNameTest {

  private static final short INVALID = Errors.INVALID_TOPIC_EXCEPTION.code();

  private final TopicPrefixFilter filter = new TopicPrefixFilter(new TenantPrefix("a."));

  @ParameterizedTest
  @ValueSource(strings = {".", "..", "__cluster_metadata", "a b", ".. (reserved name)"})
  void shouldNotCreateTopic(String name) {
    var request = new CreateTopicsRequestData();
    request.topics().add(new CreatableTopic().setName(name));
    var context = forward(request);
    var sent = request.topics().iterator().next().name();
    assertThat(sent).startsWith("a.").matches(topic -> !Topic.isValid(topic), "invalid");

    var response = new CreateTopicsResponseData();
    response.topics().add(new CreatableTopicResult().setName(sent).setErrorCode(INVALID));
    filter.onResponse(context, response).toCompletableFuture().join();
    assertThat(response.topics()).map(CreatableTopicResult::name).containsExactly(name);
  }

  @ParameterizedTest
  @ValueSource(strings = {".", "..", "__cluster_metadata"})
  void shouldNotCreateTopicAutomatically(String name) {
    var topic = new MetadataRequestTopic().setName(name);
    var context = forward(new MetadataRequestData().setTopics(new ArrayList<>(List.of(topic))));
    assertThat(Topic.isValid(topic.name())).isFalse();

    var response = new MetadataResponseData();
    response.topics().add(new MetadataResponseTopic().setName(topic.name()).setErrorCode(INVALID));
    filter.onResponse(context, response).toCompletableFuture().join();
    assertThat(response.topics()).map(MetadataResponseTopic::name).containsExactly(name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ".", ".."})
  void shouldNotCreateInternalTopicOfStreams(String name) {
    var changelog = new TopicInfo().setName(name);
    var repartition = new TopicInfo().setName(name);
    var subtopology =
        new Subtopology()
            .setStateChangelogTopics(List.of(changelog))
            .setRepartitionSourceTopics(List.of(repartition));
    forward(
        new StreamsGroupHeartbeatRequestData()
            .setGroupId("g")
            .setTopology(new Topology().setSubtopologies(List.of(subtopology))));
    assertThat(List.of(changelog.name(), repartition.name())).noneMatch(Topic::isValid);
  }

  @ParameterizedTest
  @ValueSource(strings = {"..", ".. ", " "})
  void shouldNotCreateDeadLetterTopic(String name) {
    var config =
        new AlterableConfig().setName(ConfigRewriter.DEAD_LETTER_TOPIC_CONFIG).setValue(name);
    var group =
        new AlterConfigsResource()
            .setResourceType(ConfigResource.Type.GROUP.id())
            .setResourceName("g");
    group.configs().add(config);
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(group);
    forward(request);
    // Kafka trims config values.
    assertThat(Topic.isValid(config.value().trim())).isFalse();
  }

  private FilterContext forward(ApiMessage request) {
    var context =
        new FilterContext(
            new RequestHeader(request.apiKey(), request.highestSupportedVersion(), 1, "client"),
            InetSocketAddress.createUnresolved("client", 1));
    assertThat(filter.onRequest(context, request).toCompletableFuture().join())
        .isEqualTo(new Forward(request));
    return context;
  }
}
