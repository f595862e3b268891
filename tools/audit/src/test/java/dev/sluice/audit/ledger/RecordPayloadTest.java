// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordPayloadTest {

  @Test
  void shouldRoundTrip() {
    var payload = new RecordPayload("plain-all", 1_234_567);

    assertThat(RecordPayload.parse(payload.value(200))).contains(payload);
    assertThat(payload.value(200)).hasSize(200);
  }

  @Test
  void shouldNotTruncateHeader() {
    var payload = new RecordPayload("plain-all", 7);

    assertThat(new String(payload.value(0), US_ASCII)).isEqualTo("plain-all 7 ");
    assertThat(RecordPayload.parse(payload.value(0))).contains(payload);
  }

  @Test
  void shouldDetectCorruptionOfAnyByte() {
    byte[] original = new RecordPayload("p", 12).value(40);
    for (int i = 0; i < original.length; i++) {
      byte[] corrupted = original.clone();
      corrupted[i] ^= 0x20;
      assertThat(RecordPayload.parse(corrupted))
          .as("byte %d", i)
          .isNotEqualTo(RecordPayload.parse(original));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " ", "p", "p 1", " 1 x", "p  x", "p x ", "p 1234567890123456789 "})
  void shouldRejectMalformedValue(String value) {
    assertThat(RecordPayload.parse(value.getBytes(US_ASCII))).isEmpty();
  }
}
