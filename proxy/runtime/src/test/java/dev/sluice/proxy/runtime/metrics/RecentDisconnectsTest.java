// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import static dev.sluice.proxy.runtime.metrics.DisconnectCause.BAD_REQUEST;
import static dev.sluice.proxy.runtime.metrics.DisconnectCause.CLIENT_CLOSED;
import static dev.sluice.proxy.runtime.metrics.DisconnectCause.TLS_FAILED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.metrics.RecentDisconnects.AddressCount;
import dev.sluice.proxy.runtime.metrics.RecentDisconnects.Summary;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentDisconnectsTest {
  private static final Instant START = Instant.EPOCH;
  private static final InetAddress CLIENT = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress SCANNER = InetAddress.ofLiteral("192.0.2.2");

  private final RecentDisconnects disconnects = new RecentDisconnects();

  @Test
  void shouldKeepLatestDetailOfEachAddressUntilWindowHasPassed() {
    var later = START.plusSeconds(200);
    disconnects.record(BAD_REQUEST, SCANNER, "", "HTTP", START);
    disconnects.record(CLIENT_CLOSED, CLIENT, "", "", START);
    disconnects.record(TLS_FAILED, CLIENT, "", "unknown CA", START);
    disconnects.record(TLS_FAILED, CLIENT, "shop", "expired", later);
    disconnects.record(TLS_FAILED, SCANNER, "", "not TLS", later);

    assertThat(disconnects.summarize(later))
        .containsExactly(
            new Summary(
                TLS_FAILED,
                3,
                later,
                List.of(
                    new AddressCount(CLIENT, 2, "shop", "expired", "unknown CA"),
                    new AddressCount(SCANNER, 1, "", "not TLS", "")),
                false),
            new Summary(
                BAD_REQUEST,
                1,
                START,
                List.of(new AddressCount(SCANNER, 1, "", "HTTP", "")),
                false));
    assertThat(disconnects.summarize(START.plus(RecentDisconnects.WINDOW)))
        .extracting(Summary::count)
        .containsExactly(2L);
    assertThat(disconnects.summarize(later.plus(RecentDisconnects.WINDOW))).isEmpty();
  }

  @Test
  void shouldFindFrequentAddressInFloodFromManyOthers() {
    var detail = "x".repeat(10_000);
    for (int i = 0; i < 10_000; i++) {
      var address = InetAddress.ofLiteral("10.0.%d.%d".formatted(i / 256, i % 256));
      disconnects.record(TLS_FAILED, address, "", detail, START);
      if (i % 900 == 899) {
        disconnects.record(TLS_FAILED, CLIENT, "", detail, START);
      }
    }

    var summary = disconnects.summarize(START).getFirst();
    var top = summary.addresses().getFirst();
    assertThat(summary.count()).isEqualTo(10_011);
    assertThat(top.address()).isEqualTo(CLIENT);
    assertThat(top.count()).isEqualTo(11);
    assertThat(summary.incomplete()).isTrue();
    assertThat(top.detail()).hasSize(RecentDisconnects.MAX_DETAIL_LENGTH + "...".length());
  }
}
