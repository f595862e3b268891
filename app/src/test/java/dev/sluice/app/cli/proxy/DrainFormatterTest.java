// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.proxy.api.DrainJson;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class DrainFormatterTest {

  @Test
  void shouldMentionLostRequestsOnlyIfThereAreAny() {
    assertThat(format(new DrainCounts(20, 2, 0, 0)))
        .containsExactly("  22 connections in 2.9s: 20 kept, 2 closed, 0 force-closed");
    assertThat(format(new DrainCounts(0, 0, 1, 3)))
        .last()
        .asString()
        .startsWith("  3 requests may have been lost.");
  }

  private static List<String> format(DrainCounts counts) {
    return DrainFormatter.formatReport(new DrainJson.Report(Instant.EPOCH, 2_900, 0, counts));
  }
}
