package dev.sluice.switchover.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ControlLogTest {

  @ParameterizedTest
  @CsvSource({
    "started a 0; committed a 0; aborted a 0, COMMITTED",
    "started a 0; aborted a 0; committed a 0, ABORTED",
    "committed a 0, READY",
    "started a 0; committed b 0, STARTED",
    "started a 0; unfenced a 0, STARTED",
    "aborted a 0; started a 0, READY",
    "started a 0; aborted a 0; unfenced a 0; started a 0; committed a 0, UNFENCED",
    "prepared - 0; started a 0; committed a 0; finished a 0, FINISHED",
    "started a 0; commit a 0; committed a 0, COMMITTED",
    "started a 0; aborted a 0; unfenced a 0; cancelled - 3, UNFENCED",
    "restored a 0, READY",
    "started a 0; committed a 0; junk, COMMITTED"
  })
  void shouldLetFirstDecisionWin(String records, ControlLog.State expected) {
    var log = ControlLog.empty("id").apply(ControlRecord.prepared("").format());
    for (var record : records.split("; ", -1)) {
      log = log.apply(record + " payload");
    }

    assertThat(log.state()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "fenced a 0; claimed a 0; reopened a 0; unfenced a 0, CLAIMED",
    "fenced a 0; reopened a 0; claimed a 0, REOPENING",
    "fenced a 0; claimed a 0; aborted a 0; unfenced a 0, OPEN",
    "fenced a 0; claimed a 0; aborted b 0, CLAIMED",
    "reopened a 0; fenced a 0; claimed a 0, OPEN",
    "fenced a 0; junk; reopened a 0, REOPENING"
  })
  void shouldLetReopeningCompeteWithClaim(String records, FenceLog.State expected) {
    var log = FenceLog.empty("id").apply(ControlRecord.prepared("orders").format());
    for (var record : records.split("; ", -1)) {
      log = log.apply(record + " payload");
    }

    assertThat(log.state()).isEqualTo(expected);
  }

  @Test
  void shouldIgnoreAttemptInRecreatedTopic() {
    var log = ControlLog.empty("new").apply("started a 0 plan").apply("committed a 0 ");

    assertThat(log.state()).isEqualTo(ControlLog.State.EMPTY);
    assertThat(FenceLog.empty("new").apply("fenced a 0 ").isUnfinished()).isFalse();
  }

  /** A configuration is a name, a map and a move, where - is none. */
  @ParameterizedTest
  @CsvSource({
    "incoming m1 0 orders, orders a m1, false",
    "incoming m1 0 orders, orders a -, true",
    "incoming m1 0 orders, orders - -, true",
    "incoming m1 0 orders, billing - -, false",
    "incoming m1 0 orders; arrived a 0 m1, orders a -, false",
    "incoming m1 0 orders; arrived a 0 m1, orders - -, true",
    "incoming m1 0 orders; arrived a 0 m1, billing b -, true",
    "incoming m1 0 orders; arrived a 0 m1, billing - -, false",
    "incoming m1 0 orders; arrived a 0 m0, orders a -, true",
    "incoming m1 0 orders; arrived a 0 m1; incoming m1 2 orders, orders a -, false",
    "incoming m1 0 orders; arrived a 0 m1; prepared - 0 orders, orders - -, true",
    "prepared - 0 old; fenced x 0 t; claimed x 0 -; incoming m2 2 orders, billing - -, true",
    "prepared - 0 old; fenced x 0 t; claimed x 0 -; incoming m2 2 orders; arrived b 0 m2, old - -, true",
    "prepared - 0 old; fenced x 0 t; claimed x 0 -; incoming m2 2 orders; arrived b 0 m2, orders b -, false",
    "incoming m1 0 orders; cancelled m1 1 -, orders - -, false",
    "incoming m1 0 orders; incoming m1 1 orders; cancelled m1 1 -, orders - -, true",
    "prepared a 0 orders, orders a -, false"
  })
  void shouldRefuseConfigurationWithoutCurrentMap(String records, String config, boolean refused) {
    var log = FenceLog.empty("id");
    for (var record : records.split("; ", -1)) {
      log = log.apply(record);
    }
    var parts = config.replace("-", "").split(" ", -1);

    assertThat(log.isUnfinished()).isFalse();
    assertThat(log.findMapConflict(parts[0], parts[1], parts[2]).isPresent()).isEqualTo(refused);
  }

  @Test
  void shouldSkipRecordThatSluiceDidNotWrite() {
    var control = ControlLog.empty("id").apply("prepared - 0 ");

    assertThat(control.apply("hello")).isEqualTo(control);
    assertThat(FenceLog.empty("id").apply("hello")).isEqualTo(FenceLog.empty("id"));
  }

  @Test
  void shouldKeepMarkOfLeftClusterWhenReturnIsCancelled() {
    var left =
        FenceLog.empty("id")
            .apply("prepared - 0 orders")
            .apply("fenced a 0 topics")
            .apply("claimed a 0 ");
    var returning = left.apply(left.incoming("orders", "back").format());

    var cancelled = returning.apply(returning.cancelled().format());

    assertThat(cancelled.state()).isEqualTo(FenceLog.State.CLAIMED);
    assertThat(cancelled.fenced()).isEqualTo("topics");
  }
}
