// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerProperty.Kind;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListenerMonitorTest {

  @ParameterizedTest
  @CsvSource({
    "PLAINTEXT, '', true",
    "SASL_PLAINTEXT, '', false",
    "SSL, '', false",
    "PLAINTEXT, StandardAuthorizer, false"
  })
  void shouldVouchForFollowersOnlyIfTheyNeedNoCredentials(
      String protocol, String authorizer, boolean vouches) {
    var checks =
        Stream.of(
                new ListenerProperty("INTERNAL", Kind.PROTOCOL, protocol),
                new ListenerProperty("INTERNAL", Kind.NODE, ""))
            .map(property -> new ListenerReport.Check(property, "kafka-1:9091", Optional.empty()))
            .toList();
    var config =
        Map.of("inter.broker.listener.name", "internal", "authorizer.class.name", authorizer);

    assertThat(ListenerMonitor.replicationEndpoint(config, checks).isPresent()).isEqualTo(vouches);
  }

  @Test
  void shouldIgnoreSecuritySettingThatIsOnlyDynamic() {
    String key = "listener.name.client.ssl.client.auth";

    assertThat(ListenerMonitor.securityOf(List.of(overridden(key, "required"))))
        .doesNotContainKey(key);
  }

  private static ConfigEntry overridden(String key, String value) {
    return new ConfigEntry(
        key,
        value,
        ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG,
        false,
        false,
        List.of(),
        ConfigEntry.ConfigType.STRING,
        null);
  }

  @Test
  void shouldReportProtocolsOfBoundListenersAndOperatorsSecuritySettings() {
    var entries =
        List.of(
            new ConfigEntry("listeners", "client://:9092,INTERNAL://:9091"),
            new ConfigEntry(
                "listener.security.protocol.map", "CLIENT:SASL_SSL,INTERNAL:SSL,UNUSED:PLAINTEXT"),
            new ConfigEntry("inter.broker.listener.name", "INTERNAL"),
            new ConfigEntry("authorizer.class.name", "StandardAuthorizer"),
            new ConfigEntry("num.io.threads", "8"));

    assertThat(ListenerMonitor.securityOf(entries))
        .containsOnly(
            Map.entry("listener.security.protocol.map", "CLIENT:SASL_SSL,INTERNAL:SSL"),
            Map.entry("inter.broker.listener.name", "SSL"),
            Map.entry("authorizer.class.name", "StandardAuthorizer"));
  }
}
