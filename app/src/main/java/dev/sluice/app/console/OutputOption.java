// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.logging.LogEscaper;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine.Option;

/** The {@code --output} option. */
public final class OutputOption {

  /** The output formats. The constant names are the option's values. */
  public enum Format {
    table,
    json,
    yaml
  }

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      defaultValue = "table",
      description = "The output format: table, json or yaml (default: ${DEFAULT-VALUE}).")
  private Format format = Format.table;

  public Format format() {
    return format;
  }

  /**
   * Serializes the value as JSON or YAML. Also escapes the control characters that the serializers
   * leave as they are, such as a bidirectional override in a client ID.
   */
  public String serialize(JsonNode value) {
    return dump(value).lines().map(LogEscaper::escape).collect(Collectors.joining("\n"));
  }

  /** Prints the lines of the table, or the value as JSON or YAML. */
  public void print(Terminal terminal, JsonNode value, List<String> table) {
    if (format == Format.table) {
      table.forEach(terminal.out()::println);
    } else {
      terminal.out().println(serialize(value));
    }
  }

  private String dump(JsonNode value) {
    var mapper = new ObjectMapper();
    try {
      if (format == Format.json) {
        return mapper.writerWithDefaultPrettyPrinter().writeValueAsString(value);
      }
      var options = new DumperOptions();
      options.setDefaultFlowStyle(FlowStyle.BLOCK);
      return new Yaml(options).dump(mapper.convertValue(value, Object.class)).stripTrailing();
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
