// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.builtin.message.KafkaMessageSpec;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the rewriting of every topic name, group ID and transactional ID in Kafka's message
 * specifications, for all APIs and versions that a tenant may use. {@link TenantAllowListTest}
 * checks that the others never reach a broker.
 */
@Tag("integration")
class NameFieldCoverageTest {

  private static final String PREFIX = "team-a.";
  private static final String OTHER_PREFIX = "team-b.";

  /**
   * Name fields without an entity type in the specification, mapped to the broker-side form of the
   * value "it".
   */
  private static final Map<String, String> UNDECLARED_NAME_FIELDS =
      Map.ofEntries(
          Map.entry("FindCoordinatorRequest:Key", "team-a.it"),
          Map.entry("FindCoordinatorRequest:CoordinatorKeys", "team-a.it"),
          Map.entry("FindCoordinatorResponse:Coordinators.Key", "team-a.it"),
          Map.entry("ConsumerGroupHeartbeatRequest:SubscribedTopicRegex", "\\Qteam-a.\\E(?:it)"),
          Map.entry(
              "ConsumerGroupDescribeResponse:Groups.Members.SubscribedTopicRegex",
              "\\Qteam-a.\\E(?:it)"),
          Map.entry(
              "StreamsGroupHeartbeatRequest:Topology.Subtopologies.SourceTopicRegex",
              "\\Qteam-a.\\E(?:it)"),
          Map.entry("ListTransactionsRequest:TransactionalIdPattern", "\\Qteam-a.\\E(?:it)"),
          Map.entry("DescribeConfigsRequest:Resources.ResourceName", "team-a.it"),
          Map.entry("DescribeConfigsResponse:Results.ResourceName", "team-a.it"),
          Map.entry("AlterConfigsRequest:Resources.ResourceName", "team-a.it"),
          Map.entry("AlterConfigsResponse:Responses.ResourceName", "team-a.it"),
          Map.entry("IncrementalAlterConfigsRequest:Resources.ResourceName", "team-a.it"),
          Map.entry("IncrementalAlterConfigsResponse:Responses.ResourceName", "team-a.it"),
          Map.entry("ListConfigResourcesResponse:ConfigResources.ResourceName", "team-a.it"),
          Map.entry("CreateAclsRequest:Creations.ResourceName", "team-a.it"),
          Map.entry("DescribeAclsRequest:ResourceNameFilter", "team-a.it"),
          Map.entry("DescribeAclsResponse:Resources.ResourceName", "team-a.it"),
          Map.entry("DeleteAclsRequest:Filters.ResourceNameFilter", "team-a.it"),
          Map.entry("DeleteAclsResponse:FilterResults.MatchingAcls.ResourceName", "team-a.it"));

  private final TopicPrefixFilter filter = new TopicPrefixFilter(new TenantPrefix(PREFIX));

  static Stream<ApiKeys> clientApis() {
    return TenantAllowList.APIS.stream().sorted();
  }

