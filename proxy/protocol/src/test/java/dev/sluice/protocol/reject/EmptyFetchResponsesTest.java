package dev.sluice.protocol.reject;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.protocol.BufferLeakTracker;
import dev.sluice.protocol.ReferenceCodec;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EmptyFetchResponsesTest {

  private final BufferLeakTracker buffers = new BufferLeakTracker();

  @AfterEach
  void tearDown() {
    buffers.assertAllReleased();
  }

  @Test
  void shouldSetOnlySessionIdAndThrottleTimeForFetch() {
    for (var version : ApiKeys.FETCH.allVersions()) {
      for (var session : new int[] {0, 77, -1}) {
        var frame =
            EmptyFetchResponses.forFetch(
                version, ReferenceCodec.CORRELATION_ID, 100, session, buffers.allocator);
        assertThat(ReferenceCodec.parse(ApiKeys.FETCH, version, frame))
            .as("v" + version)
            .isEqualTo(
                new FetchResponseData()
                    .setThrottleTimeMs(100)
                    .setSessionId(version >= 7 ? session : 0));
        frame.release();
      }
    }
  }

  @Test
  void shouldSetOnlyThrottleTimeForShareFetch() {
    for (var version : ApiKeys.SHARE_FETCH.allVersions()) {
      var frame =
          EmptyFetchResponses.forShareFetch(
              version, ReferenceCodec.CORRELATION_ID, 100, buffers.allocator);
      assertThat(ReferenceCodec.parse(ApiKeys.SHARE_FETCH, version, frame))
          .isEqualTo(new ShareFetchResponseData().setThrottleTimeMs(100));
      frame.release();
    }
  }
}
