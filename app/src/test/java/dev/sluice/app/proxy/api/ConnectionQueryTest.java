// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.app.http.ProblemException;
import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionQueryTest {

  private static final List<ConnectionInfo> CONNECTIONS =
      List.of(
          connection(3, "2001:db8::1", "alice2", "Billing", "kgo", OptionalInt.of(10), 20),
          connection(1, "10.0.0.10", "alice", "shop", "sarama", OptionalInt.empty(), 300),
          connection(2, "10.0.0.9", "alice", "audit", "librdkafka", OptionalInt.of(2), 100));

  @ParameterizedTest
  @CsvSource({
    "search=&principal=&nodeId=&sort=, 1 2 3",
    "search=BILL, 3",
    "search=0.9:5, 2",
    "search=sarama 1.0, 1",
    "search=alice2, 3",
    "search=key-2, 2",
    "address=10.0.0.1, ''",
    "address=10.0.0.10, 1",
    "address=2001:db8::1, 3",
    "principal=alice, 1 2",
    "principal=alice&clientId=audit, 2",
    "clientId=aud, ''",
    "nodeId=10, 3",
    "nodeId=bootstrap, 1",
    "removedApiVersions=true, 2",
    "sort=address, 2 1 3",
    "sort=principal&order=desc, 3 2 1",
    "sort=clientId, 2 3 1",
    "sort=software, 3 2 1",
    "sort=nodeId, 1 2 3",
    "sort=age, 3 2 1",
    "sort=requestsInFlight, 3 1 2",
    "sort=requestBytes&order=desc, 1 2 3",
    "sort=responseBytes&order=desc, 3 2 1",
    "offset=1&limit=1, 2",
    "offset=2147483647, ''"
  })
  void shouldFilterSortAndPage(String query, String expectedIds) {
    assertThat(
            apply(query).connections().stream()
                .map(connection -> Long.toString(connection.id()))
                .collect(Collectors.joining(" ")))
        .isEqualTo(expectedIds);
  }

  @Test
  void shouldReturnSamePagesAsFullSort() {
    var connections = new ArrayList<ConnectionInfo>();
    for (int id = 0; id < 100; id++) {
      connections.add(connection(id, "10.0.0.1", "", "", "", OptionalInt.empty(), 0));
    }
    Collections.shuffle(connections, new Random(1));

    var ids = new ArrayList<Long>();
    for (int offset = 0; offset < 100; offset += 7) {
      ConnectionQuery.parse(Map.of("offset", List.of("" + offset), "limit", List.of("7")))
          .apply(connections, Instant.EPOCH)
          .connections()
          .forEach(connection -> ids.add(connection.id()));
    }

    assertThat(ids).isEqualTo(LongStream.range(0, 100).boxed().toList());
  }

  @Test
  void shouldCountLargestValuesFirst() {
    var counts =
        ConnectionCounter.count(
            Map.of("by", List.of("principal"), "limit", List.of("1")), CONNECTIONS);

    assertThat(counts)
        .isEqualTo(
            new ConnectionJson.Counts(
                "principal", 3, 3, 2, List.of(new ConnectionJson.Count("alice", 2))));
  }

  @Test
  void shouldCountConnectionsOutsideOfPage() {
    var page = apply("search=alice&sort=address&order=desc&limit=1");

    assertThat(page.total()).isEqualTo(3);
    assertThat(page.matched()).isEqualTo(3);
    assertThat(page.usingRemovedApiVersions()).isEqualTo(1);
    assertThat(page.connections().getFirst().address()).isEqualTo("[2001:db8:0:0:0:0:0:1]:5000");
    assertThat(page.connections().getFirst().ageMs()).isEqualTo(7_000);
    assertThat(page.connections().getFirst().brokerLogin()).isEqualTo("key-3");
    assertThat(apply("nodeId=2").matched()).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "limit=0, from 1 to 1000",
    "limit=1001, from 1 to 1000",
    "offset=-1, offset must be a number",
    "offset=9999999999, offset must be a number",
    "nodeId=one, nodeId must be a number",
    "sort=size, sort must be one of address",
    "address=10.0.0.9:5000, an IP address without a port",
    "order=up, order must be one of asc",
    "removedApiVersions=1, must be one of true",
    "user=alice, Unknown query parameter 'user'",
    "principal=a&principal=b, must not be repeated"
  })
  void shouldRejectInvalidQuery(String query, String message) {
    assertThatThrownBy(() -> apply(query))
        .isInstanceOf(ProblemException.class)
        .hasMessageContaining(message);
  }

  private static ConnectionJson.Page apply(String query) {
    var parameters = new HashMap<String, List<String>>();
    for (var parameter : query.split("&", -1)) {
      var parts = parameter.split("=", -1);
      parameters.computeIfAbsent(parts[0], _ -> new ArrayList<>()).add(parts[1]);
    }
    return ConnectionQuery.parse(parameters).apply(CONNECTIONS, Instant.ofEpochSecond(10));
  }

  private static ConnectionInfo connection(
      int id,
      String ip,
      String user,
      String clientId,
      String software,
      OptionalInt nodeId,
      long bytes) {
    var login = new ClientIdentity.SaslLogin("PLAIN", Optional.of(user), Optional.empty());
    return new ConnectionInfo(
        id,
        new InetSocketAddress(InetAddress.ofLiteral(ip), 5000),
        ClientIdentity.ANONYMOUS
            .withSasl(Optional.of(login))
            .withBrokerLogin("key-" + id)
            .withSoftware(Optional.of(software), Optional.of("1.0")),
        clientId,
        "plain",
        nodeId,
        Instant.ofEpochSecond(id),
        id % 3,
        bytes,
        1000 - bytes,
        false,
        id == 2 ? List.of(new RemovedApiVersion("Fetch", 3, 4)) : List.of(),
        Optional.empty());
  }
}
