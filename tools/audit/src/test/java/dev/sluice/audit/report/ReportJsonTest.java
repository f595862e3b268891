// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.report;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReportJsonTest {

  @Test
  void shouldWriteCountsAsFieldsOfThePhase() throws Exception {
    var mapper = new ObjectMapper();
    var phase = new ReportJson.Phase(Map.of("lost", 2L), 30, Map.of("errors: timeout", 1L));

    assertThat(mapper.readTree(mapper.writeValueAsString(phase)))
        .isEqualTo(
            mapper.readTree(
                """
                {"lost":2,"longestPauseMs":30,"incidents":{"errors: timeout":1}}"""));
  }
}
