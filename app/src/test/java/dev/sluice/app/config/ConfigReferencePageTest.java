// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.GeneratedPage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that the configuration reference is current. {@code -Dgenerate=true} rewrites it. */
class ConfigReferencePageTest {

  @Test
  void shouldMatchCommittedPage() throws IOException {
    GeneratedPage.of("configuration.md").assertUpToDate(ConfigReferencePage.render());
  }

  @Test
  void shouldDocumentEverySchemaKey() throws IOException {
    var page = ConfigReferencePage.render();

    assertThat(keys(ConfigSchema.loadProxy()))
        .allSatisfy(key -> assertThat(page).containsPattern("`([^`]+\\.)?" + key + "`"));
    assertThat(keys(ConfigSchema.loadRoll()))
        .allSatisfy(key -> assertThat(page).containsPattern("`([^`]+\\.)?" + key + "`"));
  }

  @Test
  void shouldDescribeEveryRow() throws IOException {
    assertThat(ConfigReferencePage.render().lines())
        .filteredOn(line -> line.startsWith("| `"))
        .isNotEmpty()
        .allMatch(row -> row.endsWith(". |"));
  }

  @Test
  void shouldListKeysOfSharedBlocksOnce() throws IOException {
    var page = ConfigReferencePage.render();

    assertThat(
            List.of(
                "logins", "trustedSenders", "crlFile", "denied", "privateKeyFile", "passwordFile"))
        .allSatisfy(key -> assertThat(page).containsOnlyOnce(key + "` |"));
  }

  private static List<String> keys(ConfigSchema schema) throws IOException {
    var keys = new ArrayList<String>();
    for (JsonNode properties :
        new ObjectMapper().readTree(schema.json()).findValues("properties")) {
      properties.fieldNames().forEachRemaining(keys::add);
    }
    return keys;
  }
}
