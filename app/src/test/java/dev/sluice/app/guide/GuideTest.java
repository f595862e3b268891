// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.ExposedMetrics;
import dev.sluice.app.MetricSeries;
import dev.sluice.app.PrometheusNames;
import dev.sluice.app.ShellTokenizer;
import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine.MissingParameterException;

/**
 * Checks the examples in the documentation according to the language of each code block.
 *
 * <ul>
 *   <li>{@code yaml} must be a valid proxy or roll configuration; fragments are completed first.
 *   <li>{@code sh}, and {@code console} lines that start with {@code $}, must use valid commands
 *       and API paths.
 *   <li>{@code java} must compile.
 *   <li>{@code text} is not checked.
 *   <li>A language followed by {@code illustration} is not checked.
 * </ul>
 */
@Tag("integration")
class GuideTest {

  private static final Set<String> LANGUAGES = Set.of("yaml", "console", "sh", "java", "text");
  private static final Set<String> OTHER_PROGRAMS =
      Set.of(
          "kcat",
          "curl",
          "echo",
          "mvn",
          "kill",
          "ss",
          "ssh",
          "sed",
          "cp",
          "kubectl",
          "helm",
          "openssl",
          "keytool",
          "kafka-acls.sh",
          "kafka-topics.sh",
          "kafka-dump-log.sh",
          "cat",
          "grep",
          "tar",
          "export",
          "ln",
          "install",
          "useradd",
          "systemctl",
          "systemd-run",
          "docker");

  private static final String MINIMAL_CLUSTER =
      """
      virtualClusters:
        - name: any
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
      """;

  /** Served by the roller, so it is not in the proxy's OpenAPI document. */
  private static final String ROLL_STATUS_PATH = "/api/v1/rolls/current";

  private static final Pattern CODE = Pattern.compile("`([^`\\n]+)`");
  private static final Pattern API_CALL = Pattern.compile("`(GET|POST) ([^`]+)`");
  private static final Pattern METRIC = Pattern.compile("\\bsluice_[a-z_]*[a-z]\\b");
  private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");

  @TempDir private Path directory;

  static List<MarkdownCodeBlock> blocks() {
    return MarkdownCodeBlock.all();
  }

  static Stream<MarkdownCodeBlock> yamlBlocks() {
    return blocks().stream().filter(block -> block.language().equals("yaml"));
  }

  static Stream<MarkdownCodeBlock> javaBlocks() {
    return blocks().stream().filter(block -> block.language().equals("java"));
  }

  static Stream<MarkdownCodeBlock> commandBlocks() {
    return blocks().stream().filter(block -> !block.commands().isEmpty());
  }

  static Stream<Path> pages() {
    return MarkdownCodeBlock.pages().stream();
  }

  @Test
  void shouldDeclareCheckedLanguageExceptForIllustrations() {
    var others = blocks().stream().filter(block -> !LANGUAGES.contains(block.language())).toList();

    assertThat(others).allMatch(block -> block.language().endsWith(" illustration"));
  }

  @ParameterizedTest
  @MethodSource("yamlBlocks")
  void shouldAcceptYamlExamples(MarkdownCodeBlock block) throws IOException {
    Files.writeString(directory.resolve("client.properties"), "");
    Files.writeString(directory.resolve("token"), "any");
    assertThat(issues(block.text()))
        .filteredOn(issue -> issue.severity() == Severity.ERROR)
        .extracting(issue -> issue.format(block.toString()))
        .isEmpty();
  }

