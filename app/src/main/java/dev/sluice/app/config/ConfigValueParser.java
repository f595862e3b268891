// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import dev.sluice.proxy.protocol.Endpoint;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations, sizes and addresses. The parse methods return empty for invalid input. */
public final class ConfigValueParser {

  private static final Pattern DURATION =
      Pattern.compile(
          "(?:(\\d{1,4})d)?(?:(\\d{1,6})h)?(?:(\\d{1,6})m)?(?:(\\d{1,6})s)?(?:(\\d{1,9})ms)?");
  private static final Pattern SIZE = Pattern.compile("(\\d{1,10}) ?(B|KiB|MiB|GiB)?");
  private static final Pattern HOST_PORT =
      Pattern.compile("(?:\\[([0-9A-Fa-f:.%]+)]|([^\\s:\\[\\],/]+)):(\\d{1,5})");

  private ConfigValueParser() {}

  /** Parses a duration such as {@code 1h}, {@code 1m30s} or {@code 500ms}. */
  public static Optional<Duration> parseDuration(String text) {
    var matcher = DURATION.matcher(text);
    if (text.isEmpty() || !matcher.matches()) {
      return Optional.empty();
    }
    return Optional.of(
        Duration.ofDays(groupValue(matcher, 1))
            .plusHours(groupValue(matcher, 2))
            .plusMinutes(groupValue(matcher, 3))
            .plusSeconds(groupValue(matcher, 4))
            .plusMillis(groupValue(matcher, 5)));
  }

  /** Parses a size such as {@code 100MiB} or {@code 1048576} into bytes, saturating on overflow. */
  public static Optional<Long> parseSize(String text) {
    var matcher = SIZE.matcher(text);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    var shift =
        switch (matcher.group(2)) {
          case "KiB" -> 10;
          case "MiB" -> 20;
          case "GiB" -> 30;
          case null, default -> 0;
        };
    var amount = groupValue(matcher, 1);
    return Optional.of(amount > (Long.MAX_VALUE >> shift) ? Long.MAX_VALUE : amount << shift);
  }

  /** Parses an address such as {@code kafka-0:9092} or {@code [::1]:9092}. */
  public static Optional<Endpoint> parseEndpoint(String text) {
    var matcher = HOST_PORT.matcher(text);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    var port = (int) groupValue(matcher, 3);
    var host = matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
    return port < 1 || port > 65_535 ? Optional.empty() : Optional.of(new Endpoint(host, port));
  }

  /** Parses an IP address literal, or returns empty for a host name. */
  public static Optional<InetAddress> parseIpAddress(String text) {
    try {
      return Optional.of(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Returns whether a host is the address of all interfaces, such as {@code 0.0.0.0}. */
  public static boolean isWildcard(String host) {
    var address = parseIpAddress(host);
    return address.isPresent() && address.get().isAnyLocalAddress();
  }

  private static long groupValue(Matcher matcher, int group) {
    return matcher.group(group) == null ? 0 : Long.parseLong(matcher.group(group));
  }
}
