// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.fixture.RollTestHarness.result;
import static dev.sluice.integration.roller.WatchedCluster.NODE_IDS;
import static dev.sluice.integration.roller.WatchedCluster.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what follows a halt: a repeated command, a waiver, and the remedies that the halt names.
 * Also tests a run that finds a dead broker. The cluster has a dynamic quorum (KIP-853) and an
 * authorizer.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(5)
class RollRetryIT {

  private static final String AUTHORIZER = "authorizer.class.name";
  private static final String MAX_BYTES = "message.max.bytes";

  @TempDir private Path dir;
  private WatchedCluster cluster;

  @BeforeAll
  void startCluster(@TempDir Path clusterDir) throws Exception {
    cluster =
        new WatchedCluster(
            LocalClusterConfig.combined(3)
                .withProperty(AUTHORIZER, "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .withProperty("super.users", "User:ANONYMOUS"),
            clusterDir);
  }

  @BeforeEach
  void restoreCluster() throws Exception {
    cluster.restore();
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  /** The fault shows at the third run of the verify command, which only a soak waits for. */
  @Test
  void shouldSoakChangeThatEarlierRunsHaveRolledBackOnOtherNodes() throws Exception {
    int last = cluster.activeController();
    var followers = NODE_IDS.stream().filter(id -> id != last).toList();
    for (int id : NODE_IDS) {
      Files.createFile(dir.resolve("bad" + id));
    }
    var roller = rollerWithLateFault(dir);
    assertRollsBackLast(roller, followers.subList(0, 1));
    String markId = assertRollsBackLast(roller, followers);

    var freshRunner = rollerWithLateFault(dir.resolve("fresh"));
    var nodeIds = List.of(followers.getFirst(), last);
    try (var roll = startSoakingRoll(freshRunner, nodeIds)) {
      cluster.assertExit(roll, 1, 2);
      assertThat(roll.output()).contains("rollback of nodes", "--waive " + markId);
    }
    markId = assertRollsBackLast(freshRunner, nodeIds, "--waive=" + markId);

    assertThat(check(roller, followers.getFirst(), 3)).contains("--waive " + markId);
    try (var giveUp = freshRunner.start("run", "--waive=" + markId)) {
      cluster.assertExit(giveUp, 0, 3);
    }
    check(roller, followers.getFirst(), 0, "--wait=5m");
  }

  private WatchedCluster.Roller rollerWithLateFault(Path stateDir) throws IOException {
    return cluster
        .roller(stateDir)
        .withPolicy("observationTimeout", "5s")
        .withRestartScript(
            "node restart; cd '%s'; rm -f loaded$id; test ! -e bad$id || touch loaded$id"
                .formatted(dir));
  }

  /** Returns the ID of the mark that the rollback names, or an empty string. */
  private String assertRollsBackLast(
      WatchedCluster.Roller roller, List<Integer> nodeIds, String... options) throws Exception {
    try (var roll = startSoakingRoll(roller, nodeIds, options)) {
      cluster.assertExit(roll, 3, 3);
      assertThat(message(roll)).contains("Rolled back node " + nodeIds.getLast());
      var id = Pattern.compile("--waive (mark-[\\w-]+)").matcher(roll.stdout());
      return id.find() ? id.group(1) : "";
    }
  }

  private SluiceProcess startSoakingRoll(
      WatchedCluster.Roller roller, List<Integer> nodeIds, String... options) throws IOException {
    var arguments = new ArrayList<>(List.of(options));
    arguments.addAll(
        List.of(
            "--reason=a test",
            "--node=" + nodeIds.stream().map(String::valueOf).collect(Collectors.joining(",")),
            "--soak=15s",
            "--verify-command=cd '%s'; test ! -e loaded{id} || { echo >>loaded{id}; test $(wc -l <loaded{id}) -lt 3; }"
                .formatted(dir),
            "--rollback-command=rm '%s/bad{id}'".formatted(dir)));
    return roller.start("run", arguments.toArray(String[]::new));
  }

  @Test
  void shouldNotApproveAnotherStopDuringRollOrItsHalt() throws Exception {
    cluster.createBusyTopic();
    var roller =
        cluster
            .roller(dir)
            .withLock()
            .withRestartScript("pause; mkdir failed && exit 1; node restart");
    var script = cluster.roller(dir.resolve("script"));

    try (var roll = roller.start("run", "--reason=OS patch", "--node=1")) {
      roller.awaitPause(roll);
      assertThat(check(script, 2, 3)).contains("OS patch", "holds the lock");
      assertThat(check(script, 1, 3)).contains("holds the lock");
      roller.release();
      cluster.assertExit(roll, 3, 0);
    }
    assertThat(check(script, 2, 3)).contains("OS patch", "node 1", "--waive mark-");
    check(script, 1, 0, "--wait=5m");

    try (var roll = roller.start("run", "--reason=OS patch", "--node=1")) {
      cluster.assertExit(roll, 0, 1);
    }
    check(script, 2, 0, "--wait=5m");
  }

  private static String check(
      WatchedCluster.Roller script, int nodeId, int status, String... options) throws Exception {
    var arguments = new ArrayList<>(List.of(options));
    arguments.add("--node=" + nodeId);
    try (var check = script.start("check", arguments.toArray(String[]::new))) {
      assertThat(check.awaitExit(ROLL_TIMEOUT)).as(check.output()).isEqualTo(status);
      return check.stdout();
    }
  }

  @Test
  void shouldNotResumeSilentlyWithHookThatRestartedNodeHasMissed() throws Exception {
    var roller = cluster.roller(dir).withRestartScript("pause; node restart");
    try (var roll = roller.start("run", "--reason=OS patch", "--node=1,2")) {
      roller.awaitPause(roll);
      roll.signal("TERM");
      roll.awaitOutput("The roll will stop");
      roller.release();
      cluster.assertExit(roll, 1, 1);
    }
    int first = cluster.starts().keySet().iterator().next();

    roller.withWhileStoppedHook("echo {id} >>%s".formatted(dir.resolve("patched")));
    try (var roll = roller.start("run", "--reason=OS patch", "--node=1,2")) {
      cluster.assertExit(roll, 1, 2);
      assertThat(roll.output()).contains("node " + first, "whileStopped hook", "--no-resume");
    }
    try (var roll = roller.start("run", "--reason=OS patch", "--node=1,2", "--resume")) {
      cluster.assertExit(roll, 0, 2);
      assertThat(roll.output())
          .containsPattern("Not verified: .*whileStopped hook.* node " + first);
    }
    assertThat(dir.resolve("patched")).hasContent("" + (3 - first));
  }

  @Test
  void shouldAcceptLostVoterOnlyByWaiverAndOnceItVotesAgain() throws Exception {
    int leader = cluster.activeController();
    int id = leader == 1 ? 2 : 1;
    var admin = cluster.admin();
    var quorum = getResult(admin.describeMetadataQuorum().quorumInfo());
    var oldDirectory =
        quorum.voters().stream()
            .filter(voter -> voter.replicaId() == id)
            .findFirst()
            .orElseThrow()
            .replicaDirectoryId();
    var newDirectory = Uuid.randomUuid();
    var endpoints = Set.copyOf(requireNonNull(quorum.nodes().get(id)).endpoints());
    var roller =
        cluster
            .roller(dir)
            .withRestartScript(
                """
                node stop
                if mkdir wiped; then
                  find '%1$s' -mindepth 1 ! -name meta.properties -delete
                  sed -i 's/^directory.id=.*/directory.id=%2$s/' '%1$s/meta.properties'
                fi
                node start"""
                    .formatted(
                        cluster.kafka().node(id).properties().getProperty("log.dirs"),
                        newDirectory));
    var reason = "--reason=a test";
    var node = "--node=" + id;

    var waiver = "";
    for (int run = 0; run < 2; run++) {
      try (var roll = roller.start("run", reason, node, "--no-resume")) {
        cluster.assertExit(roll, 3, 1);
        assertThat(message(roll)).contains("node " + id + " lost its storage");
        waiver = "--waive=" + WatchedCluster.waiverId(roll);
      }
    }
    try (var roll = roller.start("run", reason, node, waiver)) {
      cluster.assertExit(roll, 3, 1);
      assertThat(message(roll))
          .contains(
              "remove-controller --controller-id %d --controller-directory-id %s"
                  .formatted(id, oldDirectory),
              "add-controller");
    }
    getResult(admin.removeRaftVoter(id, oldDirectory).all());
    try (var roll = roller.start("run", reason, node)) {
      cluster.assertExit(roll, 3, 1);
      assertThat(message(roll)).contains("add-controller").doesNotContain("remove-controller");
    }
    eventually(() -> getResult(admin.addRaftVoter(id, newDirectory, endpoints).all()));
    try (var roll = roller.start("run", reason, node)) {
      cluster.assertExit(roll, 0, 1);
      assertThat(message(roll)).contains("waiver", "node " + id + " lost its storage");
    }
  }

  @Test
  void shouldHaltAtBrokerThatLostItsAuthorizerUntilFileIsRestored() throws Exception {
    for (var node : cluster.kafka().nodes()) {
      node.updateProperties(Map.of(AUTHORIZER, ""));
    }
    var roller = cluster.roller(dir);

    try (var roll = roller.start("run", "--reason=a test", "--node=1,2")) {
      cluster.assertExit(roll, 3, 1);
      assertThat(message(roll)).contains("--allow-destructive-config " + AUTHORIZER);
    }
    cluster.restoreFiles();

    try (var roll = roller.start("run", "--reason=a test", "--node=1,2")) {
      cluster.assertExit(roll, 0, 2);
    }
  }

  @Test
  void shouldNotSucceedWhileBrokerIsFrozen() throws Exception {
    int id = cluster.activeController() == 3 ? 2 : 3;
    var roller =
        cluster
            .roller(dir)
            .withPolicy("observationTimeout", "3s")
            .withPolicy("blockedTimeout", "1s");
    cluster.kafka().node(id).pause();
    try {
      awaitFenced(id);
      try (var roll = roller.start("run")) {
        cluster.assertExit(roll, 3, 0);
        assertThat(message(roll)).contains("node " + id + " is ");
      }
    } finally {
      cluster.kafka().node(id).resume();
    }
  }

  @Test
  void shouldWaitForKilledBrokerUnlessItIsNotSelected() throws Exception {
    int id = cluster.activeController() == 3 ? 2 : 3;
    var roller = cluster.roller(dir);
    // Unlike a node that has failed, a node that has just stopped may be about to start again.
    var script = dir.resolve("server.sh");
    Files.writeString(script, Files.readString(script).replace("state=failed", "state=stopped"));
    cluster.kafka().node(id).kill();
    awaitFenced(id);

    try (var waiting = roller.start("run")) {
      waiting.awaitOutput("but node " + id + " is stopped");
      try (var partial = cluster.roller(dir.resolve("other")).start("run", "--node=1")) {
        cluster.assertExit(partial, 0, 1);
        assertThat(partial.output())
            .containsOnlyOnce("Warning: node " + id + ", which is not selected, is not running");
        assertThat(message(partial)).isEqualTo("done; not ready: node " + id);
      }
      assertThat(waiting.exitsWithin(Duration.ZERO)).as(waiting.output()).isFalse();

      cluster.kafka().node(id).start();
      cluster.assertExit(waiting, 0, 1);
      assertThat(message(waiting)).isEqualTo("done");
    }
  }

  @Test
  void shouldRemoveBadDynamicConfigAsHaltAdvises() throws Exception {
    var roller = cluster.roller(dir).withDesiredFiles().withPolicy("observationTimeout", "5s");
    var canary = "--canary=" + Files.createFile(dir.resolve("canary.properties"));
    cluster.kafka().node(1).updateProperties(Map.of(MAX_BYTES, "100"));

    try (var roll = roller.start("run", "--node=1", canary)) {
      cluster.assertExit(roll, 3, 0);
      assertThat(message(roll)).contains("still in force", MAX_BYTES + "=100", "undo your edit");
    }
    cluster.restoreFiles();

    try (var roll = roller.start("run", "--node=1", canary)) {
      cluster.assertExit(roll, 0, 1);
    }
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    var config = getResult(cluster.admin().describeConfigs(List.of(broker)).all()).get(broker);
    assertThat(requireNonNull(config).get(MAX_BYTES).isDefault()).isTrue();
  }

  private void awaitFenced(int nodeId) {
    var options = new DescribeClusterOptions().timeoutMs(2_000);
    eventually(
        () ->
            assertThat(getResult(cluster.admin().describeCluster(options).nodes()))
                .extracting(Node::id)
                .doesNotContain(nodeId));
  }

  private static String message(SluiceProcess roll) throws IOException {
    return result(roll).at("/result/message").asText();
  }
}
