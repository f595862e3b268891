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
                 {"name":"audit","change":"unchanged","reason":"It runs as configured."},
                 {"name":"orders","change":"changed","reason":"It changes in limits.","outcome":"switched",
                  "succeeded":true,"mode":"in_place","message":"-","durationMs":12},
                 {"name":"payments","change":"changed","reason":"It changes in gateways.","outcome":"previous_retained",
                  "succeeded":false,"message":"Port 9192 is taken.","durationMs":3}]}
                """))
        .isEqualTo(
            """
            VIRTUAL CLUSTER  CHANGE   OUTCOME            MODE      TOOK  REASON
            orders           changed  switched           in_place  12ms  It changes in limits.
            payments         changed  previous_retained  -         3ms   Port 9192 is taken.
            Reload partially_applied: 2 of 3 virtual clusters affected, 412ms, from proxy.yaml.""");
  }

  @Test
  void shouldPrintWarningsFirst() throws IOException {
    assertThat(
            format(
                """
                {"outcome":"planned","durationMs":1,"source":"proxy.yaml","virtualClusters":[],
                 "warnings":["It looks like a rename."],
                 "issues":[{"severity":"warning","path":"a.b","line":3,"column":7,"message":"m"}]}
                """))
        .startsWith("proxy.yaml:3:7: warning: a.b: m\nWarning: It looks like a rename.\n");
  }

  @Test
  void shouldPrintPlannedModesAndRejectionDetail() throws IOException {
    assertThat(
            format(
                """
                {"outcome":"planned","durationMs":1,"source":"next.yaml","virtualClusters":[
                 {"name":"orders","change":"changed","reason":"It changes in upstream addresses.",
                  "modes":["in_place","drain"]}]}
                """))
        .contains("in_place or drain");
    assertThat(format("{\"outcome\":\"invalid\",\"detail\":\"Nothing was touched.\"}"))
        .isEqualTo("Nothing was touched.");
  }

  private static String format(String json) throws IOException {
    return String.join("\n", ReloadTable.format(new ObjectMapper().readTree(json)));
  }
}
