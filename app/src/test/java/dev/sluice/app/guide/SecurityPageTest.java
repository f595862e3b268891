package dev.sluice.app.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the tests cited in the threat model exist. */
class SecurityPageTest {

  private static final Path ROOT = Path.of("..");
  private static final Path PAGE = ROOT.resolve(Path.of("docs/design/security.md"));
  private static final Pattern TEST_REFERENCE =
      Pattern.compile("`([A-Z]\\w+(?:Test|IT))(?:\\.(\\w+))?`");
  private static final String THREATS_HEADER = "| Threat | Mitigation | Tested by |";

  @Test
  void shouldReferenceOnlyExistingTests() throws IOException {
    var tests = tests();
    var missing = new ArrayList<String>();
    for (var reference : TEST_REFERENCE.matcher(Files.readString(PAGE)).results().toList()) {
      var method = reference.group(2) == null ? "class " : " void " + reference.group(2) + "(";
      var sources = tests.getOrDefault(reference.group(1), List.of());
      if (sources.stream().noneMatch(source -> source.contains(method))) {
        missing.add(reference.group());
      }
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void shouldStateTestCoverageForEveryThreat() throws IOException {
    var threats = threats(Files.readAllLines(PAGE));

    assertThat(threats).hasSizeGreaterThan(20);
    assertThat(threats)
        .allMatch(
            row -> {
              var cells = row.split("\\|", -1);
              var testedBy = cells[cells.length - 2];
              return TEST_REFERENCE.matcher(testedBy).find() || testedBy.strip().startsWith("none");
            });
  }

  private static List<String> threats(List<String> lines) {
    int first = lines.indexOf(THREATS_HEADER) + 2;
    return lines.subList(first, lines.size()).stream()
        .takeWhile(line -> line.startsWith("|"))
        .toList();
  }

  /** Returns the test sources of all modules by simple class name. */
  private static Map<String, List<String>> tests() throws IOException {
    var sources = new TreeMap<String, List<String>>();
    try (var modules = Files.walk(ROOT, 2)) {
      modules
          .map(module -> module.resolve(Path.of("src", "test", "java")))
          .filter(Files::isDirectory)
          .forEach(dir -> collect(dir, sources));
    }
    return sources;
  }

  private static void collect(Path dir, Map<String, List<String>> sources) {
    try (var files = Files.walk(dir)) {
      for (var file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
        sources
            .computeIfAbsent(
                file.getFileName().toString().replace(".java", ""), _ -> new ArrayList<>())
            .add(Files.readString(file));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
