package dev.sluice.protocol.reject;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.reject.RejectionPolicy.ForwardOrClose;
import dev.sluice.protocol.reject.RejectionPolicy.ForwardOrError;
import dev.sluice.protocol.reject.RejectionPolicy.RespondEmpty;
import dev.sluice.protocol.reject.RejectionPolicy.RespondWithError;
import dev.sluice.protocol.rewrite.ThrottleSupport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Checks that docs/reference/rejections.md is current. Run with {@code -Dgenerate=true} to update
 * it.
 */
class RejectionReferencePageTest {

  private static final Path PAGE =
      Path.of(System.getProperty("basedir", "."), "../..", "docs/reference/rejections.md");

  @Test
  void shouldMatchRejectionPolicies() throws IOException {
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
    var page = new StringBuilder("# Refusals\n\n");
    page.append("Generated from the table that the proxy goes by. Do not edit.\n\n");
    page.append("What becomes of a request that was read from a connection that must end. ");
    page.append("*forward* means while there is a broker that can be asked.\n");
    page.append("*pause* says from which version of the response on clients stop sending for as ");
    page.append("long as it tells them to (KIP-219).\n\n");
    page.append("| API | versions | which | what is done | because | pause |\n");
    page.append("| --- | --- | --- | --- | --- | --- |\n");
    var policies = new RejectionPolicies();
    for (var key : ApiKeys.values()) {
      if (ApiRegistry.isApiSupported(key.id)) {
        var minVersion = ApiRegistry.minVersion(key.id);
        for (var rule : policies.rules(key)) {
          var maxVersion = (short) Math.min(rule.maxVersion(), ApiRegistry.maxVersion(key.id));
          page.append(renderRow(key, minVersion, maxVersion, rule));
          minVersion = rule.trait() == null ? (short) (maxVersion + 1) : minVersion;
        }
      }
    }
    return page.toString();
  }

  private static String renderRow(
      ApiKeys key, short minVersion, short maxVersion, RejectionPolicies.Rule rule) {
    return Stream.of(
            key.name,
            minVersion == maxVersion ? Short.toString(minVersion) : minVersion + "-" + maxVersion,
            formatTrait(key, rule.trait()),
            formatAction(rule.policy()),
            rule.policy().reason(),
            formatThrottleSupport(key))
        .reduce("|", (line, cell) -> line + " " + cell + " |")
        .concat("\n");
  }

  private static String formatTrait(ApiKeys key, @Nullable RequestTrait trait) {
    return switch (trait) {
      case null -> defaultTraitLabel(key);
      case NONE -> "others";
      case ACKS_ZERO -> "acks=0";
      case TRANSACTIONAL -> "with a transactional id";
      case ACKNOWLEDGING -> "with acknowledgements";
    };
  }

  private static String defaultTraitLabel(ApiKeys key) {
    return switch (key) {
      case PRODUCE, INIT_PRODUCER_ID, SHARE_FETCH -> "others";
      default -> "all";
    };
  }

  private static String formatAction(RejectionPolicy policy) {
    return switch (policy) {
      case RespondWithError(var code, _) -> "answer " + formatError(code);
      case RespondEmpty _ -> "answer without an error, empty";
      case ForwardOrError(var code, _) -> "forward; else answer " + formatError(code);
      case ForwardOrClose _ -> "forward; else close";
    };
  }

  private static String formatError(short code) {
    return code + " " + Errors.forCode(code).name();
  }

  private static String formatThrottleSupport(ApiKeys key) {
    var hasThrottleTime = false;
    for (var version = ApiRegistry.minVersion(key.id);
        version <= ApiRegistry.maxVersion(key.id);
        version++) {
      if (ThrottleSupport.shouldClientThrottle(key.id, version)) {
        return version + "+";
      }
      hasThrottleTime |= ThrottleSupport.hasThrottleTime(key.id, version);
    }
    return hasThrottleTime ? "Java 4.4 and later only" : "no";
  }
}
