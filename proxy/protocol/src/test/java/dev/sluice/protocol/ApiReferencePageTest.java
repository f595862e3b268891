package dev.sluice.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Checks that docs/reference/apis.md is current. Run with {@code -Dgenerate=true} to update it. */
class ApiReferencePageTest {

  private static final Path PAGE =
      Path.of(System.getProperty("basedir", "."), "../..", "docs/reference/apis.md");

  @Test
  void shouldMatchApiRegistry() throws IOException {
    if (Boolean.getBoolean("generate")) {
      Files.createDirectories(PAGE.getParent());
      Files.writeString(PAGE, renderPage());
    }
    assertThat(PAGE)
        .as("drifted; run the tests of this module with -Dgenerate=true")
        .content()
        .isEqualTo(renderPage());
  }

  private static String renderPage() {
    var page = new StringBuilder();
    page.append("# APIs\n\n");
    page.append("Generated from the table that the proxy goes by. Do not edit.\n\n");
    page.append(
        "*opaque* passes as it came; *scanned* passes as it came but for a few fields that are looked up in place;\n");
    page.append(
        "*decoded* is read whole and written anew. Where nothing is said of a version it is opaque.\n\n");
    page.append(
        "| key | API | versions | request | response |\n| ---: | --- | --- | --- | --- |\n");
    supportedApis().forEach(key -> page.append(renderRow(key)));
    page.append("\n## Addresses that are left\n\n");
    page.append("These responses carry a host and a port, and are opaque all the same.\n\n");
    ApiRegistryTest.REWRITE_EXEMPTIONS.entrySet().stream()
        .sorted((a, b) -> a.getKey().compareTo(b.getKey()))
        .forEach(
            exemption ->
                page.append("* ")
                    .append(exemption.getKey().name)
                    .append(": ")
                    .append(exemption.getValue())
                    .append(".\n"));
    page.append("\n## Not offered\n\n");
    page.append("Brokers offer these on the same listener, but only brokers use them: ");
    page.append(
        Stream.of(ApiKeys.values())
            .filter(
                key ->
                    key.hasValidVersion()
                        && key.inScope(ListenerType.BROKER)
                        && !ApiRegistry.isApiSupported(key.id))
            .map(key -> key.name)
            .collect(Collectors.joining(", ")));
    return page.append(".\n").toString();
  }

  private static Stream<ApiKeys> supportedApis() {
    return Stream.of(ApiKeys.values()).filter(key -> ApiRegistry.isApiSupported(key.id));
  }

  private static String renderRow(ApiKeys key) {
    return "| %s | %s | %s | %s | %s |%n"
        .formatted(
            key.id,
            ApiRegistry.name(key.id),
            formatRange(ApiRegistry.minVersion(key.id), ApiRegistry.maxVersion(key.id)),
            formatDecodeModes(key, ApiRegistry::requestDecodeMode),
            formatDecodeModes(key, ApiRegistry::responseDecodeMode))
        .replace(System.lineSeparator(), "\n");
  }

  private interface DecodeModeLookup {
    DecodeMode of(short key, short version);
  }

  private static String formatDecodeModes(ApiKeys key, DecodeModeLookup lookup) {
    var minVersion = ApiRegistry.minVersion(key.id);
    var maxVersion = ApiRegistry.maxVersion(key.id);
    var labels = new ArrayList<String>();
    for (var from = minVersion; from <= maxVersion; ) {
      var mode = lookup.of(key.id, from);
      var to = from;
      while (to < maxVersion && lookup.of(key.id, (short) (to + 1)) == mode) {
        to++;
      }
      if (mode != DecodeMode.OPAQUE) {
        var name = mode.name().toLowerCase(Locale.ROOT);
        labels.add(
            from == minVersion && to == maxVersion ? name : name + " " + formatRange(from, to));
      }
      from = (short) (to + 1);
    }
    return labels.isEmpty() ? "opaque" : String.join(", ", labels);
  }

  private static String formatRange(short from, short to) {
    return from == to ? Short.toString(from) : from + "-" + to;
  }
}
