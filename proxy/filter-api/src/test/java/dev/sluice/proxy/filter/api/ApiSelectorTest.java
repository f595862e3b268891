// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class ApiSelectorTest {

  private static final short METADATA = ApiKeys.METADATA.id;

  @Test
  void shouldMatchNothingWhenEmpty() {
    assertThat(ApiSelector.NONE.isEmpty()).isTrue();
    assertThat(ApiSelector.NONE.matchesRequest(METADATA, (short) 0)).isFalse();
  }

  @Test
  void shouldDistinguishRequestsFromResponses() {
    var selector = ApiSelector.NONE.withRequests(ApiKeys.METADATA);
    assertThat(selector.matchesRequest(METADATA, (short) 12)).isTrue();
    assertThat(selector.matchesResponse(METADATA, (short) 12)).isFalse();
    assertThat(selector.isEmpty()).isFalse();
  }

  @Test
  void shouldMatchOnlySelectedVersions() {
    var selector = ApiSelector.NONE.withResponses(ApiKeys.FETCH, 4, 12);
    assertThat(selector.matchesResponse(ApiKeys.FETCH.id, (short) 3)).isFalse();
    assertThat(selector.matchesResponse(ApiKeys.FETCH.id, (short) 4)).isTrue();
    assertThat(selector.matchesResponse(ApiKeys.FETCH.id, (short) 12)).isTrue();
    assertThat(selector.matchesResponse(ApiKeys.FETCH.id, (short) 13)).isFalse();
  }

  @Test
  void shouldCombineSelectorsWithoutModifyingThem() {
    var first = ApiSelector.NONE.withRequests(ApiKeys.FETCH, 4, 12);
    var second =
        ApiSelector.NONE.withRequests(ApiKeys.STREAMS_GROUP_DESCRIBE).withResponses(ApiKeys.FETCH);
    var union = first.or(second);
    assertThat(union.matchesRequest(ApiKeys.FETCH.id, (short) 4)).isTrue();
    assertThat(union.matchesRequest(ApiKeys.STREAMS_GROUP_DESCRIBE.id, (short) 0)).isTrue();
    assertThat(union.matchesResponse(ApiKeys.FETCH.id, (short) 4)).isTrue();
    assertThat(first.matchesRequest(ApiKeys.STREAMS_GROUP_DESCRIBE.id, (short) 0)).isFalse();
  }

  @Test
  void shouldNotMatchOutOfRangeKeysOrVersions() {
    var selector = ApiSelector.NONE.withRequests(ApiKeys.METADATA);
    assertThat(selector.matchesRequest((short) -1, (short) 0)).isFalse();
    assertThat(selector.matchesRequest(Short.MAX_VALUE, (short) 0)).isFalse();
    assertThat(selector.matchesRequest(METADATA, (short) -1)).isFalse();
    assertThat(selector.matchesRequest(METADATA, (short) 64)).isFalse();
  }

  @Test
  void shouldRejectInvertedVersionRange() {
    assertThatThrownBy(() -> ApiSelector.NONE.withRequests(ApiKeys.METADATA, 3, 2))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("ascending order");
  }
}
