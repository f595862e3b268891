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
        .as("The page is out of date; run this module's tests with -Dgenerate=true")
        .content()
        .isEqualTo(renderPage());
  }

  private static String renderPage() {
    var page = new StringBuilder("# Request rejection during a drain\n\n");
    page.append("Generated from `RejectionPolicies`. Do not edit.\n\n");
    page.append(
        "This table shows how the proxy handles a request on a connection that must close. ");
    page.append("*Forward* applies while the broker connection is still available.\n");
    page.append("*Throttling* lists the response versions for which clients honor ");
    page.append("`throttle_time_ms` (KIP-219).\n\n");
    page.append("| API | Versions | Requests | Action | Rationale | Throttling |\n");
    page.append("| --- | --- | --- | --- | --- | --- |\n");
    var policies = new RejectionPolicies();
    for (var key : ApiKeys.values()) {
      if (ApiRegistry.isApiSupported(key.id)) {
        var minVersion = ApiRegistry.minVersion(key.id);
        var oldestPolicy = RejectionResponses.policyFor(key.id, minVersion, RequestTrait.NONE);
        if (policies.rules(key).stream().noneMatch(rule -> rule.policy().equals(oldestPolicy))) {
          var rule =
              new RejectionPolicies.Rule((short) (key.oldestVersion() - 1), null, oldestPolicy);
          page.append(renderRow(key, minVersion, rule.maxVersion(), rule));
          minVersion = key.oldestVersion();
        }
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
      case TRANSACTIONAL -> "with a transactional ID";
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
      case RespondWithError(var code, _) -> "return " + formatError(code);
      case RespondEmpty _ -> "return an empty response";
      case ForwardOrError(var code, _) -> "forward, otherwise return " + formatError(code);
      case ForwardOrClose _ -> "forward, otherwise close";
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
