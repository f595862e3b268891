// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.util.AbstractList;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/**
 * Injects an {@link OutOfMemoryError} while a filtered message is encoded. {@code
 * DirectMemoryExhaustionTest} covers a real shortage.
 */
class FilterOutOfMemoryTest {

  private static final int VERSION = 5;

  /** Throws when the message that contains it is encoded. */
  private static final class OutOfMemoryList<T> extends AbstractList<T> {
    @Override
    public T get(int index) {
      throw new OutOfMemoryError("injected failure");
    }

    @Override
    public int size() {
      return 1;
    }
  }

  @Test
  void shouldCloseConnectionWhenEncodingRequestRunsOutOfMemory() throws Exception {
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.LEAVE_GROUP))
            .onRequest(
                (_, _) ->
                    RequestFilterResult.forward(
                        new LeaveGroupRequestData().setMembers(new OutOfMemoryList<>())));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(leaveGroupRequest());
      proxy.awaitDisconnect(DisconnectCause.OUT_OF_MEMORY);
      await().until(() -> proxy.status().connections(), connections -> connections == 0);
    }
  }

  @Test
  void shouldCloseConnectionWhenEncodingResponseRunsOutOfMemory() throws Exception {
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withResponses(ApiKeys.LEAVE_GROUP))
            .onResponse(
                (_, _) ->
                    ResponseFilterResult.forward(
                        new LeaveGroupResponseData().setMembers(new OutOfMemoryList<>())));
    var response =
        KafkaFrames.response(ApiKeys.LEAVE_GROUP, VERSION, 1, new LeaveGroupResponseData());
    try (var broker = new StubBroker(client -> respondOnce(client, response));
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(leaveGroupRequest());
      proxy.awaitDisconnect(DisconnectCause.OUT_OF_MEMORY);
      await().until(() -> proxy.status().connections(), connections -> connections == 0);
    }
  }

  private static byte[] leaveGroupRequest() {
    return KafkaFrames.request(
        ApiKeys.LEAVE_GROUP, VERSION, 1, new LeaveGroupRequestData().setGroupId("g"));
  }

  private static void respondOnce(TestSocket client, byte[] response) throws IOException {
    client.readFrame();
    client.write(response);
    client.readToEnd();
  }
}
