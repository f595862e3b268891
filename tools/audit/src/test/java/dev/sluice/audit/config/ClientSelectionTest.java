// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ClientSelectionTest {

  @Test
  void shouldIncludeProducerOfSelectedConsumer() {
    assertThat(ClientSelection.parse("java-streams").javaClients())
        .containsExactly(JavaClientProfile.IDEMPOTENT, JavaClientProfile.STREAMS);
  }

  @Test
  void shouldAcceptMixOfGroupsAndNames() {
    var selection = ClientSelection.parse("java, kafkajs");

    assertThat(selection.javaClients()).containsExactly(JavaClientProfile.values());
    assertThat(selection.externalClients()).containsExactly(ExternalClientType.KAFKAJS);
    assertThat(ClientSelection.parse("java,others")).isEqualTo(ClientSelection.ALL);
  }

  @Test
  void shouldListValidNamesWhenClientIsUnknown() {
    assertThatThrownBy(() -> ClientSelection.parse("java-plane"))
        .hasMessageContaining("java-plain")
        .hasMessageContaining("Unknown client 'java-plane'");
  }
}