  private List<ConfigIssue> issues(String text) {
    if (Pattern.compile("^(platform|kafka):", Pattern.MULTILINE).matcher(text).find()) {
      var loader = new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.of("1"));
      return loader.load(text, directory).issues();
    }
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.of("1"));
    var completeConfig = text.contains("virtualClusters:") ? text : text + MINIMAL_CLUSTER;
    return loader.load(completeConfig, directory).issues();
  }

  @ParameterizedTest
  @MethodSource("commandBlocks")
  void shouldParseCommandsInCodeBlocks(MarkdownCodeBlock block) {
    for (var line : block.commands()) {
      for (var words : ShellTokenizer.tokenize(line)) {
        assertValidCommand(words, block + ": " + line);
      }
    }
  }

  private static void assertValidCommand(List<String> words, String location) {
    var program = words.getFirst();
    if (program.endsWith("sluice")) {
      assertParses(words.subList(1, words.size()), location);
      return;
    }
    if (program.contains("/")) {
      assertThat(Path.of("..", program)).as(location).isExecutable();
      return;
    }
    assertThat(OTHER_PROGRAMS).as(location).contains(program);
    if (program.equals("curl")) {
      words.stream()
          .filter(word -> word.contains("localhost:9190"))
          .map(word -> URI.create(word.startsWith("http") ? word : "http://" + word).getPath())
          .forEach(path -> assertThat(apiPathPatterns()).as(location).anyMatch(path::matches));
    }
  }

  private static void assertParses(List<String> arguments, String location) {
    assertThatCode(() -> parse(arguments)).as(location).doesNotThrowAnyException();
  }

  private static void parse(List<String> arguments) {
    var silent = new PrintWriter(new StringWriter());
    CommandLineFactory.create(new Terminal(silent, silent, false))
        .parseArgs(arguments.toArray(String[]::new));
  }

  private static void assertParsesPartially(List<String> arguments, String location) {
    assertThatCode(
            () -> {
              try {
                parse(arguments);
              } catch (MissingParameterException _) {
                // Inline commands may omit required parameters.
              }
            })
        .as(location)
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @MethodSource("pages")
  void shouldParseInlineCommands(Path page) {
    for (var code : findAll(CODE, page)) {
      if (code.group(1).matches("(\\./)?sluice [a-z].*")) {
        var words = ShellTokenizer.tokenize(code.group(1).replace("PORT", "9191")).getFirst();
        if (!words.contains("COMMAND")) {
          assertParsesPartially(words.subList(1, words.size()), page + ": " + code.group());
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("pages")
  void shouldReferenceOnlyExistingApiPaths(Path page) {
    for (var apiCall : findAll(API_CALL, page)) {
      for (var path : apiCall.group(2).replace("`", "").split(",\\s*", -1)) {
        var pathOnly = path.strip().replaceAll("\\?.*", "");
        if (pathOnly.startsWith("/api") || pathOnly.matches("/[a-z]+")) {
          assertThat(apiPathPatterns())
              .as(page + ": " + apiCall.group())
              .anyMatch(pathOnly::matches);
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("pages")
  void shouldReferenceOnlyExistingMetrics(Path page) {
    var defined =
        Stream.concat(ExposedMetrics.ofProxy().stream(), ExposedMetrics.ofRoll().stream())
            .flatMap(
                metric ->
                    Stream.concat(
                        Stream.of(PrometheusNames.of(metric)),
                        MetricSeries.namesOf(metric).stream()))
            .toList();
    assertThat(findAll(METRIC, page)).extracting(MatchResult::group).isSubsetOf(defined);
  }

  @ParameterizedTest
  @MethodSource("pages")
  void shouldResolveRelativeLinks(Path page) {
    for (var link : findAll(LINK, page)) {
      if (!link.group(1).matches("https?://.*")) {
        var parts = link.group(1).split("#", 2);
        var target =
            parts[0].isEmpty()
                ? page
                : Objects.requireNonNull(page.getParent()).resolve(parts[0]).normalize();
        assertThat(target).as("%s: %s", page, link.group()).exists();
        if (parts.length == 2) {
          assertThat(anchors(target)).as("%s: %s", page, link.group()).contains(parts[1]);
        }
      }
    }
  }

  @Test
  void shouldListEveryGuideInSiteNavigation() {
    var docs = Path.of("../docs");
    var site = MarkdownCodeBlock.read(Path.of("../mkdocs.yml"));

    assertThat(MarkdownCodeBlock.guidePages())
        .allMatch(page -> site.contains(": " + docs.relativize(page) + "\n"));
  }

  @ParameterizedTest
  @MethodSource("javaBlocks")
  void shouldCompileJavaExamples(MarkdownCodeBlock block) throws IOException {
    assertThat(JavaExampleCompiler.compile(block.text(), directory)).as(block.toString()).isEmpty();
  }

  private static Set<String> anchors(Path page) {
    return MarkdownCodeBlock.read(page)
        .lines()
        .filter(line -> line.startsWith("#"))
        .map(line -> line.replaceFirst("^#+ ", "").toLowerCase(Locale.ROOT))
        .map(line -> line.replaceAll("[^a-z0-9 _-]", "").replace(' ', '-'))
        .collect(Collectors.toSet());
  }

  private static List<String> apiPathPatterns() {
    try (var in =
        CommandLineFactory.class.getResourceAsStream("/dev/sluice/app/proxy/api/openapi.json")) {
      var documented = new ObjectMapper().readTree(in).get("paths").properties().stream();
      return Stream.concat(documented.map(Map.Entry::getKey), Stream.of(ROLL_STATUS_PATH))
          .map(path -> path.replaceAll("\\{\\w+}", "[^/]+"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<MatchResult> findAll(Pattern pattern, Path page) {
    return pattern.matcher(MarkdownCodeBlock.read(page)).results().toList();
  }
}
