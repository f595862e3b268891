// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CanaryWorkerTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "username=bob password=open s3cret;",
        "username=bob password=s3cret",
        "password=\"a\"s3cret\";"
      })
  void shouldNotQuoteInvalidJaasConfig(String options) {
    var worker = new CanaryWorker("client.properties", 1, Duration.ofMinutes(1), Clock.systemUTC());

    worker.run(
        Map.of(
            "bootstrap.servers", "127.0.0.1:1",
            "security.protocol", "SASL_PLAINTEXT",
            "sasl.mechanism", "PLAIN",
            "sasl.jaas.config", PlainLoginModule.class.getName() + " required " + options),
        new TopicPartition("probe", 0),
        "group");

    assertThat(worker.status().error().orElseThrow())
        .contains("sasl.jaas.config")
        .doesNotContain("s3cret");
  }
}
