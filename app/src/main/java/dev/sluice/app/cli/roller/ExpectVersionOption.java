package dev.sluice.app.cli.roller;

import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.cluster.MetadataVersion;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The {@code --expect-version} option. */
final class ExpectVersionOption {
  @Option(
      names = "--expect-version",
      paramLabel = "MAJOR.MINOR",
      converter = Converter.class,
      description =
          "Halt as soon as a restarted node runs a Kafka release other than this one, such as 4.4.")
  private @Nullable String version;

  RollConfig applyTo(RollConfig config) {
    return config.withPolicy(config.policy().withExpectedVersion(Optional.ofNullable(version)));
  }

  static final class Converter implements ITypeConverter<String> {
    @Override
    public String convert(String value) {
      if (!MetadataVersion.releases().contains(value)) {
        throw new TypeConversionException(
            "Kafka reveals only its major and minor version, so use one of "
                + String.join(", ", MetadataVersion.releases())
                + ".");
      }
      return value;
    }
  }
}
