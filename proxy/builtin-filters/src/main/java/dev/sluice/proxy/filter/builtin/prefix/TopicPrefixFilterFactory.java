// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Creates {@code TopicPrefix} filters, which restrict a tenant to the topics, groups and
 * transactional IDs under a prefix and hide the prefix from clients.
 */
public final class TopicPrefixFilterFactory implements FilterFactory {

  /** The prefix of the tenant's names on the brokers. */
  public static final Setting<String> PREFIX =
      Setting.string(
              "prefix",
              "The prefix added to the tenant's topic names, group IDs and transactional IDs on the brokers. End it with a separator, because it must not be a prefix of another tenant's prefix.")
          .withValidator(
              Pattern.compile("(?!_$|__)[a-zA-Z0-9._-]{1,200}").asMatchPredicate(),
              "1 to 200 characters that are legal in a topic name: letters, digits, '.', '_' and '-'; '_' and prefixes that start with '__' are reserved for Kafka's internal topics");

  /** Called by the service loader. */
  public TopicPrefixFilterFactory() {}

  @Override
  public String type() {
    return "TopicPrefix";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of(PREFIX);
  }

  @Override
  public boolean rewritesNames() {
    return true;
  }

  @Override
  public String namePrefix(Settings settings) {
    return settings.get(PREFIX);
  }

  /** Rejects overlapping prefixes, which would expose one tenant's resources to the other. */
  @Override
  public Optional<String> findConflict(Settings firstSettings, Settings secondSettings) {
    var first = firstSettings.get(PREFIX);
    var second = secondSettings.get(PREFIX);
    if (first.equals(second)) {
      return Optional.of("both have the prefix '%s'; use one definition for both".formatted(first));
    }
    boolean firstIsLonger = first.startsWith(second);
    if (!firstIsLonger && !second.startsWith(first) && collide(first, second)) {
      return Optional.of(
          "the prefixes '%s' and '%s' overlap, because Kafka does not allow topic names that differ only in '.' and '_'"
              .formatted(first, second));
    }
    return firstIsLonger || second.startsWith(first)
        ? Optional.of(
            "the prefix '%s' starts with '%s', which would expose one tenant's resources to the other; end each prefix with a separator"
                .formatted(firstIsLonger ? first : second, firstIsLonger ? second : first))
        : Optional.empty();
  }

  private static boolean collide(String first, String second) {
    int length = Math.min(first.length(), second.length());
    return first.replace('.', '_').regionMatches(0, second.replace('.', '_'), 0, length);
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    return new TopicPrefixFilter(new TenantPrefix(settings.get(PREFIX)));
  }
}
