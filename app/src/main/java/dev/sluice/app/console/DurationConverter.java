// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import dev.sluice.app.config.ConfigValueParser;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a duration in an option as in a configuration file. */
public final class DurationConverter implements ITypeConverter<Duration> {

  @Override
  public Duration convert(String text) {
    var problem = "'" + text + "' is not a duration such as 90s, 1m30s or 500ms";
    return ConfigValueParser.parseDuration(text)
        .orElseThrow(() -> new TypeConversionException(problem));
  }
}
