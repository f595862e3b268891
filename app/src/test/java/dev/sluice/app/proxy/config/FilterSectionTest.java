// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the parsing and validation of filter definitions. */
class FilterSectionTest {

  private static final String TWO_CLUSTERS =
      """
      virtualClusters:
        - name: orders
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways: [ { name: l, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
        - name: payments
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways: [ { name: l, portIdentifiesNode: { bootstrapAddress: "localhost:9292" } } ]
          filters: FILTERS
      """;

  @Test
  void shouldUseDefaultFiltersUnlessOverridden() {
    var clusters =
        loadValid(
            """
            filterDefinitions:
              - { name: a, type: TopicPrefix, config: { prefix: "team-a." }, timeout: 2s }
              - { name: b, type: TopicPrefix, config: { prefix: "${env:PREFIX}" } }
            defaultFilters: [ a ]
            """,
            "[ b ]");
    assertThat(clusters.getFirst().filters()).extracting(FilterConfig::name).containsExactly("a");
    assertThat(clusters.getFirst().filters().getFirst().timeout()).isEqualTo(Duration.ofSeconds(2));
    assertThat(clusters.getLast().filters()).extracting(FilterConfig::name).containsExactly("b");
    assertThat(clusters.getLast().filters().getFirst().timeout()).isEqualTo(Duration.ofSeconds(5));
  }

  @Test
  void shouldAllowEmptyFilterList() {
    var clusters =
        loadValid(
            """
            filterDefinitions: [ { name: a, type: TopicPrefix, config: { prefix: "team-a." } } ]
            defaultFilters: [ a ]
            """,
            "[]");
    assertThat(clusters.getLast().filters()).isEmpty();
  }

  @Test
  void shouldCompareFiltersBySettings() {
    var definition =
        "filterDefinitions: [ { name: a, type: TopicPrefix, config: { prefix: \"%s\" } } ]\n";
    var first = loadValid(definition.formatted("team-a."), "[ a ]").getLast();
    var second = loadValid(definition.formatted("team-a."), "[ a ]").getLast();
    var other = loadValid(definition.formatted("team-b."), "[ a ]").getLast();
    assertThat(first).isEqualTo(second).isNotEqualTo(other);
  }

  @Test
  void shouldNameWrongItemOfList() {
    var definition =
        "filterDefinitions: [ { name: a, type: AuditLog, config: { apis: [ Fetch, Fech ] } } ]\n";

    assertThat(issues(definition, "[ a ]"))
        .singleElement()
        .asString()
        .endsWith("but contains 'Fech'");
  }

  @Test
  void shouldSuggestClosestTypeForUnknownFilter() {
    assertThat(issues("filterDefinitions: [ { name: a, type: TopicPrefx } ]\n", "[ a ]"))
        .containsExactly(
            "f:1:39: filterDefinitions[0].type: unknown filter type 'TopicPrefx'; did you mean 'TopicPrefix'?");
  }

  @Test
  void shouldRejectInvalidSettings() {
    assertThat(
            issues(
                """
                filterDefinitions:
                  - { name: a, type: TopicPrefix, config: { prefixx: "team-a." } }
                  - { name: b, type: TopicPrefix, config: { prefix: "team a" } }
                  - { name: c, type: TopicPrefix, config: { prefix: 7 } }
                  - { name: d, type: TopicPrefix }
                """,
                "[ a, b, c, d ]"))
        .containsExactly(
            "f:2:43: filterDefinitions[0].config: missing required key 'prefix'",
            "f:2:54: filterDefinitions[0].config.prefixx: unknown key 'prefixx'; did you mean"
                + " 'prefix'?",
            "f:3:53: filterDefinitions[1].config.prefix: must be 1 to 200 characters that are legal in a topic name: letters, digits, '.', '_' and '-'; '_' and prefixes that start with '__' are reserved for Kafka's internal topics, but is 'team a'",
            "f:4:53: filterDefinitions[2].config.prefix: must be a string, but is 7",
            "f:5:5: filterDefinitions[3]: missing required key 'config.prefix'");
  }

  @Test
  void shouldReportUnknownDuplicateAndUnusedFilters() {
    assertThat(
            issues(
                """
                filterDefinitions:
                  - { name: prefix, type: TopicPrefix, config: { prefix: "team-a." } }
                """,
                "[ prefxi, prefxi ]"))
        .anyMatch(
            line ->
                line.endsWith(
                    "virtualClusters[1].filters[0]: filter 'prefxi' is not defined in filterDefinitions; did you mean 'prefix'?"))
        .anyMatch(line -> line.contains("filters[1]: filter 'prefxi' is listed more than once"))
        .anyMatch(
            line ->
                line.endsWith(
                    "warning: filterDefinitions[0].name: filter 'prefix' is not used by any virtual cluster"));
  }

  @Test
  void shouldRejectOverlappingTenantPrefixes() {
    assertThat(issues(tenants("team-a.", "team-a.b."), "[ b ]"))
        .singleElement()
        .asString()
        .endsWith(
            "virtualClusters[1]: filter 'b' of virtual cluster payments conflicts with filter 'a' of virtual cluster orders on the same target cluster: the prefix 'team-a.b.' starts with 'team-a.', which would expose one tenant's resources to the other; end each prefix with a separator");
    assertThat(issues(tenants("team-a.", "team-a."), "[ b ]"))
        .singleElement()
        .asString()
        .endsWith("both have the prefix 'team-a.'; use one definition for both");
  }

  @Test
  void shouldAllowSharedDefinitionOrSeparateTargetClusters() {
    var conflicting = tenants("team-a.", "team-a.b.");
    var separateTargets = TWO_CLUSTERS.replaceFirst("kafka-0", "kafka-1");
    assertThat(load(conflicting, separateTargets, "[ b ]").issues()).isEmpty();
    assertThat(issues(conflicting, "[ a ]")).noneMatch(line -> line.contains("conflicts with"));
  }

  private static String tenants(String firstPrefix, String secondPrefix) {
    return """
        filterDefinitions:
          - { name: a, type: TopicPrefix, config: { prefix: "%s" } }
          - { name: b, type: TopicPrefix, config: { prefix: "%s" } }
        defaultFilters: [ a ]
        """
        .formatted(firstPrefix, secondPrefix);
  }

  private static List<VirtualClusterConfig> loadValid(String definitions, String filters) {
    var result = load(definitions, filters);
    assertThat(result.issues()).isEmpty();
    return ((Accepted) result).config().proxy().virtualClusters();
  }

  private static List<String> issues(String definitions, String filters) {
    return load(definitions, filters).issues().stream().map(issue -> issue.format("f")).toList();
  }

  private static Result load(String definitions, String filters) {
    return load(definitions, TWO_CLUSTERS, filters);
  }

  private static Result load(String definitions, String clusters, String filters) {
    return new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.of("env."))
        .load(definitions + clusters.replace("FILTERS", filters), Path.of("."));
  }
}
