// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.roll;

import dev.sluice.bench.report.MachineInfo;
import dev.sluice.bench.roll.StubCluster.ApiProfile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/**
 * Runs the roller in a 64 MiB heap against a {@link StubCluster} with 200,000 partitions.
 *
 * <p>Each case plans a full roll and then restarts one broker, because a running roll retains
 * earlier observations while it makes the next one.
 */
final class LargeClusterBenchmark {
  /** Few brokers make large DescribeLogDirs responses. */
  private static final int BROKERS = 12;

  private static final int PARTITIONS = 200_000;
  private static final String JAVA_OPTIONS = "-Xmx64m -XX:+ExitOnOutOfMemoryError";

  private LargeClusterBenchmark() {}

  private enum TopicLayout {
    SMALL_TOPICS,
    LARGE_TOPICS,
    /** The large topics come last, so the first topics say nothing about their size. */
    MIXED_TOPICS;

    List<Integer> partitionCounts() {
      return switch (this) {
        case SMALL_TOPICS -> Collections.nCopies(50_000, 4);
        case LARGE_TOPICS -> Collections.nCopies(20, 10_000);
        case MIXED_TOPICS ->
            Stream.concat(
                    Collections.nCopies(10_000, 2).stream(),
                    Collections.nCopies(90, 2_000).stream())
                .toList();
      };
    }
  }

  /**
   * Takes the path of {@code bin/sluice} and an optional regular expression that selects cases.
   * Exits with status 1 if a case fails.
   */
  static void main(String[] args) throws IOException, InterruptedException {
    var cli = new RollCli(Path.of(args[0]), JAVA_OPTIONS);
    var selected = Pattern.compile(args.length > 1 ? args[1] : "").asPredicate();
    var targets = new TargetReport();
    System.out.println("Load average before: " + MachineInfo.loadAverages());
    for (ApiProfile profile : ApiProfile.values()) {
      for (TopicLayout layout : TopicLayout.values()) {
        String name = profile + " " + layout;
        if (!selected.test(name)) {
          System.out.println("SKIPPED " + name);
          continue;
        }
        try (var cluster = new StubCluster(profile, BROKERS, layout.partitionCounts())) {
          targets.add(
              "%s: plan %.1f s, slowest observation of the roll %.1f s"
                  .formatted(name, plan(cli, cluster), restartBroker(cli, cluster)),
              true);
        } catch (IOException e) {
          targets.add(name + ": " + e.getMessage(), false);
        }
      }
    }
    System.out.println("Load average after: " + MachineInfo.loadAverages());
    System.exit(targets.exitStatus());
  }

  /** Returns the duration of the command in seconds. */
  private static double plan(RollCli cli, StubCluster cluster)
      throws IOException, InterruptedException {
    var result =
        cli.run(
            "plan",
            "--bootstrap-server=" + cluster.bootstrapServer(),
            "--reason=benchmark",
            "--node="
                + cluster.brokerIds().stream()
                    .map(String::valueOf)
                    .collect(Collectors.joining(",")),
            "--max-parallel=" + cluster.brokerIds().size());
    var racks =
        cluster.brokerIds().stream()
            .collect(Collectors.groupingBy(StubCluster::rack, Collectors.toSet()));
    // The command also succeeds if it could not observe the partitions.
    if (!isRolledByRack(result.plannedBatches(), racks.values())
        || cluster.describedPartitions() < PARTITIONS) {
      throw new IOException(
          "expected one batch per rack from all partitions, but got %s from %d; first blocked node: %s"
              .formatted(
                  result.plannedBatches(),
                  cluster.describedPartitions(),
                  result.output().at("/blocked/0")));
    }
    return result.seconds();
  }

  /** Returns the duration of the slowest observation in seconds. */
  private static double restartBroker(RollCli cli, StubCluster cluster)
      throws IOException, InterruptedException {
    Path dir = Files.createTempDirectory("sluice-bench");
    try {
      Path file =
          Files.writeString(
              dir.resolve("roll.yaml"),
              """
          kafka: { bootstrapServers: '%1$s' }
          platform:
            command:
              status: [sh, -c, 'echo state=running; cat "$0" 2>/dev/null || echo since=1', '%2$s/{id}']
              restart: [sh, -c, 'date -u +since=%%FT%%T.%%NZ > "$0"', '%2$s/{id}']
          policy: { minReadyTime: 0s, blockedTimeout: 1m }
          stateDir: state
          """
                  .formatted(cluster.bootstrapServer(), dir));
      int brokerId = cluster.brokerIds().getFirst();
      var result =
          cli.run(
              "run",
              "-c",
              file.toString(),
              "--reason=benchmark",
              "--node=" + brokerId,
              "--no-lock");
      if (!result.executedBatches().equals(List.of(Set.of(brokerId)))) {
        throw new IOException("expected one restart, but got " + result.executedBatches());
      }
      return result.output().requiredAt("/report/maxObservationSeconds").asDouble();
    } finally {
      Utils.delete(dir.toFile());
    }
  }

  /** Returns whether one broker goes first, and then the other brokers of each rack together. */
  private static boolean isRolledByRack(
      List<Set<Integer>> batches, Collection<Set<Integer>> racks) {
    if (batches.size() != 1 + racks.size() || batches.getFirst().size() != 1) {
      return false;
    }
    return racks.stream()
        .map(
            rack ->
                rack.stream()
                    .filter(id -> !batches.getFirst().contains(id))
                    .collect(Collectors.toSet()))
        .allMatch(batches::contains);
  }
}
