package dev.sluice.switchover.command.client;

import java.util.List;
import java.util.regex.Pattern;

/** Topic names in which {@code *} stands for any characters. Immutable. */
public final class TopicPatterns {

  private final List<Pattern> patterns;

  public TopicPatterns(List<String> names) {
    patterns =
        names.stream()
            .map(name -> Pattern.compile(Pattern.quote(name).replace("*", "\\E.*\\Q")))
            .toList();
  }

  public boolean matches(String topic) {
    return patterns.stream().anyMatch(pattern -> pattern.matcher(topic).matches());
  }
}
