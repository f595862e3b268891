// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.runtime.client.MetadataVersion;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Options that select the cluster and adjust the policy of a single roll. */
final class RollPolicyOptions {

  @Mixin
  private final RollConfigAndApprovalOptions configOptions = new RollConfigAndApprovalOptions();

  @Mixin private final RollVerifyOptions verifyOptions = new RollVerifyOptions();
  @Mixin private final ForbidOutagesOption forbidOutages = new ForbidOutagesOption();

  @Option(
      names = "--expect-version",
      paramLabel = "MAJOR.MINOR",
      converter = VersionConverter.class,
      description =
          "Halt as soon as a restarted node runs a Kafka release other than this one, such as 4.4.")
  private @Nullable String expectedVersion;

  RollConfig loadConfig(Terminal terminal, Consumer<ObjectNode> overrides) {
    var config =
        forbidOutages.applyTo(
            configOptions.loadConfig(terminal, overrides.andThen(verifyOptions::override)));
    return config.withPolicy(
        config.policy().withExpectedVersion(Optional.ofNullable(expectedVersion)));
  }

  static final class VersionConverter implements ITypeConverter<String> {

    @Override
    public String convert(String value) {
      if (!MetadataVersion.releases().contains(value)) {
        throw new TypeConversionException(
            "Kafka reveals only its major and minor version, so use one of %s."
                .formatted(String.join(", ", MetadataVersion.releases())));
      }
      return value;
    }
  }
}
