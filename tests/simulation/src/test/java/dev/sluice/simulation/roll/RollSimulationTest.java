package dev.sluice.simulation.roll;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.AvailabilityWarning;
import dev.sluice.planner.BlockReason;
import dev.sluice.planner.BlockedNode;
import dev.sluice.planner.HaltReason;
import dev.sluice.planner.NodeAssessment;
import dev.sluice.planner.NodeAssessment.Awaited;
import dev.sluice.planner.NodeState;
import dev.sluice.planner.RequiredAction;
import dev.sluice.planner.RestartReason;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollStage;
import dev.sluice.planner.WaitReason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the planner in seeded simulations with fault injection. */
class RollSimulationTest {

  static final long ORDINARY_SEEDS = Long.getLong("seeds", 20_000);
  private static final long MANY_SEEDS = 1_000_000;

  /**
   * Reasons that never block a simulated decision. Failed rechecks are counted as dropped decisions
   * instead.
   */
  private static final Set<Class<?>> NOT_HERE =
      Set.of(
          BlockReason.Frozen.class,
          BlockReason.ForbiddenByPlatform.class,
          BlockReason.SomethingElseNow.class,
          BlockReason.NotTogether.class);

  @Test
  void no_roll_does_harm_and_every_roll_ends_and_rare_paths_are_walked() {
    System.out.println("rolls: seeds 0 to " + (ORDINARY_SEEDS - 1));
    Set<String> walked = new ConcurrentSkipListSet<>();
    long start = System.nanoTime();
    Seeds.run(
        LongStream.range(0, ORDINARY_SEEDS),
        plan -> note(plan, walked),
        world -> {
          if (world.dropped() > 0) {
            walked.add("dropped");
          }
        });
    System.out.printf("in %d s%n", (System.nanoTime() - start) / 1_000_000_000);
    assertThat(walked).containsAll(rare()).contains("dropped");
  }

  @Test
  void seeds_that_once_failed_do_not_fail_again() throws IOException {
    Seeds.run(Seeds.corpus());
  }

  @Test
  void a_seed_gives_the_same_roll_in_every_jvm() throws IOException {
    assertThat(Seeds.tracesOf(1, 2, 3, 5, 8, 13, 21, 34)).isEqualTo(Seeds.recordedTraces());
  }

  @Tag("acceptance")
  @Test
  void a_million_rolls_do_no_harm() {
    System.out.println("rolls: seeds from " + ORDINARY_SEEDS + ", " + MANY_SEEDS + " of them");
    Seeds.run(LongStream.range(ORDINARY_SEEDS, ORDINARY_SEEDS + MANY_SEEDS));
  }

  private static void note(RollDecision plan, Set<String> walked) {
    walked.add(plan.getClass().getSimpleName());
    for (NodeAssessment server : plan.servers()) {
      walked.add(server.condition().name());
      walked.add(server.need().getClass().getSimpleName());
      walked.add(server.awaited().name());
      if (server.condition() instanceof NodeState.Recovering recovering
          && recovering.stalledFor().isPresent()) {
        walked.add("stalled");
      }
    }
    switch (plan) {
      case RollDecision.Act act -> {
        walked.add(act.stage().name());
        act.notices().forEach(notice -> walked.add(notice.getClass().getSimpleName()));
        note(act.blocked(), walked);
        if (act.targets().size() > 1) {
          walked.add(act.stage() + " together");
        }
        act.targets().values().forEach(need -> noteReasons(need, walked));
      }
      case RollDecision.Hold hold -> {
        walked.add(hold.why().getClass().getSimpleName());
        if (hold.why() instanceof WaitReason.EverythingBlocked(List<BlockedNode> blocked)) {
          note(blocked, walked);
        }
      }
      case RollDecision.Halt halt -> walked.add(halt.why().getClass().getSimpleName());
      case RollDecision.Done _ -> {}
    }
  }

  private static void note(List<BlockedNode> blocked, Set<String> walked) {
    blocked.forEach(each -> walked.add(each.why().getClass().getSimpleName()));
  }

  private static void noteReasons(RequiredAction need, Set<String> walked) {
    if (need instanceof RequiredAction.Restart(List<RestartReason> reasons)) {
      reasons.forEach(reason -> walked.add(reason.getClass().getSimpleName()));
    }
  }

  /** Returns every outcome that the simulation must reach. */
  private static List<String> rare() {
    List<String> rare = new ArrayList<>();
    Stream.of(NodeState.class, RequiredAction.class, AvailabilityWarning.class, BlockReason.class)
        .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
        .filter(type -> !NOT_HERE.contains(type))
        .forEach(type -> rare.add(type.getSimpleName()));
    Stream.of(RollStage.values()).forEach(stage -> rare.add(stage.name()));
    Stream.of(Awaited.values()).forEach(awaited -> rare.add(awaited.name()));
    rare.addAll(
        List.of(
            HaltReason.DidNotComeBack.class.getSimpleName(),
            HaltReason.MissingAcls.class.getSimpleName(),
            HaltReason.Loop.class.getSimpleName(),
            HaltReason.ConfigRejected.class.getSimpleName(),
            HaltReason.TooManyReconfigurations.class.getSimpleName(),
            HaltReason.TooManyRestarts.class.getSimpleName(),
            HaltReason.DownAndCurrent.class.getSimpleName(),
            WaitReason.AwaitingReturn.class.getSimpleName(),
            WaitReason.EverythingBlocked.class.getSimpleName(),
            RestartReason.RevisionDiffers.class.getSimpleName(),
            RestartReason.DoesNotServe.class.getSimpleName(),
            RestartReason.ChangeHadNoEffect.class.getSimpleName(),
            "BROKER together",
            "NOT_RUNNING together"));
    return rare;
  }
}
