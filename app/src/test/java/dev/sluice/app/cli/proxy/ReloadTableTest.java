// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests the table output of {@code sluice reload}. */
class ReloadTableTest {

  @Test
  void shouldListOnlyAffectedClustersWithReasons() throws IOException {
    assertThat(
            format(
                """
                {"outcome":"partially_applied","durationMs":412,"source":"proxy.yaml","virtualClusters":[
                 {"name":"audit","change":"unchanged","outcome":"unchanged"},
                 {"name":"orders","change":"changed","outcome":"applied","message":"Changed limits."},
                 {"name":"payments","change":"changed","outcome":"failed","message":"Port 9192 is in use."}]}
                """))
        .isEqualTo(
            """
            VIRTUAL CLUSTER  CHANGE   OUTCOME  DETAILS
            orders           changed  applied  Changed limits.
            payments         changed  failed   Port 9192 is in use.
            Reload partially applied: 2 of 3 virtual clusters affected, 412ms, from proxy.yaml.""");
  }

  @Test
  void shouldPrintWarningsFirst() throws IOException {
    assertThat(
            format(
                """
                {"outcome":"planned","durationMs":1,"source":"proxy.yaml","virtualClusters":[],
                 "warnings":["Possible rename."],
                 "issues":[{"severity":"warning","path":"a.b","line":3,"column":7,"message":"m"}]}
                """))
        .startsWith("proxy.yaml:3:7: warning: a.b: m\nWarning: Possible rename.\n");
  }

  @Test
  void shouldPrintPlannedImpactAndRejectionDetail() throws IOException {
    assertThat(
            format(
                """
                {"outcome":"planned","durationMs":1,"source":"next.yaml","virtualClusters":[
                 {"name":"orders","change":"changed","outcome":"planned","message":"Changed upstream addresses.",
                  "impact":{"connections":{"keep":4,"reconnect":2,"disconnect":0},"omittedClients":1,"clients":[
                   {"clientId":"a\\u001b[2J","principal":"alice","connections":2,"effect":"reconnect","reason":"r"}]}}]}
                """))
        .isEqualTo(
            """
            VIRTUAL CLUSTER  CHANGE   OUTCOME  DETAILS
            orders           changed  planned  Changed upstream addresses.

            Of 6 connections to orders, 4 would stay open, 2 would reconnect and 0 would be disconnected:
            CLIENT ID   PRINCIPAL  SOFTWARE  CONNECTIONS  EFFECT     REASON
            a\\u001b[2J  alice      -         2            reconnect  r
            ... and 1 more client. Run 'sluice connections orders' to list all connections.

            Reload planned: 1 of 1 virtual cluster affected, 1ms, from next.yaml.\
            """);
    assertThat(format("{\"outcome\":\"invalid\",\"detail\":\"No changes were made.\"}"))
        .isEqualTo("No changes were made.");
  }

  private static String format(String json) throws IOException {
    return String.join("\n", ReloadTable.format(new ObjectMapper().readTree(json)));
  }
}
