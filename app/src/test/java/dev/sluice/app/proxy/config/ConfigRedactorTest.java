package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.YamlDocument;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.Settings;
import dev.sluice.proxy.config.FilterConfig;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redacts documents that have the same value in every position of the schema. */
class ConfigRedactorTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final FilterFactory BUILT_IN =
      FilterFactoryRegistry.load().find("TopicPrefix").orElseThrow();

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

    assertThat(redacted.fieldNames())
        .toIterable()
        .contains("virtualClusters", "clusterDefinitions", "filterDefinitions", "proxyProtocol");
    assertThat(redacted.toString()).doesNotContain("canary");
  }

  @Test
  void shouldHideOnlyPasswordsAndUnknownKeysIfValuesLookHarmless() throws IOException {
    var redacted = redact("plain.txt", BUILT_IN);

    assertThat(redacted.findValuesAsText("password")).containsOnly("[hidden]");
    assertThat(redacted.findValuesAsText("futureKey")).containsOnly("[hidden]");
    // A key that is added to the schema must be listed here or in VISIBLE_KEYS.
    assertThat(
            redacted.findParents("futureKey").stream()
                .flatMap(JsonNode::propertyStream)
                .filter(property -> property.getValue().asText().equals("[hidden]"))
                .map(Map.Entry::getKey))
        .containsOnly(
            "password",
            "passwordFile", // It does not exist, so its name may be the password.
            "futureKey",
            // Sluice ignores or rejects the following keys.
            "bootstrapServerSelection",
            "clusterNetworkAddressConfigProvider",
            "connectTimeout",
            "credentialSupplier",
            "logFrames",
            "logNetwork",
            "namedGroups",
            "router",
            "subjectBuilder",
            "topicNameCache");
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
    JsonNode schema;
    try (var in = ConfigSchema.class.getResourceAsStream("sluice.schema.json")) {
      schema = MAPPER.readTree(in);
    }
    JsonNode document = MAPPER.valueToTree(fill(schema, schema, value));
    document.withObject("/filterDefinitions/0/config").put("prefix", value);
    var root =
        ConfigTreeNode.root(YamlDocument.parse(document.toString(), _ -> Optional.of("canary")));
    var filter =
        new FilterConfig(
            root.children("filterDefinitions").getFirst().getString("name").orElseThrow(),
            factory,
            Settings.of(List.of(), Map.of()),
            FilterConfig.DEFAULT_TIMEOUT);
    return MAPPER.valueToTree(
        new ConfigRedactor(root, Path.of(""))
            .redact(root.children("virtualClusters").getFirst(), List.of(filter))
            .sections());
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
