// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.config.YamlDocument;
import dev.sluice.proxy.filter.api.FilterFactory;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redacts documents that have the same value in every position of the schema. */
class ConfigRedactorTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final ConfigSchema SCHEMA = ConfigSchema.loadProxy();
  private static final FilterFactory BUILT_IN =
      FilterFactoryRegistry.load(_ -> {}).find("TopicPrefix").orElseThrow();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "${env:SECRET}",
        "/etc/${env:SECRET}.pem",
        "-----BEGIN PRIVATE KEY-----\ncanary\n-----END PRIVATE KEY-----",
        "PlainLoginModule required username=\"admin\" password=\"canary\";",
        "https://admin:canary@example.com",
        "https://example.com/hooks/canary",
        "admin:canary@kafka.example.com:9092"
      })
  void shouldHideSecretInEveryPosition(String secret) throws IOException {
    var redacted = redact(secret, BUILT_IN);

    assertThat(redacted.findValues("bootstrapServers")).hasSize(3);
    assertThat(redacted.toString()).doesNotContain("canary");
  }

  @Test
  void shouldShowOnlyReviewedKeysIfValuesLookHarmless() throws IOException {
    var redacted = redact("plain.txt", BUILT_IN);

    assertThat(redacted.findValuesAsText("password")).containsOnly("[hidden]");
    assertThat(redacted.findValuesAsText("futureKey")).containsOnly("[hidden]");
    // Add a new key here only if it cannot hold a secret. Otherwise, mark it writeOnly in the
    // schema.
    assertThat(visibleKeys(redacted))
        .containsOnly(
            """
            name drainTimeout reconnectWait filters cluster bootstrapServers clusterId propertiesFile
            advertised connectTo
            maxFrameSize maxMemory maxConnections maxConnectionsPerAddress maxInFlightRequests
            bootstrapAddress bindAddress nodeStartPort nodePortCount start end
            advertisedBootstrapAddress advertisedNodeStartPort advertisedBrokerAddressPattern
            mode trustedSenders certificateFile privateKeyFile storeFile storeType crlFile
            insecure clientAuth allowed denied type timeout prefix
            users tokenSubjects certificates anonymous usersFile jwksCaFile jwksUrl issuer audience
            """
                .split("\\s+"));
  }

  private static Stream<String> visibleKeys(JsonNode node) {
    var own =
        node.propertyStream()
            .filter(
                entry ->
                    List.of("\"plain.txt\"", "[\"plain.txt\"]")
                        .contains(entry.getValue().toString()))
            .map(Map.Entry::getKey);
    return Stream.concat(own, node.valueStream().flatMap(ConfigRedactorTest::visibleKeys));
  }

  @Test
  void shouldHideAllSettingsOfThirdPartyFilter() throws IOException {
    var thirdParty =
        (FilterFactory)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {FilterFactory.class},
                (_, _, _) -> "TopicPrefix");
    var prefix = "/filterDefinitions/0/config/prefix";

    assertThat(redact("canary", BUILT_IN).at(prefix).asText()).isEqualTo("canary");
    assertThat(redact("canary", thirdParty).at(prefix).asText()).isEqualTo("[hidden]");
  }

  private static JsonNode redact(String value, FilterFactory factory) throws IOException {
    var schema = MAPPER.readTree(SCHEMA.json());
    JsonNode json = MAPPER.valueToTree(fill(schema, schema, value));
    json.withObject("/filterDefinitions/0").putObject("config").put("prefix", value);
    var document = YamlDocument.parse(json.toString(), _ -> Optional.of("canary"));
    var root = SCHEMA.validate(document, Path.of(""), _ -> false);
    var filter = root.child("filterDefinitions").items().getFirst();
    return MAPPER.valueToTree(
        Map.of(
            "virtualClusters", ConfigRedactor.redact(root.child("virtualClusters")),
            "clusterDefinitions", ConfigRedactor.redact(root.child("clusterDefinitions")),
            "proxyProtocol", ConfigRedactor.redact(root.child("proxyProtocol")),
            "filterDefinitions", List.of(ConfigRedactor.redactFilter(filter, factory))));
  }

  /** Returns an instance with every key of a subschema, and an unknown key in each mapping. */
  private static Object fill(JsonNode schema, JsonNode subschema, String value) {
    if (subschema.has("$ref")) {
      return fill(schema, schema.at(subschema.get("$ref").asText().substring(1)), value);
    }
    if (subschema.has("items")) {
      return List.of(fill(schema, subschema.get("items"), value));
    }
    if (!subschema.path("type").toString().contains("object")) {
      return value;
    }
    var mapping = new LinkedHashMap<String, Object>(Map.of("futureKey", value));
    subschema
        .path("properties")
        .forEachEntry((key, property) -> mapping.put(key, fill(schema, property, value)));
    return mapping;
  }
}
