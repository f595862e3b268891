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
        .as("The page is out of date; run this module's tests with -Dgenerate=true")
        .content()
        .isEqualTo(renderPage());
  }

  private static String renderPage() {
    var page = new StringBuilder();
    page.append("# Supported Kafka APIs\n\n");
    page.append("Generated from `ApiRegistry`. Do not edit.\n\n");
    page.append(
        "The proxy forwards *opaque* messages unchanged, inspects a few fields of *scanned* messages while streaming them,\n");
    page.append(
        "and fully parses and re-encodes *decoded* messages. Versions are opaque unless noted otherwise.\n");
    page.append("Of a Metadata response above 256 KiB, only the broker list is decoded.\n\n");
    page.append(
        """
        Kafka 4.0 removed the versions in the *Removed* column (KIP-896). The proxy forwards them to older brokers, but filters
        cannot decode them; see [Old clients](../proxy/filters.md#old-clients).

        | Key | API | Versions | Removed | Request | Response |
        | ---: | --- | --- | --- | --- | --- |
        """);
    supportedApis().forEach(key -> page.append(renderRow(key)));
    page.append("\n## Addresses that are not rewritten\n\n");
    page.append("These responses contain a host and port but are forwarded unchanged.\n\n");
    ApiRegistryTest.REWRITE_EXEMPTIONS.entrySet().stream()
        .sorted((a, b) -> a.getKey().compareTo(b.getKey()))
        .forEach(
            exemption ->
                page.append("* ")
                    .append(exemption.getKey().name)
                    .append(": ")
                    .append(exemption.getValue())
                    .append(".\n"));
    page.append(
        """

        DescribeConfigs also returns the brokers' `listeners` and `advertised.listeners` unchanged, in every version, to principals with the
        DescribeConfigs permission.
        """);
    page.append("\n## Unsupported APIs\n\n");
    page.append("The proxy does not advertise these inter-broker APIs: ");
    page.append(
        Stream.of(ApiKeys.values())
            .filter(
                key ->
                    key.hasValidVersion()
                        && key.inScope(ListenerType.BROKER)
                        && !ApiRegistry.isApiSupported(key.id))
            .map(key -> key.name)
            .collect(Collectors.joining(", ")));
    page.append(
        ".\nNeither does it advertise the APIs that only controllers and ZooKeeper-based brokers use among themselves,\n");
    return page.append("or version 0 of the share group APIs, which was an early access release.\n")
        .toString();
  }

  private static Stream<ApiKeys> supportedApis() {
    return Stream.of(ApiKeys.values()).filter(key -> ApiRegistry.isApiSupported(key.id));
  }

  private static String renderRow(ApiKeys key) {
    return "| %s | %s | %s | %s | %s | %s |%n"
        .formatted(
            key.id,
            ApiRegistry.name(key.id),
            formatRange(ApiRegistry.minVersion(key.id), ApiRegistry.maxVersion(key.id)),
            ApiRegistry.minVersion(key.id) < key.oldestVersion()
                ? formatRange((short) 0, (short) (key.oldestVersion() - 1))
                : "",
            formatDecodeModes(
                key, (_, _) -> key == ApiKeys.PRODUCE ? DecodeMode.SCANNED : DecodeMode.OPAQUE),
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
