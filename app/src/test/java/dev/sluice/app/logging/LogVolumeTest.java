// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.ClientIdentity.SaslLogin;
import dev.sluice.proxy.filter.api.CloseConnection;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.Settings;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/** Tests how much a client can write to the log. */
@Tag("integration")
class LogVolumeTest {

  /** The longest Kafka string, of characters that are escaped with six. */
  private static final String HOSTILE = "\1".repeat(Short.MAX_VALUE);

  private static final int MAX_LINE_BYTES = 48 * 1024;

  private final StringWriter log = new StringWriter();

  @Test
  void shouldAuditEveryNameWithoutRepeatingLongIdentity() {
    var names = IntStream.range(0, 5_000).mapToObj("%0200d"::formatted).toList();

    assertThat(audit(new DeleteTopicsRequestData().setTopicNames(names)))
        .isInstanceOf(Forward.class);

    assertThat(log.getBuffer().length()).isBetween(1_000_000, 1_300_000);
    assertThat(log.toString().contains(names.getLast())).isTrue();
  }

  @Test
  void shouldNotForwardRequestThatIsTooLargeToAudit() {
    var result =
        audit(new DeleteTopicsRequestData().setTopicNames(Collections.nCopies(32, HOSTILE)));

    assertThat(log.getBuffer().length()).isLessThan(3_000_000);
    assertThat(result).isInstanceOf(CloseConnection.class);
  }

  @Test
  void shouldSplitResourceThatIsTooLongForOneRecord() {
    var partitions =
        IntStream.range(0, 20_000)
            .mapToObj(index -> new DeleteRecordsPartition().setPartitionIndex(index))
            .toList();
    var topic = new DeleteRecordsTopic().setName("orders").setPartitions(partitions);

    audit(new DeleteRecordsRequestData().setTopics(List.of(topic)));

    assertThat(log.toString().lines().map(String::length)).allMatch(n -> n < MAX_LINE_BYTES);
    assertThat(log.toString().contains("19999)")).isTrue();
  }

  @Test
  void shouldTruncateMessageValuesAndExceptionsInText() {
    try (var _ = ConsoleLogOutput.redirectTo(new PrintWriter(log))) {
      LoggerFactory.getLogger(LogVolumeTest.class)
          .atWarn()
          .addKeyValue("clientId", HOSTILE)
          .addKeyValue("next", "kept")
          .setCause(new IOException(HOSTILE))
          .log("Closed {}", HOSTILE);
    }
    assertThat(log.toString().lines().map(String::length)).allMatch(n -> n < MAX_LINE_BYTES);
    assertThat(log.toString()).contains("...\" next=\"kept\"");
  }

  @Test
  void shouldTruncateMessageValuesAndExceptionsInJson() throws IOException {
    var logger = new LoggerContext().getLogger("test");
    var quotes = "x" + "\"\\".repeat(Short.MAX_VALUE);
    var event = new LoggingEvent("", logger, Level.WARN, HOSTILE, new IOException(quotes), null);
    event.addKeyValuePair(new KeyValuePair("clientId", HOSTILE));

    var json = new ObjectMapper().readTree(new String(new JsonLogEncoder().encode(event), UTF_8));

    for (var path : List.of("/formattedMessage", "/kvpList/0/clientId", "/throwable/message")) {
      assertThat(json.at(path).toString().length()).as(path).isBetween(1_000, 17_000);
    }
  }

  private RequestFilterResult audit(ApiMessage request) {
    var login = new SaslLogin("PLAIN", Optional.of(HOSTILE), Optional.empty());
    var context =
        new FilterContext(
            new RequestHeader(request.apiKey(), (short) 1, 1, HOSTILE),
            InetSocketAddress.createUnresolved("client", 1),
            ClientIdentity.ANONYMOUS.withSasl(Optional.of(login)),
            FilterKafkaClient.UNAVAILABLE);
    try (var _ = ConsoleLogOutput.redirectTo(new PrintWriter(log))) {
      return auditFilter().onRequest(context, request).toCompletableFuture().join();
    }
  }

  private static Filter auditFilter() {
    var factory =
        ServiceLoader.load(FilterFactory.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(candidate -> candidate.type().equals("AuditLog"))
            .findFirst()
            .orElseThrow();
    return factory.create(
        Settings.of(factory.settings(), Map.of()), new FilterFactoryContext("audit", "orders", 1));
  }
}
