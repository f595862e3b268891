// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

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
  static final Map<ApiKeys, String> REWRITE_EXEMPTIONS =
      Map.of(
          ApiKeys.DESCRIBE_QUORUM, "controller listeners, which are informational for clients",
          ApiKeys.STREAMS_GROUP_HEARTBEAT, "endpoints of the application's own instances",
          ApiKeys.STREAMS_GROUP_DESCRIBE, "endpoints of the application's own instances");

  @Test
  void shouldRewriteOrExemptEveryResponseWithEndpoint() {
    var unhandled = new ArrayList<String>();
    var exempted = new TreeSet<ApiKeys>();
    for (var key : supportedApis()) {
      for (var version : key.allVersions()) {
        if (!ApiRegistry.isDecodable(key.id, version)
            || !containsEndpoint(ReferenceCodec.responseSchema(key, version))) {
          continue;
        }
        if (REWRITE_EXEMPTIONS.containsKey(key)) {
          exempted.add(key);
        } else if (ApiRegistry.responseDecodeMode(key.id, version) == DecodeMode.OPAQUE) {
          unhandled.add(key + " v" + version);
        }
      }
    }
    assertThat(unhandled).isEmpty();
    assertThat(exempted)
        .as("exemptions in use")
        .containsExactlyInAnyOrderElementsOf(REWRITE_EXEMPTIONS.keySet());
  }

  @Test
  void shouldNotDecodeResponsesWithoutEndpoints() {
    for (var key : supportedApis()) {
      for (var version : key.allVersions()) {
        var decodedUnnecessarily =
            key != ApiKeys.API_VERSIONS
                && ApiRegistry.responseDecodeMode(key.id, version) != DecodeMode.OPAQUE
                && !containsEndpoint(ReferenceCodec.responseSchema(key, version));
        assertThat(decodedUnnecessarily).as("%s v%s", key, version).isFalse();
      }
    }
  }

  @Test
  void shouldSupportAllBrokerApisExceptInterBrokerApis() {
    assertThat(
            Stream.of(ApiKeys.values())
                .filter(
                    key -> key.toApiVersionForApiResponse(false, ListenerType.BROKER).isPresent())
                .filter(key -> key.inScope(ListenerType.BROKER))
                .filter(key -> !ApiRegistry.isApiSupported(key.id)))
        .containsExactlyInAnyOrder(
            ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE,
            ApiKeys.WRITE_SHARE_GROUP_STATE,
            ApiKeys.DELETE_SHARE_GROUP_STATE,
            ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);
    assertThat(supportedApis()).hasSize(74).allMatch(key -> key.inScope(ListenerType.BROKER));
  }

  @Test
  void shouldMatchKafkaVersionRangesAndHeaderVersions() {
    for (var key : supportedApis()) {
      assertThat(ApiRegistry.name(key.id)).isEqualTo(key.name);
      assertThat(ApiRegistry.minDecodableVersion(key.id)).isEqualTo(key.oldestVersion());
      assertThat(ApiRegistry.maxVersion(key.id)).isEqualTo(key.latestVersion(false));
      for (var version = ApiRegistry.minDecodableVersion(key.id);
          version <= ApiRegistry.maxVersion(key.id);
          version++) {
        assertThat(ApiRegistry.requestHeaderVersion(key.id, version))
            .isEqualTo(key.requestHeaderVersion(version));
        assertThat(ApiRegistry.responseHeaderVersion(key.id, version))
            .isEqualTo(key.responseHeaderVersion(version));
      }
    }
  }

  @Test
  void shouldHandleOutOfRangeKeysAndVersions() {
    for (var key = -2; key <= Short.MAX_VALUE; key++) {
      for (var version : new short[] {Short.MIN_VALUE, -1, 0, 9, 99, Short.MAX_VALUE}) {
        var supported = ApiRegistry.isVersionSupported((short) key, version);
        assertThat(ApiRegistry.requestHeaderVersion((short) key, version) != ApiRegistry.NONE)
            .isEqualTo(supported);
        assertThat(ApiRegistry.responseHeaderVersion((short) key, version) != ApiRegistry.NONE)
            .isEqualTo(supported);
        assertThat(ApiRegistry.responseDecodeMode((short) key, version)).isNotNull();
      }
    }
    assertThat(ApiRegistry.name((short) 4)).isEqualTo("unknown");
    assertThat(ApiRegistry.minDecodableVersion((short) -1)).isEqualTo(ApiRegistry.NONE);
    assertThat(ApiRegistry.maxVersion(Short.MAX_VALUE)).isEqualTo(ApiRegistry.NONE);
  }

  @Test
  void shouldNotSupportUnstableVersions() {
    assertThat(
            ApiRegistry.isDecodable(
                ApiKeys.INIT_PRODUCER_ID.id, ApiKeys.INIT_PRODUCER_ID.latestVersion(true)))
        .isFalse();
  }

  private static List<ApiKeys> supportedApis() {
    return Stream.of(ApiKeys.values()).filter(key -> ApiRegistry.isApiSupported(key.id)).toList();
  }

  private static boolean containsEndpoint(Type type) {
    if (type instanceof Schema schema) {
      var fields = Stream.of(schema.fields()).map(bound -> bound.def).toList();
      var names = fields.stream().map(field -> field.name).toList();
      return names.containsAll(List.of("host", "port"))
          || fields.stream().anyMatch(field -> containsEndpoint(field.type));
    }
    if (type instanceof TaggedFields tagged) {
      return tagged.fields().values().stream().anyMatch(field -> containsEndpoint(field.type));
    }
    return type.arrayElementType().map(ApiRegistryTest::containsEndpoint).orElse(false);
  }
}
