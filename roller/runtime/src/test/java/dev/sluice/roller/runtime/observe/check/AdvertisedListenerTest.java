// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.Test;

class AdvertisedListenerTest {
  private final Map<String, String> config =
      new HashMap<>(
          Map.of(
              "listeners", "INTERNAL://:9092,external://0.0.0.0:9094,CONTROLLER://:9093",
              "controller.listener.names", "CONTROLLER",
              "listener.security.protocol.map", "INTERNAL:SSL, external:sasl_ssl",
              "sasl.enabled.mechanisms", "PLAIN,GSSAPI"));

  @Test
  void shouldUseHostOfNodeForListenersThatAreOnlyBound() {
    assertThat(parse())
        .containsExactly(
            new AdvertisedListener(
                "CONTROLLER", "kafka-1", 9093, SecurityProtocol.PLAINTEXT, Optional.empty(), true),
            new AdvertisedListener(
                "EXTERNAL",
                "kafka-1",
                9094,
                SecurityProtocol.SASL_SSL,
                Optional.of("PLAIN"),
                false),
            new AdvertisedListener(
                "INTERNAL", "kafka-1", 9092, SecurityProtocol.SSL, Optional.empty(), false));
  }

  @Test
  void shouldPreferAdvertisedAddressAndOmitBrokerListenerWithoutOne() {
    config.put("advertised.listeners", " EXTERNAL://[2001:db8::1]:443 ");

    assertThat(addresses())
        .containsExactly("CONTROLLER kafka-1:9093", "EXTERNAL [2001:db8::1]:443");
  }

  @Test
  void shouldFindControllerInVoterListUnlessItIsAdvertised() {
    config.put("controller.quorum.voters", "11@other:1,1@voter:19093");
    assertThat(addresses()).contains("CONTROLLER voter:19093");

    config.put("advertised.listeners", "CONTROLLER://advertised:29093");
    assertThat(addresses()).containsExactly("CONTROLLER advertised:29093");
  }

  @Test
  void shouldPreferMechanismsOfListener() {
    config.put("listener.name.external.sasl.enabled.mechanisms", "SCRAM-SHA-512");

    assertThat(parse().get(1).saslMechanism()).hasValue("SCRAM-SHA-512");
  }

  private List<String> addresses() {
    return parse().stream().map(listener -> listener.name() + " " + listener.address()).toList();
  }

  private List<AdvertisedListener> parse() {
    return AdvertisedListener.parse(config, 1, "kafka-1");
  }
}
