// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdminConnectionWarningFilterTest {
  @ParameterizedTest
  @CsvSource({"AdminClient,WARN,DENY", "AdminClient,ERROR,NEUTRAL", "Producer,WARN,NEUTRAL"})
  void shouldHideOnlyAdminWarnings(String client, String level, FilterReply expected) {
    var event = new LoggingEvent();
    event.setLoggerName("org.apache.kafka.clients.NetworkClient");
    event.setLevel(Level.toLevel(level));
    event.setMessage("[" + client + " clientId=a] Connection to node 1 failed");

    assertThat(new AdminConnectionWarningFilter().decide(event)).isEqualTo(expected);
  }

  @Test
  void shouldHideAdminAuthenticationError() {
    var event = new LoggingEvent();
    event.setLoggerName("org.apache.kafka.clients.NetworkClient");
    event.setLevel(Level.ERROR);
    event.setMessage(
        "[AdminClient clientId=a] Connection to node {} ({}) failed authentication due to: {}");

    assertThat(new AdminConnectionWarningFilter().decide(event)).isEqualTo(FilterReply.DENY);
  }

  @ParameterizedTest
  @CsvSource({"sluice-canary-node-1,DENY", "audit,NEUTRAL"})
  void shouldHideProducerWarningsOnlyOfCanary(String clientId, FilterReply expected) {
    var event = new LoggingEvent();
    event.setLoggerName("org.apache.kafka.clients.producer.internals.Sender");
    event.setLevel(Level.WARN);
    event.setMessage("[Producer clientId=" + clientId + "] Got error produce response");

    assertThat(new AdminConnectionWarningFilter().decide(event)).isEqualTo(expected);
  }
}
