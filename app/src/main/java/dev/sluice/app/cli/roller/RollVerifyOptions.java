// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.console.DurationConverter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** Options that override how a roll verifies each changed node. */
final class RollVerifyOptions {

  @Spec(Target.MIXEE)
  private CommandSpec commandSpec = CommandSpec.create();

  @Option(
      names = "--canary",
      paramLabel = "FILE",
      description =
          "Produce, consume and commit through each broker with these client properties, and halt on lasting errors. Repeat it for other listeners.")
  private List<Path> canaries = List.of();

  @Option(
      names = "--canary-topic",
      paramLabel = "TOPIC",
      description =
          "The canary's topic, which is created if it is missing. Default: sluice-canary.")
  private @Nullable String canaryTopic;

  @Option(
      names = "--min-ready-time",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "Watch each changed node for this long before going on. Overrides policy.minReadyTime.")
  private @Nullable Duration minReadyTime;

  @Option(
      names = "--soak",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "Watch the first changed broker, and the first controller, for this long before changing another.")
  private @Nullable Duration soak;

  @Option(
      names = "--verify-command",
      paramLabel = "COMMAND",
      description =
          "A shell command that must succeed for each changed node. It runs repeatedly on this machine; {id} and {host} are replaced. Exit status 75 makes the roll wait.")
  private @Nullable String verifyCommand;

  @Option(
      names = "--ignore-listener",
      split = ",",
      paramLabel = "NAME",
      description =
          "Do not require these listeners to work as before, because the change removes or restricts them.")
  private List<String> ignoredListeners = List.of();

  @Option(
      names = "--ephemeral-storage",
      description =
          "Let nodes come back with empty storage and copy their replicas again. A node that holds the only copy of a partition is not restarted.")
  private boolean ephemeralStorage;

  void override(ObjectNode root) {
    ObjectNode verify = root.objectNode();
    for (Path file : canaries) {
      if (!Files.isReadable(file) || Files.isDirectory(file)) {
        throw new ParameterException(
            commandSpec.commandLine(), "Cannot read the --canary file " + file + ".");
      }
      verify.withArrayProperty("canaries").add(file.toAbsolutePath().toString());
    }
    ignoredListeners.forEach(name -> verify.withArrayProperty("ignoredListeners").add(name));

    if (ephemeralStorage) {
      verify.put("ephemeralStorage", true);
    }
    if (canaryTopic != null) {
      verify.put("canaryTopic", canaryTopic);
    }
    if (soak != null) {
      verify.put("soak", soak.toMillis() + "ms");
    }
    if (verifyCommand != null) {
      verify.putObject("hook").putArray("command").add("sh").add("-c").add(verifyCommand);
    }
    merge(root, "verify", verify);
    if (minReadyTime != null) {
      merge(root, "policy", root.objectNode().put("minReadyTime", minReadyTime.toMillis() + "ms"));
    }
  }

  private static void merge(ObjectNode root, String section, ObjectNode overrides) {
    // A section of the wrong type is left for the validation to report.
    if (root.putIfAbsent(section, overrides) instanceof ObjectNode configured) {
      configured.setAll(overrides);
    }
  }
}
