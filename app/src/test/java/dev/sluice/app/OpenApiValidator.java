// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import dev.sluice.app.proxy.api.ManagementServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Checks real responses of the management API against {@code openapi.json}. */
public final class OpenApiValidator {
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final JsonNode DOCUMENT = loadDocument();
  private static final Map<JsonNode, Schema> SCHEMAS = new ConcurrentHashMap<>();

  private OpenApiValidator() {}

  /**
   * Asserts that the status, the media type and every field of the response are documented for its
   * operation, and returns the response.
   */
  public static HttpResponse<String> validate(HttpResponse<String> response) throws IOException {
    var request = response.request();
    var description =
        "%s %s returned %d %s"
            .formatted(request.method(), request.uri(), response.statusCode(), response.body());
    var responses =
        pathItem(request.uri().getPath())
            .path(request.method().toLowerCase(Locale.ROOT))
            .path("responses");
    var documented = responses.path(Integer.toString(response.statusCode()));
    if (documented.isMissingNode() && response.statusCode() >= 400) {
      documented = DOCUMENT.at("/components/responses/Problem");
    } else if (documented.has("$ref")) {
      documented = DOCUMENT.at(documented.get("$ref").asText().substring(1));
    }
    var mediaType =
        response.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
    var schema = documented.path("content").path(mediaType).path("schema");
    assertThat(schema.isObject()).as("%s is documented: %s", mediaType, description).isTrue();
    if (mediaType.endsWith("json")) {
      assertMatches(schema, response.body(), description);
    }
    return response;
  }

  /** Asserts that a body matches one of the document's named schemas. */
  public static void validateBody(String schemaName, String body) throws IOException {
    assertMatches(DOCUMENT.at("/components/schemas/" + schemaName), body, body);
  }

  private static void assertMatches(JsonNode schema, String body, String description)
      throws IOException {
    var compiled = SCHEMAS.computeIfAbsent(schema, OpenApiValidator::compile);
    assertThat(compiled.validate(MAPPER.readTree(body))).as("%s", description).isEmpty();
  }

  /** A literal path takes precedence over a template. */
  private static JsonNode pathItem(String path) {
    var paths = DOCUMENT.get("paths");
    if (!paths.has(path)) {
      for (var item : paths.properties()) {
        if (path.matches(item.getKey().replaceAll("\\{\\w+}", "[^/]+"))) {
          return item.getValue();
        }
      }
    }
    return paths.path(path);
  }

  private static Schema compile(JsonNode responseSchema) {
    ObjectNode root = responseSchema.deepCopy();
    root.set("$defs", DOCUMENT.at("/components/schemas").deepCopy());
    closeSchema(root);
    closeNestedSchemas(root);
    var text = root.toString().replace("#/components/schemas/", "#/$defs/");
    return SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12).getSchema(text);
  }

  private static void closeNestedSchemas(JsonNode node) {
    node.forEach(OpenApiValidator::closeNestedSchemas);
    node.path("properties").forEach(OpenApiValidator::closeSchema);
    closeSchema(node.path("items"));
  }

  /** Rejects undocumented fields. The document allows them, so that clients tolerate new ones. */
  private static void closeSchema(JsonNode schema) {
    if (schema instanceof ObjectNode object) {
      object.put("unevaluatedProperties", false);
    }
  }

  private static JsonNode loadDocument() {
    try (var in = ManagementServer.class.getResourceAsStream("openapi.json")) {
      return MAPPER.readTree(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
