// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import dev.sluice.proxy.runtime.metrics.MetricDefinition.Label;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Checks the Grafana dashboard and alert rules against the metric definitions and runbooks. */
@Tag("integration")
class MonitoringTest {

  private static final Path MONITORING_DIR = Path.of("..", "deploy", "monitoring");
  private static final Pattern SELECTOR = Pattern.compile("(sluice_\\w+)(?:\\{([^}]*)\\})?");
  private static final Pattern MATCHER = Pattern.compile("(\\w+)\\s*(=~|!~|!=|=)\\s*\"([^\"]*)\"");
  private static final Pattern GROUPING =
      Pattern.compile("(?:by|without|on|ignoring)\\s*\\(([^)]*)\\)");
  private static final Pattern TEMPLATE_LABEL =
      Pattern.compile("\\{\\{\\s*(?:\\$labels\\.)?(\\w+)\\s*}}");
  private static final Pattern LABEL_VALUES =
      Pattern.compile("label_values\\((sluice_\\w+), (\\w+)\\)");

  /** The target labels that Prometheus adds, and the histogram bucket label. */
  private static final Set<String> IMPLICIT_LABELS = Set.of("instance", "job", "le");

  record Query(String location, String expression, String template) {}

  private static List<MetricDefinition> metrics() {
    return Stream.concat(ExposedMetrics.ofProxy().stream(), ExposedMetrics.ofRoll().stream())
        .toList();
  }

  @Test
  void shouldQueryOnlyDefinedMetricsAndLabels() throws IOException {
    var queries = queries();

    assertThat(queries).hasSizeGreaterThan(30);
    assertThat(queries.stream().flatMap(query -> validate(query).stream())).isEmpty();
  }

  @Test
  void shouldDetectUndefinedMetricsAndLabels() {
    assertThat(validate(new Query("x", "sluice_nonsense", ""))).hasSize(1);
    assertThat(validate(new Query("x", "sluice_proxy_state{colour=\"red\"}", ""))).hasSize(1);
    assertThat(validate(new Query("x", "sluice_proxy_state{state=\"red\"}", ""))).hasSize(1);
    assertThat(validate(new Query("x", "sluice_proxy_state{state=~\"serving|red\"}", "")))
        .hasSize(1);
    assertThat(validate(new Query("x", "sum by (api) (sluice_proxy_state)", ""))).hasSize(1);
    assertThat(validate(new Query("x", "sluice_proxy_state", "{{colour}}"))).hasSize(1);
    assertThat(validate(new Query("x", "sluice_proxy_state{state=\"serving\"}", "{{state}}")))
        .isEmpty();
  }

  @Test
  void shouldUseEveryMetricInDashboardOrAlert() throws IOException {
    var expressions = String.join("\n", queries().stream().map(Query::expression).toList());

    assertThat(metrics())
        .filteredOn(metric -> !metric.name().equals("sluice.build.info"))
        .filteredOn(metric -> !expressions.contains(PrometheusNames.of(metric)))
        .extracting(PrometheusNames::of)
        .isEmpty();
  }

  /** The panel adds up the states, so one that it omits would be shown as ready. */
  @Test
  void shouldShowEveryNodeStateInDashboard() throws IOException {
    var expressions = String.join("\n", queries().stream().map(Query::expression).toList());

    assertThat(metric("sluice_roll_node_state").orElseThrow().labels().getLast().values())
        .isNotEmpty()
        .allSatisfy(state -> assertThat(expressions).contains("state=\"" + state + "\"} * "));
  }

  @Test
  void shouldLinkEveryAlertToRunbook() throws IOException {
    for (var rule : alerts()) {
      var name = rule.get("alert").asText();
      var runbook = rule.at("/annotations/runbook").asText().split("#", 2);
      var page = Files.readString(Path.of("..").resolve(runbook[0]));
      assertThat(anchors(page)).as("runbook of %s", name).contains(runbook[1]);
      assertThat(page).as("the runbook names its alert").contains("`" + name + "`");
      assertThat(rule.at("/labels/severity").asText()).isIn("warning", "critical");
    }
  }

