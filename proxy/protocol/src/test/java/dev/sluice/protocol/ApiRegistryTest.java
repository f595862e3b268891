package dev.sluice.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.junit.jupiter.api.Test;

class ApiRegistryTest {

  /** APIs whose response addresses are deliberately not rewritten, with the reason. */
  static final Map<ApiKeys, String> LEFT =
      Map.of(
          ApiKeys.DESCRIBE_QUORUM,
              "listeners of controllers: shown to people, never connected to by a client of brokers",
          ApiKeys.STREAMS_GROUP_HEARTBEAT, "end points of the application's own instances",
          ApiKeys.STREAMS_GROUP_DESCRIBE, "end points of the application's own instances");

  @Test
  void every_response_with_a_host_and_a_port_is_rewritten_or_left_for_a_stated_reason() {
    var undecided = new ArrayList<String>();
    var left = new TreeSet<ApiKeys>();
    for (var key : offered()) {
      for (var version : key.allVersions()) {
        if (!ApiRegistry.known(key.id, version)
            || !namesAnEndpoint(Wire.responseSchema(key, version))) {
          continue;
        }
        if (LEFT.containsKey(key)) {
          left.add(key);
        } else if (ApiRegistry.responseTreatment(key.id, version) == DecodeMode.OPAQUE) {
          undecided.add(key + " v" + version);
        }
      }
    }
    assertThat(undecided).isEmpty();
    assertThat(left)
        .as("stated reasons without need")
        .containsExactlyInAnyOrderElementsOf(LEFT.keySet());
  }

  @Test
  void nothing_is_looked_into_without_need() {
    for (var key : offered()) {
      for (var version : key.allVersions()) {
        var needless =
            key != ApiKeys.API_VERSIONS
                && ApiRegistry.responseTreatment(key.id, version) != DecodeMode.OPAQUE
                && !namesAnEndpoint(Wire.responseSchema(key, version));
        assertThat(needless).as("%s v%s", key, version).isFalse();
      }
    }
  }

  @Test
  void what_a_broker_offers_by_default_is_offered_but_for_talk_between_brokers() {
    assertThat(
            Stream.of(ApiKeys.values())
                .filter(
                    key -> key.toApiVersionForApiResponse(false, ListenerType.BROKER).isPresent())
                .filter(key -> key.inScope(ListenerType.BROKER))
                .filter(key -> !ApiRegistry.offered(key.id)))
        .containsExactlyInAnyOrder(
            ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE,
            ApiKeys.WRITE_SHARE_GROUP_STATE,
            ApiKeys.DELETE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);
    assertThat(offered()).hasSize(74).allMatch(key -> key.inScope(ListenerType.BROKER));
  }

  @Test
  void ranges_and_header_versions_are_those_of_kafka() {
    for (var key : offered()) {
      assertThat(ApiRegistry.name(key.id)).isEqualTo(key.name);
      assertThat(ApiRegistry.oldest(key.id)).isEqualTo(key.oldestVersion());
      assertThat(ApiRegistry.newest(key.id)).isEqualTo(key.latestVersion(false));
      for (var version = ApiRegistry.oldest(key.id);
          version <= ApiRegistry.newest(key.id);
          version++) {
        assertThat(ApiRegistry.requestHeaderVersion(key.id, version))
            .isEqualTo(key.requestHeaderVersion(version));
        assertThat(ApiRegistry.responseHeaderVersion(key.id, version))
            .isEqualTo(key.responseHeaderVersion(version));
      }
    }
  }

  @Test
  void no_key_and_no_version_is_out_of_bounds() {
    for (var key = -2; key <= Short.MAX_VALUE; key++) {
      for (var version : new short[] {Short.MIN_VALUE, -1, 0, 9, 99, Short.MAX_VALUE}) {
        var known = ApiRegistry.known((short) key, version);
        assertThat(ApiRegistry.requestHeaderVersion((short) key, version) != ApiRegistry.NONE)
            .isEqualTo(known);
        assertThat(ApiRegistry.responseHeaderVersion((short) key, version) != ApiRegistry.NONE)
            .isEqualTo(known);
        assertThat(ApiRegistry.responseTreatment((short) key, version)).isNotNull();
      }
    }
    assertThat(ApiRegistry.name((short) 4)).isEqualTo("unknown");
    assertThat(ApiRegistry.oldest((short) -1)).isEqualTo(ApiRegistry.NONE);
    assertThat(ApiRegistry.newest(Short.MAX_VALUE)).isEqualTo(ApiRegistry.NONE);
  }

  @Test
  void unstable_versions_are_not_offered() {
    assertThat(
            ApiRegistry.known(
                ApiKeys.INIT_PRODUCER_ID.id, ApiKeys.INIT_PRODUCER_ID.latestVersion(true)))
        .isFalse();
  }

  private static List<ApiKeys> offered() {
    return Stream.of(ApiKeys.values()).filter(key -> ApiRegistry.offered(key.id)).toList();
  }

  private static boolean namesAnEndpoint(Type type) {
    if (type instanceof Schema schema) {
      var fields = Stream.of(schema.fields()).map(bound -> bound.def).toList();
      var names = fields.stream().map(field -> field.name).toList();
      return names.containsAll(List.of("host", "port"))
          || fields.stream().anyMatch(field -> namesAnEndpoint(field.type));
    }
    if (type instanceof TaggedFields tagged) {
      return tagged.fields().values().stream().anyMatch(field -> namesAnEndpoint(field.type));
    }
    return type.arrayElementType().map(ApiRegistryTest::namesAnEndpoint).orElse(false);
  }
}
