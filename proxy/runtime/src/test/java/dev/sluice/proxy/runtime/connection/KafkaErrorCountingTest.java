// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.connection.state.LastError;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the errors of a Fetch response on each path that the response can take. */
class KafkaErrorCountingTest {

  private static final String METRIC = "sluice.kafka.errors";

  @ParameterizedTest
  @CsvSource({"11, 3", "11, 20000", "17, 3", "17, 20000"})
  void shouldCountBrokersErrorsOnceAndNotThoseOfFilter(int version, int partitions)
      throws Exception {
    var partition = new PartitionData().setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
    var topic =
        new FetchableTopicResponse().setPartitions(Collections.nCopies(partitions, partition));
    var response =
        KafkaFrames.response(
            ApiKeys.FETCH, version, 1, new FetchResponseData().setResponses(List.of(topic)));
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withResponses(ApiKeys.FETCH))
            .onResponse(
                (_, _) ->
                    ResponseFilterResult.forward(
                        new FetchResponseData().setErrorCode(Errors.POLICY_VIOLATION.code())));
    StubBroker.Script script =
        peer -> {
          peer.readFrame();
          peer.write(response).readToEnd();
        };

    for (var filters : List.of(new ScriptedFilter[0], new ScriptedFilter[] {filter})) {
      try (var broker = new StubBroker(script);
          var proxy = ProxyFixture.serving(broker, filters);
          var client = proxy.connect()) {
        client
            .write(KafkaFrames.request(ApiKeys.FETCH, version, 1, new FetchRequestData()))
            .readFrame();

        var counter =
            proxy.registry().get(METRIC).tags("api", "Fetch", "error", "KAFKA_STORAGE_ERROR");
        assertThat(counter.counter().count()).isEqualTo(partitions);
        assertThat(proxy.metricValue(METRIC)).isEqualTo(partitions);
        assertThat(proxy.onlyConnection().info().lastError())
            .map(LastError::error)
            .contains("KAFKA_STORAGE_ERROR");
      }
    }
  }
}
