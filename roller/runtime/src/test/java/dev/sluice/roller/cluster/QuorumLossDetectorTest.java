package dev.sluice.roller.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.planner.snapshot.Role;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.cluster.ApiVersionsProbe.Answer;
import dev.sluice.roller.cluster.ApiVersionsProbe.Word;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Test;

@DisplayNameGeneration(DisplayNameGenerator.ReplaceUnderscores.class)
class QuorumLossDetectorTest {

  private static final Instant ASKED = Instant.parse("2026-01-01T00:00:00Z");
  private static final Instant LATER = ASKED.plus(QuorumLossDetector.COUNTS_AFTER);
  private static final Observed<QuorumStatus> SILENCE = Observed.missing("no answer within 10s");

  private final QuorumLossDetector leaderless = new QuorumLossDetector();

  private static NodeProbeResults controller(
      int id, ProcessState phase, Observed<PortProbe.Seen> port) {
    return new NodeProbeResults(
        new NodeConfig(id, Set.of(Role.CONTROLLER), Optional.empty()),
        Observed.known(
            new PlatformStatus(phase, Instant.EPOCH, true, "", "", "", List.of()), ASKED),
        Observed.missing("nobody asks"),
        port);
  }

  private static NodeProbeResults knowing(int id, int active) {
    return controller(
        id,
        ProcessState.RUNNING,
        Observed.known(
            new PortProbe.Seen(
                new Answer.Given(Optional.of(new Word("ours", OptionalInt.of(active)))),
                Observed.missing("nobody compares it")),
            ASKED));
  }

  private static NodeProbeResults silent(int id) {
    return controller(
        id,
        ProcessState.RUNNING,
        Observed.known(
            new PortProbe.Seen(new Answer.Silence(), Observed.missing("it does not answer")),
            ASKED));
  }

  private static NodeProbeResults stopped(int id) {
    return controller(id, ProcessState.ABSENT, Observed.missing("it does not run"));
  }

  @Test
  void a_quorum_is_leaderless_when_every_controller_that_runs_says_so() {
    var servers = List.of(knowing(1, -1), knowing(2, -1), stopped(3));

    assertThat(leaderless.judge(SILENCE, servers, LATER))
        .isInstanceOfSatisfying(
            Known.class,
            known ->
                assertThat(((QuorumStatus) known.value()).leader()).isEqualTo(OptionalInt.empty()))
        .isEqualTo(
            Observed.known(
                new QuorumStatus(
                    OptionalInt.empty(),
                    List.of(voter(1), voter(2), voter(3)),
                    List.of(),
                    Duration.ofSeconds(2)),
                ASKED));
  }

  private static Replica voter(int id) {
    return new Replica(id, QuorumStatus.ANY_DIRECTORY, QuorumStatus.NEVER);
  }

  @Test
  void an_election_is_not_the_end_of_a_quorum() {
    var servers = List.of(knowing(1, -1), knowing(2, -1), knowing(3, -1));

    assertThat(leaderless.judge(SILENCE, servers, LATER.minusMillis(1)))
        .isEqualTo(
            Observed.missing("no controller knows of an active one, which may be an election"));
  }

  @Test
  void one_silent_controller_may_know_of_a_leader() {
    var servers = List.of(knowing(1, -1), knowing(2, -1), silent(3));

    assertThat(leaderless.judge(SILENCE, servers, LATER)).isEqualTo(SILENCE);
  }

  @Test
  void one_controller_that_knows_of_a_leader_is_enough_to_doubt() {
    var servers = List.of(knowing(1, -1), knowing(2, 3), stopped(3));

    assertThat(leaderless.judge(SILENCE, servers, LATER)).isEqualTo(SILENCE);
  }

  @Test
  void a_combined_server_that_was_asked_as_a_broker_has_not_been_asked() {
    var broker =
        controller(
            2,
            ProcessState.RUNNING,
            Observed.known(
                new PortProbe.Seen(
                    new Answer.Given(Optional.of(new Word("ours", OptionalInt.empty()))),
                    Observed.missing("nobody compares it")),
                ASKED));

    assertThat(leaderless.judge(SILENCE, List.of(knowing(1, -1), broker), LATER))
        .isEqualTo(SILENCE);
  }

  @Test
  void controllers_of_which_none_runs_say_nothing() {
    assertThat(leaderless.judge(SILENCE, List.of(stopped(1), stopped(2)), LATER))
        .isEqualTo(SILENCE);
  }

  @Test
  void the_voters_are_those_that_were_described_last() {
    var described =
        Observed.known(
            new QuorumStatus(
                OptionalInt.of(1), List.of(voter(1)), List.of(), Duration.ofSeconds(2)),
            ASKED);
    var servers = List.of(knowing(1, -1), knowing(2, -1));

    assertThat(leaderless.judge(described, servers, ASKED)).isEqualTo(described);
    assertThat(leaderless.judge(SILENCE, servers, LATER))
        .isInstanceOfSatisfying(
            Known.class,
            known -> assertThat(((QuorumStatus) known.value()).voters()).containsExactly(voter(1)));
  }
}
