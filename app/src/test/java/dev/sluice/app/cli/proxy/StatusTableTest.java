// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StatusTableTest {

  @Test
  void shouldShowDrainProgress() throws Exception {
    assertThat(
            format(
                """
                {"name":"orders","state":"draining","since":"2026-01-01T00:00:00Z",
                 "reason":{"message":"Drain requested."},
                 "drain":{"closed":9,"remainingConnections":3}}"""))
        .last()
        .asString()
        .endsWith("Drain requested. (3 of 12 connections remaining)");
  }

  @Test
  void shouldListConnectionsBlockingDrain() throws Exception {
    assertThat(
            format(
                """
                {"name":"orders","state":"draining","since":"2026-01-01T00:00:00Z",
                 "reason":{"message":"Drain requested."},
                 "drain":{"closed":9,"remainingConnections":3,
                          "blockedBy":[{"message":"billing at 10.0.0.7:5000 (FETCH: late)"}]}}"""))
        .endsWith(
            "orders: drain blocked by billing at 10.0.0.7:5000 (FETCH: late)",
            "orders: drain blocked by 2 more");
  }

  @Test
  void shouldWarnAboutRemovedApiVersions() throws Exception {
    assertThat(
            format(
                """
                {"name":"orders","state":"serving","since":"2026-01-01T00:00:00Z",
                 "reason":{"message":"Accepting connections."},"removedApiRequests":3}"""))
        .last()
        .asString()
        .contains("since the proxy started", "sluice connections orders --removed-api-versions");
  }

  @Test
  void shouldListTroubleWithErrorsFirstAndIgnoreWarningsForExitStatus() throws Exception {
    var template =
        """
        {"name":"%1$s","state":"serving","since":"2026-01-01T00:00:00Z","reason":{"message":""},
         "trouble":{"severity":"%1$s","summary":"writes failing","message":"From a\\nb."}}""";
    var warning = parse(template.formatted("warning"));
    var error = parse(template.formatted("error"));

    assertThat(StatusWarnings.headlines(List.of(warning, error), true))
        .containsExactly("error: From a\\nb.", "warning: From a\\nb.");
    assertThat(StatusWarnings.isHealthy(warning, Instant.EPOCH)).isTrue();
    assertThat(StatusWarnings.isHealthy(error, Instant.EPOCH)).isFalse();
  }

  @Test
  void shouldWarnAboutMappingOfNoBroker() throws Exception {
    assertThat(
            format(
                """
                {"name":"orders","state":"serving","since":"2026-01-01T00:00:00Z","reason":{"message":""},
                 "upstream":{"status":"healthy","unusedMappings":["kafak-2:9092"]}}"""))
        .last()
        .asString()
        .contains("kafak-2:9092, which no running broker advertises");
  }

  @Test
  void shouldWarnAboutUnmappedBroker() throws Exception {
    assertThat(
            format(
                """
                {"name":"orders","state":"serving","since":"2026-01-01T00:00:00Z",
                 "reason":{"message":"Accepting connections."},"unmappedNodeIds":[4]}"""))
        .hasSize(3)
        .last()
        .isEqualTo(
            "orders: broker 4 has no port, so clients cannot use the partitions it leads. Increase nodePortCount or, if the gateway already has nodeIdRanges, add the ID at their end.");
  }

  @Test
  void shouldShowUpstreamHealthNextToState() throws Exception {
    var cluster =
        """
        {"name":"orders","state":"serving","since":"2026-01-01T00:00:00Z",
         "reason":{"message":"Accepting connections."},"upstream":{"status":"degraded","brokers":[
           {"nodeId":1,"address":"a:1","reachable":false,"lastResponseAt":"2026-01-01T00:00:01Z",
            "lastError":"connection refused","lastErrorAt":"2026-01-01T00:00:09Z"},
           {"nodeId":2,"address":"b:1","reachable":true,"lastResponseAt":"2026-01-01T00:00:08Z"},
           {"address":"c:1"}]}}""";

    var lines = format(cluster);
    assertThat(lines.get(1)).startsWith("orders  serving  degraded  ");
    assertThat(lines.subList(2, lines.size()))
        .containsExactly(
            "orders: broker 1 at a:1 is unreachable (last response at 2026-01-01T00:00:01Z): connection refused");
    assertThat(StatusDetails.brokers(parse(cluster)))
        .containsExactly(
            "",
            "BROKER     ADDRESS  REACHABLE  LAST RESPONSE         LAST ERROR",
            "1          a:1      no         2026-01-01T00:00:01Z  2026-01-01T00:00:09Z connection refused",
            "2          b:1      yes        2026-01-01T00:00:08Z  -",
            "bootstrap  c:1      unknown    -                     -");
  }

  @Test
  void shouldListRetiredPortsThatAreStillOpen() throws Exception {
    var cluster =
        """
        {"name":"orders","state":"serving","since":"2026-01-01T00:00:00Z",
         "reason":{"message":"Accepting connections."},"retiredPorts":[%s]}""";
    var port = "{\"port\":%d,\"until\":\"2026-01-01T00:0%d:00Z\"}";

    assertThat(format(cluster.formatted(port.formatted(9192, 7) + "," + port.formatted(9193, 5))))
        .last()
        .isEqualTo(
            "orders: previous ports (9192, 9193) stay open for clients with stale metadata until 2026-01-01T00:07:00Z at the latest.");
    var ports = IntStream.range(0, 9).mapToObj(i -> port.formatted(9192 + i, 5));
    assertThat(format(cluster.formatted(ports.collect(Collectors.joining(",")))))
        .last()
        .asString()
        .contains("9196 and 4 more");
  }

  @Test
  void shouldWarnWhenCertificateExpiresSoon() throws Exception {
    var cluster =
        """
        {"name":"orders","state":"serving","since":"2026-01-01T00:00:00Z",
         "reason":{"message":"Accepting connections."},"gateways":[{"name":"tls","tls":{
           "clientAuth":"REQUIRED","protocols":["TLSv1.3"],"certificate":{"subject":"CN=orders",
           "names":["a.example","b.example"],"notAfter":"%s"}}},{"name":"plain"}]}""";

    assertThat(format(cluster.formatted("1970-01-03T00:00:00Z")))
        .last()
        .isEqualTo(
            "orders, gateway tls: the server certificate expires at 1970-01-03T00:00:00Z; renew it.");
    assertThat(format(cluster.formatted("1969-01-03T00:00:00Z")))
        .last()
        .asString()
        .contains("certificate expired at");
    assertThat(format(cluster.formatted("1970-03-03T00:00:00Z"))).hasSize(2);
    assertThat(StatusDetails.gateways(parse(cluster.formatted("1970-03-03T00:00:00Z"))))
        .containsExactly(
            "orders, gateway tls: TLSv1.3; client certificate required; server certificate CN=orders for a.example, b.example, valid until 1970-03-03T00:00:00Z");
  }

  private static List<String> format(String cluster) throws Exception {

    return StatusTable.format(List.of(parse(cluster)), Instant.EPOCH, false);
  }

  private static VirtualClusterJson parse(String cluster) throws Exception {
    return Json.fromTree(new ObjectMapper().readTree(cluster), VirtualClusterJson.class);
  }

  @Test
  void shouldListLoginsAndWarnAboutFailingOne() throws Exception {
    var cluster =
        """
        {"name":"orders","state":"serving","since":"2026-01-01T00:00:00Z",
         "reason":{"message":"Accepting connections."},"logins":[
           {"clients":["user a","user b"],"propertiesFile":"a.txt","principal":"shop","mechanism":"PLAIN"},
           {"clients":["user c"],"propertiesFile":"c.txt","mechanism":"GSSAPI"}],
         "loginProblems":["cannot serve user c: no\\nticket"]}""";

    assertThat(format(cluster)).hasSize(3).endsWith("orders: cannot serve user c: no\\nticket");
    assertThat(StatusDetails.logins(parse(cluster)))
        .containsExactly(
            "",
            "BROKER LOGIN  MECHANISM  FILE   CLIENTS",
            "shop          PLAIN      a.txt  user a, user b",
            "-             GSSAPI     c.txt  user c");
  }
}
