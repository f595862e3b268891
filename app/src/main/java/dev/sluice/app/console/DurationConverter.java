// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses option values such as {@code 90s} and {@code 1m30s}. */
public final class DurationConverter implements ITypeConverter<Duration> {

  @Override
  public Duration convert(String text) {
    try {
      return Duration.parse("PT" + text);
    } catch (DateTimeParseException e) {
      throw new TypeConversionException(
          "'%s' is not a duration such as 90s or 1m30s".formatted(text));
    }
  }
}
