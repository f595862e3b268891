// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.builtin.audit.AuditLogFilterFactory;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class AuditLogIdentityTest {

  @Test
  void shouldLogBrokerLoginOnlyIfProxyLogsInForClient() {
    var alice =
        ClientIdentity.ANONYMOUS.withSasl(
            Optional.of(
                new ClientIdentity.SaslLogin("PLAIN", Optional.of("alice"), Optional.empty())));

    assertThat(audit(alice.withBrokerLogin("shop")))
        .contains("principal=\"User:alice\"", "brokerLogin=\"shop\"");
    assertThat(audit(alice)).doesNotContain("brokerLogin");
  }

  private static String audit(ClientIdentity identity) {
    var factory = new AuditLogFilterFactory();
    var filter =
        factory.create(
            Settings.of(factory.settings(), Map.of()),
            new FilterFactoryContext("audit", "orders", 1));
    var context =
        new FilterContext(
            new RequestHeader(ApiKeys.CREATE_TOPICS.id, (short) 7, 42, "admin"),
            InetSocketAddress.createUnresolved("client", 1),
            identity,
            FilterKafkaClient.UNAVAILABLE);
    var logger = (Logger) LoggerFactory.getLogger("dev.sluice.AuditLog");
    var appender = new ListAppender<ILoggingEvent>();
    appender.start();
    logger.addAppender(appender);
    try {
      filter.onRequest(context, new CreateTopicsRequestData()).toCompletableFuture().join();
      return appender.list.getFirst().getKeyValuePairs().toString();
    } finally {
      logger.detachAppender(appender);
    }
  }
}
