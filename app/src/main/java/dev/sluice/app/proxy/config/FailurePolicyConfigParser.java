package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.proxy.config.FailureWebhookConfig.Argument;
import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy.Retry;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy.Serve;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Parses {@code proxy.onVirtualClusterFailure}. */
final class FailurePolicyConfigParser {

  private static final int DEFAULT_MAX_RETRIES = 3;
  private static final Duration DEFAULT_BACKOFF = Duration.ofSeconds(5);
  private static final Duration DEFAULT_MAX_BACKOFF = Duration.ofMinutes(1);
  private static final Pattern PLACEHOLDER = Pattern.compile("(?<!%)(?:%%)*%s");
  private static final String DEFAULT_MESSAGE_FORMAT = "%s failed with %s";
  private static final List<Argument> DEFAULT_ARGS =
      List.of(Argument.VIRTUAL_CLUSTER, Argument.EXCEPTION_MESSAGE);

  private FailurePolicyConfigParser() {}

  static VirtualClusterFailurePolicy parsePolicy(ConfigTreeNode root) {
    var section = section(root);
    var serve =
        section
            .getString("serve")
            .filter("remaining"::equals)
            .map(_ -> Serve.REMAINING)
            .orElse(Serve.NONE);
    return new VirtualClusterFailurePolicy(
        serve,
        section.has("retry") ? Optional.of(parseRetry(section.child("retry"))) : Optional.empty());
  }

  private static Retry parseRetry(ConfigTreeNode section) {
    var maxRetries = section.getInt("maxRetries").orElse(DEFAULT_MAX_RETRIES);
    var backoff = section.getDuration("backoff").orElse(DEFAULT_BACKOFF);
    var maxBackoff = section.getDuration("maxBackoff").orElse(DEFAULT_MAX_BACKOFF);
    if (maxBackoff.compareTo(backoff) >= 0) {
      return new Retry(maxRetries, backoff, maxBackoff);
    }
    if (section.has("maxBackoff")) {
      section.error(
          "maxBackoff",
          "must not be less than backoff ("
              + DurationFormat.format(backoff)
              + "), but is "
              + section.displayValue("maxBackoff"));
    }
    return new Retry(maxRetries, backoff, backoff);
  }

  static Optional<FailureWebhookConfig> parseEscalation(ConfigTreeNode root) {
    var section = section(root).child("escalate");
    var url = section.getString("url").flatMap(text -> parseUrl(section, text));
    var format = section.getString("messageFormat").orElse(DEFAULT_MESSAGE_FORMAT);
    var args =
        section
            .getStringList("args")
            .map(FailurePolicyConfigParser::parseArguments)
            .orElse(DEFAULT_ARGS);
    checkFormat(section, format, args);
    return url.map(u -> new FailureWebhookConfig(u, format, args));
  }

  private static ConfigTreeNode section(ConfigTreeNode root) {
    return root.child("proxy").child("onVirtualClusterFailure");
  }

  private static Optional<URI> parseUrl(ConfigTreeNode section, String text) {
    try {
      var url = new URI(text);
      if (url.getHost() != null) {
        return Optional.of(url);
      }
    } catch (URISyntaxException _) {
      // Reported below. The exception's message is omitted because the URL in it may contain a
      // secret.
    }
    section.error(
        "url", "must be an http or https URL with a host, but is " + section.displayValue("url"));
    return Optional.empty();
  }

  private static List<Argument> parseArguments(List<String> names) {
    return names.stream()
        .flatMap(text -> Arrays.stream(Argument.values()).filter(a -> a.name().equals(text)))
        .toList();
  }

  private static void checkFormat(ConfigTreeNode section, String format, List<Argument> args) {
    var placeholders = PLACEHOLDER.matcher(format).results().count();
    if (placeholders != args.size()) {
      section.error(
          section.has("messageFormat") ? "messageFormat" : "args",
          "the number of %s placeholders ("
              + placeholders
              + ") must match the number of args ("
              + args.size()
              + ")");
    }
  }
}
