package dev.sluice.app.cli.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.proxy.api.DrainJson;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DrainFormatterTest {

  @Test
  void shouldReportConnectionsThatWereOpenedDuringDrain() {
    var totals =
        new DrainJson.Totals(Map.of("quiesced", 13), Map.of(), Map.of(), Map.of(), 0, 0, 0, 0, 0);
    var report = new DrainJson.Report("drain", 1, Instant.EPOCH, 2_900, 13, 9, 0, totals);

    assertThat(DrainFormatter.formatReport(report))
        .anyMatch(line -> line.startsWith("  22 connections in 2.9s"))
        .contains(
            "  9 of the connections were opened during the drain and served until the ports closed.");
  }
}
