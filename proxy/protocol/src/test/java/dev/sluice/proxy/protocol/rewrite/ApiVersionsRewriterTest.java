// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.protocol.BufferLeakTracker;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.ReferenceCodec;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ApiVersionsRewriterTest {

  private static final List<Short> VERSIONS = ApiKeys.API_VERSIONS.allVersions();

  private final BufferLeakTracker buffers = new BufferLeakTracker();

  @AfterEach
  void tearDown() {
    buffers.assertAllReleased();
  }

  @Test
  void shouldIntersectRangesAndRemoveUnsupportedApis() throws MalformedFrameException {
    for (var version : VERSIONS) {
      var brokerResponse = new ApiVersionsResponseData();
      brokerResponse.apiKeys().add(range(0, 0, 99));
      brokerResponse.apiKeys().add(range(1, 0, 11));
      brokerResponse.apiKeys().add(range(3, 5, 8));
      brokerResponse.apiKeys().add(range(4, 0, 7));
      brokerResponse.apiKeys().add(range(8, 0, 1));
      brokerResponse.apiKeys().add(range(52, 0, 2));
      brokerResponse.apiKeys().add(range(84, 0, 0));
      brokerResponse.apiKeys().add(range(22, 0, 6));
      brokerResponse.apiKeys().add(range(999, 0, 3));
      assertThat(rewrite(version, version, brokerResponse).apiKeys())
          .containsExactly(
              range(0, 0, 13), range(1, 0, 11), range(3, 5, 8), range(8, 0, 1), range(22, 0, 5));
    }
  }

  @Test
  void shouldPreserveFeaturesThrottleTimeAndError() throws MalformedFrameException {
    for (var version : VERSIONS) {
      var brokerResponse = new ApiVersionsResponseData();
      brokerResponse.apiKeys().add(range(18, 0, 5));
      brokerResponse
          .setThrottleTimeMs(version >= 1 ? 9 : 0)
          .setErrorCode((short) (version >= 5 ? 129 : 42));
      if (version >= 3) {
        brokerResponse
            .supportedFeatures()
            .add(
                new SupportedFeatureKey()
                    .setName("kraft.version")
                    .setMinVersion((short) 1)
                    .setMaxVersion((short) 2));
        brokerResponse
            .finalizedFeatures()
            .add(
                new FinalizedFeatureKey()
                    .setName("metadata.version")
                    .setMinVersionLevel((short) 7)
                    .setMaxVersionLevel((short) 25));
        brokerResponse.setFinalizedFeaturesEpoch(77L).setZkMigrationReady(true);
      }
      assertThat(rewrite(version, version, brokerResponse))
          .as("v%s", version)
          .isEqualTo(brokerResponse);
    }
  }

  @Test
  void shouldRewriteVersionZeroFallbackResponse() throws MalformedFrameException {
    var brokerResponse = new ApiVersionsResponseData().setErrorCode((short) 35);
    brokerResponse.apiKeys().add(range(18, 0, 9));
    for (var requestVersion : VERSIONS) {
      var response = rewrite(requestVersion, (short) 0, brokerResponse);
      assertThat(response.errorCode()).isEqualTo((short) 35);
      assertThat(response.apiKeys()).containsExactly(range(18, 0, 5));
    }
  }

  @Test
  void shouldEncodeUnsupportedVersionResponseAsVersionZero() {
    var frame =
        ApiVersionsRewriter.unsupportedVersionResponse(
            ReferenceCodec.CORRELATION_ID, buffers.allocator);
    var response =
        (ApiVersionsResponseData) ReferenceCodec.parse(ApiKeys.API_VERSIONS, (short) 0, frame);
    frame.release();
    assertThat(response.errorCode()).isEqualTo((short) 35);
    assertThat(response.apiKeys()).containsExactly(range(18, 0, 5));
  }

  @Test
  void shouldRewriteOrRejectCorruptedResponse() {
    for (var version : VERSIONS) {
      var brokerResponse = new ApiVersionsResponseData();
      brokerResponse.apiKeys().add(range(0, 0, 9));
      brokerResponse.apiKeys().add(range(18, 0, 5));
      var original = ReferenceCodec.responseBody(ApiKeys.API_VERSIONS, version, brokerResponse);
      for (var i = 0; i < original.readableBytes(); i++) {
        for (var value = 0; value < 256; value++) {
          var body = original.copy().setByte(i, value);
          try {
            ApiVersionsRewriter.rewrite(version, body, _ -> false, Set.of(), buffers.allocator)
                .release();
          } catch (MalformedFrameException e) {
            assertThat(e).hasMessageContaining("ApiVersions");
          }
        }
        var truncated = original.slice(original.readerIndex(), i);
        assertThatThrownBy(
                () ->
                    ApiVersionsRewriter.rewrite(
                        version, truncated, _ -> false, Set.of(), buffers.allocator))
            .isInstanceOf(MalformedFrameException.class);
      }
    }
  }

  private ApiVersionsResponseData rewrite(
      short requestVersion, short responseVersion, ApiVersionsResponseData brokerResponse)
      throws MalformedFrameException {
    var body = ReferenceCodec.responseBody(ApiKeys.API_VERSIONS, responseVersion, brokerResponse);
    var frame =
        ApiVersionsRewriter.rewrite(requestVersion, body, _ -> false, Set.of(), buffers.allocator);
    try {
      return (ApiVersionsResponseData)
          ReferenceCodec.parse(ApiKeys.API_VERSIONS, responseVersion, frame);
    } finally {
      frame.release();
    }
  }

  private static ApiVersion range(int key, int minVersion, int maxVersion) {
    return new ApiVersion()
        .setApiKey((short) key)
        .setMinVersion((short) minVersion)
        .setMaxVersion((short) maxVersion);
  }
}
