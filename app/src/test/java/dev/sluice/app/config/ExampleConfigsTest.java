// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Validates the example configurations in the distribution and the documentation. */
@Tag("integration")
class ExampleConfigsTest {

  private static final Pattern YAML_BLOCK =
      Pattern.compile("^```yaml\\R(.*?)^```", Pattern.MULTILINE | Pattern.DOTALL);

  @TempDir private Path directory;

  record Example(String location, String text) {
    @Override
    public String toString() {
      return location;
    }
  }

  static Stream<Example> proxyExamples() throws IOException {
    return Stream.concat(
        files(Path.of("src/main/distribution/conf")), docs(Path.of("../docs"), "virtualClusters:"));
  }

  @ParameterizedTest
  @MethodSource("proxyExamples")
  void shouldAcceptProxyExample(Example example) throws IOException {
    Files.writeString(directory.resolve("token"), "1");
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.of("1"));

    assertThat(loader.load(example.text(), directory).issues())
        .filteredOn(issue -> issue.severity() == Severity.ERROR)
        .extracting(issue -> issue.format(example.location()))
        .isEmpty();
  }

  static Stream<Example> rollExamples() throws IOException {
    return docs(Path.of("../docs"), "platform:");
  }

  @ParameterizedTest
  @MethodSource("rollExamples")
  void shouldAcceptRollExample(Example example) throws IOException {
    for (String name :
        List.of(
            "client.properties",
            "jmx.password",
            "kafka.password",
            "ca.crt",
            "client.crt",
            "client.key")) {
      Files.writeString(directory.resolve(name), "");
    }
    var loader = new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.of("1"));

    assertThat(loader.load(example.text(), directory).issues())
        .extracting(issue -> issue.format(example.location()))
        .isEmpty();
  }

  @Test
  void shouldFindExamples() throws IOException {
    assertThat(proxyExamples()).isNotEmpty();
    assertThat(rollExamples()).isNotEmpty();
  }

  private static Stream<Example> files(Path dir) throws IOException {
    try (var files = Files.list(dir)) {
      return files.map(file -> new Example(file.toString(), read(file))).toList().stream();
    }
  }

  /** Returns the YAML blocks that contain the key, which marks a complete configuration. */
  private static Stream<Example> docs(Path dir, String key) throws IOException {
    try (var files = Files.walk(dir)) {
      return files
          .filter(file -> file.toString().endsWith(".md"))
          .flatMap(ExampleConfigsTest::blocks)
          .filter(example -> example.text().contains(key))
          .toList()
          .stream();
    }
  }

  private static Stream<Example> blocks(Path file) {
    return YAML_BLOCK
        .matcher(read(file))
        .results()
        .map(match -> new Example(file.toString(), match.group(1)));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
