// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class SniHostPatternTest {

  private static final SniHostPattern ORDERS =
      new SniHostPattern("Orders.kafka.example", "broker-$(nodeId).orders.kafka.example");

  @Test
  void shouldMatchBootstrapHostIgnoringCase() {
    assertThat(ORDERS.match("orders.KAFKA.example")).contains(OptionalInt.empty());
  }

  @Test
  void shouldMapBetweenHostAndNodeId() {
    assertThat(ORDERS.match("Broker-17.orders.kafka.example")).contains(OptionalInt.of(17));
    assertThat(ORDERS.of(17)).isEqualTo("broker-17.orders.kafka.example");
  }

  @Test
  void shouldNotMatchSimilarHosts() {
    assertThat(ORDERS.match("broker-.orders.kafka.example")).isEmpty();
    assertThat(ORDERS.match("broker-01.orders.kafka.example")).isEmpty();
    assertThat(ORDERS.match("broker--1.orders.kafka.example")).isEmpty();
    assertThat(ORDERS.match("broker-99999999999.orders.kafka.example")).isEmpty();
    assertThat(ORDERS.match("broker-1.orders.kafka.example.evil")).isEmpty();
    assertThat(ORDERS.match("orders")).isEmpty();
    assertThat(ORDERS.match("")).isEmpty();
  }

  @Test
  void shouldDetectOverlappingPatterns() {
    assertThat(
            ORDERS.findOverlap(
                new SniHostPattern("other", "broker-1$(nodeId).orders.kafka.example")))
        .hasValueSatisfying(name -> assertThat(name).startsWith("broker-1"));
    assertThat(
            ORDERS.findOverlap(new SniHostPattern("broker-3.orders.kafka.example", "b$(nodeId)")))
        .contains("broker-3.orders.kafka.example");
    assertThat(ORDERS.findOverlap(new SniHostPattern("orders.kafka.EXAMPLE", "b$(nodeId)")))
        .contains("orders.kafka.example");
    assertThat(
            ORDERS.findOverlap(
                new SniHostPattern(
                    "payments.kafka.example", "broker-$(nodeId).payments.kafka.example")))
        .isEmpty();
  }

  @Test
  void shouldIgnoreFinalDot() {
    var absolute = new SniHostPattern("kafka.example.", "b$(nodeId).example.");
    var relative = new SniHostPattern("kafka.example", "b$(nodeId).example");

    assertThat(absolute.match("b2.example")).contains(OptionalInt.of(2));
    assertThat(relative.match("kafka.example.")).contains(OptionalInt.empty());
  }
}
