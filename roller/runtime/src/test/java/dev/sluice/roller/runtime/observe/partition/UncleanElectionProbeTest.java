// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.runtime.client.TestAdminClients;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UncleanElectionProbeTest {

  @ParameterizedTest(name = "topic {0} from {1}, controller {2}: {3}")
  @CsvSource({
    "true, DYNAMIC_TOPIC_CONFIG, false, true",
    "false, DYNAMIC_TOPIC_CONFIG, true, false",
    "false, DEFAULT_CONFIG, false, false",
    "false, DEFAULT_CONFIG, true, true",
    "false, DEFAULT_CONFIG, unreadable, true"
  })
  void shouldApplyDefaultOfControllerUnlessTopicHasItsOwnValue(
      String value, ConfigSource source, String controllerValue, boolean expected)
      throws Exception {
    var reported =
        new ConfigEntry(
            UncleanElectionProbe.CONFIG, value, source, false, false, List.of(), null, null);
    try (var controller = new SyntheticClusterServer(1, 1);
        var clients = TestAdminClients.plaintext(controller.address(), Optional.empty())) {
      controller.uncleanElections = Boolean.parseBoolean(controllerValue);
      if (controllerValue.equals("unreadable")) {
        controller.hiddenConfigs.add("" + controller.activeController);
      }
      var probe = new UncleanElectionProbe(Optional.of(clients.brokers()), Duration.ofMinutes(1));

      assertThat(probe.mayBeEnabled(reported)).isEqualTo(expected);
    }
  }
}
