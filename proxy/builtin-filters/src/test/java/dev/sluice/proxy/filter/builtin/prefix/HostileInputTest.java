// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.ShortCircuit;
import java.net.InetSocketAddress;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HostileInputTest {
  private final TopicPrefixFilter filter = new TopicPrefixFilter(new TenantPrefix("a."));

  @ParameterizedTest
  @ValueSource(
      strings = {
        "((a{1000}){1000}){1000}",
        "(a{1000}){100}",
        "(a{1,100}){1000,}",
        "a{1000}(?i){100}",
        "a{1000}\\Q\\E{100}",
        "(a{1000}[(]){100}",
        "(a{1000}\\(){100}",
        "(a{1000}\\Q(\\E){100}",
        "[+-[:](a{1000}){100}:]]",
        "(?i)\\x{1c80}"
      })
  void shouldRejectExpensivePattern(String pattern) {
    var list = new ListTransactionsRequestData().setTransactionalIdPattern(pattern);
    assertThat(send(list))
        .isEqualTo(
            new ShortCircuit(
                new ListTransactionsResponseData()
                    .setErrorCode(Errors.INVALID_REGULAR_EXPRESSION.code())));
    assertThat(
            send(
                new ConsumerGroupHeartbeatRequestData()
                    .setGroupId("g")
                    .setSubscribedTopicRegex(pattern)))
        .isInstanceOf(ShortCircuit.class);
    assertThat(send(topology(pattern, 1))).isInstanceOf(ShortCircuit.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}",
        "([a-z]{1,63}\\.){1,8}(\\w){1,249}",
        "(?i)[-[:alpha:]]+",
        "größe-\\pL+"
      })
  void shouldAcceptOrdinaryPattern(String pattern) {
    assertThat(send(topology(pattern, 1))).isInstanceOf(Forward.class);
  }

  @Test
  void shouldLimitPatternCostPerRequest() {
    assertThat(send(topology("a{1000}", 1))).isInstanceOf(Forward.class);
    assertThat(send(topology("a{1000}", 100))).isInstanceOf(ShortCircuit.class);
  }

  @Test
  void shouldRenameDuplicateTopicsInBoundedTime() {
    var body =
        new CreateTopicsRequestData()
            .setTopics(new CreateTopicsRequestData.CreatableTopicCollection(5001));
    for (int i = 0; i < 5000; i++) {
      body.topics().add(new CreateTopicsRequestData.CreatableTopic().setName("t"));
    }
    assertThat(send(body)).isInstanceOf(Forward.class);
    assertThat(body.topics().findAll("a.t")).hasSize(5000);
  }

  @Test
  void shouldDenyResourcesOfUnknownType() {
    var resource =
        new DescribeConfigsRequestData.DescribeConfigsResource()
            .setResourceType((byte) 99)
            .setResourceName("x");
    assertThat(send(new DescribeConfigsRequestData().setResources(List.of(resource))))
        .isInstanceOf(ShortCircuit.class);
    var acl =
        new CreateAclsRequestData.AclCreation().setResourceType((byte) 99).setResourceName("x");
    assertThat(send(new CreateAclsRequestData().setCreations(List.of(acl))))
        .isInstanceOf(ShortCircuit.class);
  }

  private static ApiMessage topology(String pattern, int count) {
    var topology = new StreamsGroupHeartbeatRequestData.Topology();
    for (int i = 0; i < count; i++) {
      topology
          .subtopologies()
          .add(
              new StreamsGroupHeartbeatRequestData.Subtopology()
                  .setSourceTopicRegex(List.of(pattern)));
    }
    return new StreamsGroupHeartbeatRequestData().setGroupId("g").setTopology(topology);
  }

  private RequestFilterResult send(ApiMessage request) {
    var header =
        new RequestHeader(request.apiKey(), request.highestSupportedVersion(), 1, "client");
    return filter
        .onRequest(
            new FilterContext(header, InetSocketAddress.createUnresolved("client", 1)), request)
        .toCompletableFuture()
        .join();
  }
}
