// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.roll;

import dev.sluice.bench.report.MachineInfo;
import dev.sluice.bench.roll.StubCluster.ApiProfile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.utils.Utils;

/**
 * Measures how the cost of {@code sluice roll run --ssh} grows with the number of nodes.
 *
 * <p>Each case restarts one broker of a {@link StubCluster}, and then watches the cluster. Every
 * node has its own connection to a real sshd, which runs the roller's script against a stub of
 * systemctl. The hosts' work shares this machine, so it adds to the duration of an observation.
 */
final class ManyNodesBenchmark {

  private static final int MOST_NODES = 100;
  private static final int ROUNDS = 3;
  private static final int PARTITIONS_PER_NODE = 100;
  private static final int MAX_OBSERVATION_AGE_SECONDS = 30;
  private static final int MAX_LOGINS_PER_HOST = 6;

  private static final String SYSTEMCTL =
      """
      #!/bin/sh
      cd
      case $1 in
        # A stub broker never stops serving, so the new process appears at once.
        stop) date '+state=running%nsince=%s' >"$2" ;;
        show) echo >>"$2.observations"; cat "$2" ;;
      esac
      """;

  /** Serves one connection on its standard streams, so the benchmark needs no port. */
  private static final String SSHD =
      """
      #!/bin/sh
      dir=$(dirname "$0")
      echo >>"$dir/$1.logins"
      exec /usr/sbin/sshd -i -f /dev/null -h "$dir/key" -o StrictModes=no -o "AuthorizedKeysFile=$dir/key.pub" \\
        -o KexAlgorithms=curve25519-sha256 -o "SetEnv=PATH=$dir:/usr/bin:/bin HOME=$dir"
      """;

  private record Cost(double cpuSeconds, long observations, double slowestSeconds, long logins) {
    String describe() {
      return "%.2f s of CPU time for each of %d observations, slowest observation %.1f s, %d logins to the restarted host"
          .formatted(cpuSeconds, observations, slowestSeconds, logins);
    }
  }

  private ManyNodesBenchmark() {}

  /**
   * Takes the path of {@code bin/sluice}, and optionally that of an earlier build to compare with.
   * Exits with status 1 if a target is missed.
   */
  static void main(String[] args) throws IOException, InterruptedException {
    var cli = new RollCli(Path.of(args[0]), "");
    var targets = new TargetReport();
    System.out.println("Load average before: " + MachineInfo.loadAverages());
    if (args.length > 1) {
      compare(cli, new RollCli(Path.of(args[1]), ""), targets);
    } else {
      for (int nodes : List.of(3, 30, MOST_NODES)) {
        Cost cost = measure(cli, nodes);
        targets.add(
            nodes + " brokers: " + cost.describe(),
            cost.slowestSeconds() < MAX_OBSERVATION_AGE_SECONDS
                && cost.logins() <= MAX_LOGINS_PER_HOST);
      }
    }
    System.exit(targets.exitStatus());
  }

  /** The builds take turns, because the speed of a shared machine drifts. */
  private static void compare(RollCli cli, RollCli baseline, TargetReport targets)
      throws IOException, InterruptedException {
    var ratios = new ArrayList<Double>();
    for (int round = 0; round < ROUNDS; round++) {
      Cost before = measure(baseline, MOST_NODES);
      Cost after = measure(cli, MOST_NODES);
      System.out.println("Baseline:   " + before.describe());
      System.out.println("This build: " + after.describe());
      ratios.add(after.slowestSeconds() / before.slowestSeconds());
    }
    Collections.sort(ratios);
    double median = ratios.get(ROUNDS / 2);
    targets.add(
        "%d brokers: the slowest observation takes %.2f times as long as the baseline's"
            .formatted(MOST_NODES, median),
        median <= 1);
  }

  private static Cost measure(RollCli cli, int nodes) throws IOException, InterruptedException {
    Path dir = Files.createTempDirectory("sluice-bench");
    try (var cluster =
        new StubCluster(
            ApiProfile.KAFKA_4_4, nodes, Collections.nCopies(nodes, PARTITIONS_PER_NODE))) {
      createHosts(cluster, dir);
      return roll(cli, cluster, dir);
    } finally {
      Utils.delete(dir.toFile());
    }
  }

  private static void createHosts(StubCluster cluster, Path dir)
      throws IOException, InterruptedException {
    if (System.getProperty("user.name").equals("root")) {
      Files.createDirectories(Path.of("/run/sshd")); // Required for privilege separation.
    }
    new ProcessBuilder("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", dir + "/key")
        .inheritIO()
        .start()
        .waitFor();
    Files.writeString(dir.resolve("known_hosts"), "* " + Files.readString(dir.resolve("key.pub")));
    install(dir.resolve("sshd"), SSHD);
    install(dir.resolve("systemctl"), SYSTEMCTL);
    install(
        dir.resolve("sudo"),
        "#!/bin/sh\nshift; if [ $1 = -l ]; then echo NOPASSWD: ALL; else \"$@\"; fi\n");
    var config =
        new StringBuilder(
            "stateDir: state\npolicy: { minReadyTime: 0s, blockedTimeout: 1m }\nnodes:\n");
    config.append(
        "  - { id: %d, variables: { host: controller } }\n".formatted(StubCluster.CONTROLLER_ID));
    Files.writeString(
        dir.resolve("kafka-" + StubCluster.CONTROLLER_ID), "state=running\nsince=1\n");
    for (int id : cluster.brokerIds()) {
      config.append("  - { id: %d, variables: { host: kafka-%d } }\n".formatted(id, id));
      Files.writeString(dir.resolve("kafka-" + id), "state=running\nsince=1\n");
    }
    Files.writeString(dir.resolve("roll.yaml"), config);
  }

  private static void install(Path file, String script) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(file, script), PosixFilePermissions.fromString("rwx------"));
  }

  private static Cost roll(RollCli cli, StubCluster cluster, Path dir)
      throws IOException, InterruptedException {
    int brokerId = cluster.brokerIds().getFirst();
    double cpuSecondsBefore = cpuSecondsOfChildren();
    var result =
        cli.run(
            "run",
            "--config=" + dir.resolve("roll.yaml"),
            "--bootstrap-server=" + cluster.bootstrapServer(),
            "--ssh",
            "--systemd-unit=kafka-{id}",
            "--ssh-option=ProxyCommand=" + dir + "/sshd %h",
            "--ssh-option=IdentityFile=" + dir + "/key",
            "--ssh-option=UserKnownHostsFile=" + dir + "/known_hosts",
            "--reason=benchmark",
            "--node=" + brokerId,
            "--soak=30s",
            "--no-lock");
    double cpuSeconds = cpuSecondsOfChildren() - cpuSecondsBefore;
    if (!result.executedBatches().equals(List.of(Set.of(brokerId)))) {
      throw new IOException("expected one restart, but got " + result.executedBatches());
    }
    long observations = Files.size(dir.resolve("kafka-" + brokerId + ".observations"));
    long logins = Files.size(dir.resolve("kafka-" + brokerId + ".logins"));
    double slowestSeconds = result.output().requiredAt("/report/maxObservationSeconds").asDouble();
    return new Cost(cpuSeconds / observations, observations, slowestSeconds, logins);
  }

  /** Includes the roller's ssh clients, but not the shared connections, which detach from it. */
  private static double cpuSecondsOfChildren() throws IOException {
    String stat = Files.readString(Path.of("/proc/self/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    // These are cutime and cstime in proc(5).
    return (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) / 100.0;
  }
}
