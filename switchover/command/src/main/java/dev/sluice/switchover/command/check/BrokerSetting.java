package dev.sluice.switchover.command.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A broker setting that clients can notice. {@code broker-settings.tsv} lists them.
 *
 * @param harm which value on the target is worse for clients than the source's
 * @param effect what clients notice with a harmful value, as a sentence without its period
 */
record BrokerSetting(String name, Harm harm, String effect) {

  static final List<BrokerSetting> ALL = load();

  /** How the target's value relates to the source's. */
  enum Harm {
    /** A smaller number, where a negative number means no limit. */
    LOWER,
    HIGHER,
    DIFFERS,
    /** A list without one of the source's elements. */
    LACKS
  }

  private static List<BrokerSetting> load() {
    try (var in = BrokerSetting.class.getResourceAsStream("broker-settings.tsv")) {
      return new String(requireNonNull(in).readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.split("\t", -1))
          .map(it -> new BrokerSetting(it[0], Harm.valueOf(it[1].toUpperCase(Locale.ROOT)), it[2]))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a broker's value, or empty if the broker's version or service does not have it. */
  Optional<String> valueOn(Map<String, String> broker) {
    return valueOn(broker, name);
  }

  static Optional<String> valueOn(Map<String, String> broker, String name) {
    var value = Optional.ofNullable(broker.get(name));
    if (!name.equals("log.retention.ms") || value.filter(it -> !it.isEmpty()).isPresent()) {
      return value;
    }
    return toMillis(broker.get("log.retention.minutes"), TimeUnit.MINUTES)
        .or(() -> toMillis(broker.get("log.retention.hours"), TimeUnit.HOURS));
  }

  private static Optional<String> toMillis(@Nullable String value, TimeUnit unit) {
    return value == null || value.isEmpty()
        ? Optional.empty()
        : Optional.of(Long.toString(Math.max(-1, unit.toMillis(Long.parseLong(value)))));
  }

  /** Returns whether clients that work with the source's value can notice the target's. */
  boolean harms(String source, String target) {
    return switch (harm) {
      case LOWER -> toLimit(target) < toLimit(source);
      case HIGHER -> toLimit(target) > toLimit(source);
      case DIFFERS -> !target.equalsIgnoreCase(source);
      case LACKS -> !toElements(target).containsAll(toElements(source));
    };
  }

  private static long toLimit(String value) {
    long limit = value.isEmpty() ? -1 : Long.parseLong(value.strip());
    return limit < 0 ? Long.MAX_VALUE : limit;
  }

  /** Kafka 3.9 names an assignor by its class, and Kafka 4.0 by its short name. */
  private static List<String> toElements(String list) {
    return Stream.of(list.split(",", -1))
        .map(it -> it.strip().replaceFirst(".*\\.(\\w+)Assignor$", "$1").toLowerCase(Locale.ROOT))
        .toList();
  }
}
