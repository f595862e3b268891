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
                 {"name":"audit","change":"unchanged","reason":"Unchanged."},
                 {"name":"orders","change":"changed","reason":"Changed limits.","outcome":"switched",
                  "succeeded":true,"mode":"in_place","message":"-","durationMs":12},
                 {"name":"payments","change":"changed","reason":"Changed gateways.","outcome":"kept_old_config",
                  "succeeded":false,"message":"Port 9192 is in use.","durationMs":3}]}
                """))
        .isEqualTo(
            """
            VIRTUAL CLUSTER  CHANGE   OUTCOME          MODE      DURATION  REASON
            orders           changed  switched         in_place  12ms      Changed limits.
            payments         changed  kept_old_config  -         3ms       Port 9192 is in use.
            Reload partially_applied: 2 of 3 virtual clusters affected, 412ms, from proxy.yaml.""");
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
  void shouldPrintPlannedModesAndRejectionDetail() throws IOException {
    assertThat(
            format(
                """
                {"outcome":"planned","durationMs":1,"source":"next.yaml","virtualClusters":[
                 {"name":"orders","change":"changed","reason":"Changed upstream addresses.",
                  "modes":["in_place","drain"]}]}
                """))
        .contains("in_place or drain");
    assertThat(format("{\"outcome\":\"invalid\",\"detail\":\"No changes were made.\"}"))
        .isEqualTo("No changes were made.");
  }

  private static String format(String json) throws IOException {
    return String.join("\n", ReloadTable.format(new ObjectMapper().readTree(json)));
  }
}