  private static Set<String> anchors(String page) {
    var anchors = new TreeSet<String>();
    page.lines()
        .filter(line -> line.startsWith("#"))
        .map(line -> line.replaceFirst("^#+ ", "").toLowerCase(Locale.ROOT))
        .map(line -> line.replaceAll("[^a-z0-9 _-]", "").replace(' ', '-'))
        .forEach(anchors::add);
    return anchors;
  }

  private static List<String> validate(Query query) {
    var errors = new ArrayList<String>();
    var labels = new TreeSet<>(IMPLICIT_LABELS);
    for (var selector : SELECTOR.matcher(query.expression()).results().toList()) {
      var metric = metric(selector.group(1));
      if (metric.isEmpty()) {
        errors.add(query.location() + ": no metric " + selector.group(1));
      } else {
        metric.get().labels().stream().map(Label::name).forEach(labels::add);
        MATCHER
            .matcher(Optional.ofNullable(selector.group(2)).orElse(""))
            .results()
            .filter(matcher -> !canMatch(metric.get(), matcher))
            .forEach(
                matcher -> errors.add(query.location() + ": no value matches " + matcher.group()));
      }
    }
    Stream.concat(
            GROUPING
                .matcher(query.expression())
                .results()
                .flatMap(grouping -> Stream.of(grouping.group(1).split(",\\s*", -1))),
            TEMPLATE_LABEL.matcher(query.template()).results().map(match -> match.group(1)))
        .filter(label -> !labels.contains(label))
        .forEach(label -> errors.add(query.location() + ": no label " + label));
    return errors;
  }

  private static Optional<MetricDefinition> metric(String series) {
    return metrics().stream()
        .filter(metric -> MetricSeries.namesOf(metric).contains(series))
        .findFirst();
  }

  private static boolean canMatch(MetricDefinition metric, MatchResult matcher) {
    if (IMPLICIT_LABELS.contains(matcher.group(1))) {
      return true;
    }
    var values =
        matcher.group(2).endsWith("~")
            ? List.of(matcher.group(3).split("\\|", -1))
            : List.of(matcher.group(3));
    return metric.labels().stream()
        .filter(label -> label.name().equals(matcher.group(1)))
        .anyMatch(label -> label.values().isEmpty() || label.values().containsAll(values));
  }

  private static List<Query> queries() throws IOException {
    var queries = new ArrayList<Query>();
    for (var rule : alerts()) {
      queries.add(
          new Query(
              rule.get("alert").asText(),
              rule.get("expr").asText(),
              rule.get("annotations").toString().replace("$value", "")));
    }
    var dashboard =
        new ObjectMapper().readTree(MONITORING_DIR.resolve("grafana-dashboard.json").toFile());
    for (JsonNode panel : dashboard.get("panels")) {
      for (JsonNode target : panel.path("targets")) {
        queries.add(
            new Query(
                panel.get("title").asText(),
                target.get("expr").asText(),
                target.get("legendFormat").asText()));
      }
    }
    for (JsonNode variable : dashboard.at("/templating/list")) {
      var labelValues = LABEL_VALUES.matcher(variable.path("definition").asText());
      if (labelValues.matches()) {
        queries.add(
            new Query(
                variable.get("name").asText(),
                labelValues.group(1),
                "{{" + labelValues.group(2) + "}}"));
      }
    }
    return queries;
  }

  private static List<JsonNode> alerts() throws IOException {
    var text = Files.readString(MONITORING_DIR.resolve("prometheus-alerts.yaml"));
    var rules = new ArrayList<JsonNode>();
    JsonNode file = new ObjectMapper().valueToTree(new Yaml().<Object>load(text));
    file.get("groups").forEach(group -> group.get("rules").forEach(rules::add));
    return rules;
  }
}