  @ParameterizedTest
  @MethodSource("clientApis")
  void shouldPrefixOnlyNamesInRequests(ApiKeys key) {
    var spec = KafkaMessageSpec.request(key);
    for (short version : versions(key)) {
      var request = spec.fromJson(spec.populate(version, clientValues(spec)), version);
      var expected =
          spec.toJson(spec.fromJson(spec.populate(version, brokerValues(spec)), version), version);
      assertThat(spec.toJson(filterRequest(request, key, version), version))
          .as("%s version %d", spec.name(), version)
          .isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @MethodSource("clientApis")
  void shouldStripPrefixOnlyFromNamesInResponses(ApiKeys key) {
    var spec = KafkaMessageSpec.response(key);
    for (short version : versions(key)) {
      var response = spec.fromJson(spec.populate(version, brokerValues(spec)), version);
      var expected =
          spec.toJson(spec.fromJson(spec.populate(version, clientValues(spec)), version), version);
      assertThat(spec.toJson(filterResponse(response, key, version), version))
          .as("%s version %d", spec.name(), version)
          .isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @MethodSource("clientApis")
  void shouldNotExposeOtherTenantsNames(ApiKeys key) {
    var spec = KafkaMessageSpec.response(key);
    for (short version : versions(key)) {
      var response = spec.fromJson(spec.populate(version, otherTenantValues(spec)), version);
      assertThat(spec.toJson(filterResponse(response, key, version), version).toString())
          .as("%s version %d", spec.name(), version)
          .doesNotContain(OTHER_PREFIX);
    }
  }

  @Test
  void shouldListOnlyExistingFieldsAsSpecialCases() {
    var knownFields = new TreeSet<String>();
    clientApis()
        .flatMap(key -> Stream.of(KafkaMessageSpec.request(key), KafkaMessageSpec.response(key)))
        .forEach(
            spec -> allStringFields(spec).forEach(field -> knownFields.add(path(spec, field))));
    assertThat(knownFields).containsAll(UNDECLARED_NAME_FIELDS.keySet());
  }

  private static Iterable<Short> versions(ApiKeys key) {
    return key.allVersions().stream()
        .filter(version -> TenantAllowListTest.isAllowed(key, version))
        .toList();
  }

  private static Stream<KafkaMessageSpec.Field> allStringFields(KafkaMessageSpec spec) {
    return Stream.iterate((short) 0, v -> v < 20, v -> (short) (v + 1))
        .flatMap(version -> spec.stringFields(version).stream());
  }

  private static Function<KafkaMessageSpec.Field, String> clientValues(KafkaMessageSpec spec) {
    return field -> isUnchanged(spec, field) ? "kept" : "it";
  }

  private static Function<KafkaMessageSpec.Field, String> brokerValues(KafkaMessageSpec spec) {
    return field -> {
      if (isUnchanged(spec, field)) {
        return "kept";
      }
      var brokerValue = UNDECLARED_NAME_FIELDS.get(path(spec, field));
      return brokerValue == null ? PREFIX + "it" : brokerValue;
    };
  }

  private static Function<KafkaMessageSpec.Field, String> otherTenantValues(KafkaMessageSpec spec) {
    return field -> isUnchanged(spec, field) ? "kept" : OTHER_PREFIX + "it";
  }

  private static boolean isUnchanged(KafkaMessageSpec spec, KafkaMessageSpec.Field field) {
    return !field.isName() && !UNDECLARED_NAME_FIELDS.containsKey(path(spec, field));
  }

  private static String path(KafkaMessageSpec spec, KafkaMessageSpec.Field field) {
    return spec.name() + ":" + field.path();
  }

  private ApiMessage filterRequest(ApiMessage request, ApiKeys key, short version) {
    var selector = filter.selector();
    if (!selector.matchesRequest(key.id, version)) {
      return request;
    }
    var result = filter.onRequest(newContext(key, version), request).toCompletableFuture().join();
    assertThat(result).isInstanceOf(Forward.class);
    return assertSerializable(((Forward) result).body(), version);
  }

  private ApiMessage filterResponse(ApiMessage response, ApiKeys key, short version) {
    if (!filter.selector().matchesResponse(key.id, version)) {
      return response;
    }
    var result = filter.onResponse(newContext(key, version), response).toCompletableFuture().join();
    return assertSerializable(((Forward) result).body(), version);
  }

  private static ApiMessage assertSerializable(ApiMessage body, short version) {
    var cache = new ObjectSerializationCache();
    var size = new MessageSizeAccumulator();
    body.addSize(size, cache, version);
    var bytes = ByteBuffer.allocate(size.totalSize());
    body.write(new ByteBufferAccessor(bytes), cache, version);
    assertThat(bytes.hasRemaining()).isFalse();
    return body;
  }

  private static FilterContext newContext(ApiKeys key, short version) {
    return new FilterContext(
        new RequestHeader(key.id, version, 1, "client"),
        InetSocketAddress.createUnresolved("client", 1),
        (_, _) -> CompletableFuture.completedFuture(ProducerIdGuardTest.apiVersions(5, true)));
  }
}
