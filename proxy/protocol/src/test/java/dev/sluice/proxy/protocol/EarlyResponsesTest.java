// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EarlyResponsesTest {
  private final BufferLeakTracker buffers = new BufferLeakTracker();

  @AfterEach
  void tearDown() {
    buffers.assertAllReleased();
  }

  @Test
  void shouldSetOnlySessionIdAndThrottleTimeForFetch() {
    for (var version : ApiKeys.FETCH.allVersions()) {
      assertThat(create(ApiKeys.FETCH, version, 100))
          .as("v" + version)
          .isEqualTo(
              new FetchResponseData().setThrottleTimeMs(100).setSessionId(version >= 7 ? 77 : 0));
    }
  }

  @Test
  void shouldSendGroupMembersBackToCoordinatorLookup() {
    for (var version : ApiKeys.JOIN_GROUP.allVersions()) {
      assertThat(((JoinGroupResponseData) create(ApiKeys.JOIN_GROUP, version, 0)).errorCode())
          .isEqualTo(Errors.NOT_COORDINATOR.code());
    }
    for (var version : ApiKeys.SYNC_GROUP.allVersions()) {
      assertThat(((SyncGroupResponseData) create(ApiKeys.SYNC_GROUP, version, 0)).errorCode())
          .isEqualTo(Errors.NOT_COORDINATOR.code());
    }
    assertThat(
            ((JoinGroupResponseData) create(ApiKeys.JOIN_GROUP, (short) 9, 100)).throttleTimeMs())
        .isEqualTo(100);
  }

  private ApiMessage create(ApiKeys key, short version, int throttleTimeMs) {
    var frame =
        EarlyResponses.create(
            key.id, version, ReferenceCodec.CORRELATION_ID, throttleTimeMs, 77, buffers.allocator);
    try {
      return ReferenceCodec.parse(key, version, frame);
    } finally {
      frame.release();
    }
  }
}
