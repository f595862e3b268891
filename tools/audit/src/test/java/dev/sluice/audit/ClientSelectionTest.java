package dev.sluice.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ClientSelectionTest {

  @Test
  void a_reader_brings_its_producer() {
    assertThat(ClientSelection.parse("java-streams").java())
        .containsExactly(JavaClientType.IDEMPOTENT, JavaClientType.STREAMS);
  }

  @Test
  void groups_and_names_may_be_mixed() {
    var selection = ClientSelection.parse("java, kafkajs");

    assertThat(selection.java()).containsExactly(JavaClientType.values());
    assertThat(selection.programs()).containsExactly(ExternalClientType.KAFKAJS);
    assertThat(ClientSelection.parse("java,others")).isEqualTo(ClientSelection.ALL);
  }

  @Test
  void a_client_that_is_none_is_told_with_those_that_are() {
    assertThatThrownBy(() -> ClientSelection.parse("java-plane"))
        .hasMessageContaining("java-plain")
        .hasMessageContaining("found 'java-plane'");
  }
}
