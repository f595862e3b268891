package dev.sluice.app.cli.switchover;

import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.switchover.command.check.MoveOptions;
import dev.sluice.switchover.command.client.TopicPatterns;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code sluice switchover plan} and {@code sluice switchover run}. */
final class ComparisonOptions {

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description =
          "Only count the records before this time, such as 24h or 2026-01-31T12:00:00Z, instead of comparing them. Logs with gaps, and what a group has yet to read, are compared anyway. Default: compare everything.")
  private @Nullable Instant since;

  MoveOptions with(SwitchoverFile file) {
    return new MoveOptions(
        Optional.ofNullable(since),
        new TopicPatterns(file.acceptGaps()),
        file.stoppedTransactionalIds(),
        file.aclOnlyUsers(),
        file.acceptDifferences());
  }

  /** Accepts a time, or how long ago it was. */
  static final class TimeConverter implements ITypeConverter<Instant> {

    @Override
    public Instant convert(String text) {
      try {
        return ConfigValueParser.parseDuration(text)
            .map(Instant.now()::minus)
            .orElseGet(() -> Instant.parse(text));
      } catch (DateTimeParseException _) {
        throw new TypeConversionException(
            "use a duration such as 24h, or a time such as 2026-01-31T12:00:00Z.");
      }
    }
  }
}
