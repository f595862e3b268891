package dev.sluice.roller;

import dev.sluice.planner.BlockedNode;
import dev.sluice.planner.NodeAssessment;
import dev.sluice.planner.NodeAssessment.Awaited;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollPlan;
import dev.sluice.planner.WaitReason;
import dev.sluice.roller.RollReport.Action;
import dev.sluice.roller.RollReport.Batch;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress and current status of a roll.
 *
 * <p>Updated on the roll thread. {@link #current} may be called from any thread.
 */
public final class RollStatusTracker implements RollListener {

  private static final int BATCHES_MAX = 10_000;

  private static final int WAITED_MAX = 50;

  private final List<Batch> batches = new ArrayList<>();
  private final Map<Integer, Instant> outstanding = new LinkedHashMap<>();
  private final Map<String, Duration> waited = new LinkedHashMap<>();
  private final Set<String> starved = new LinkedHashSet<>();
  private @Nullable Instant began;
  private @Nullable Instant before;
  private String waitingFor = "";
  private Supplier<Optional<RollPlan>> ahead = Optional::empty;
  private Duration longestLook = Duration.ZERO;
  private volatile @Nullable Current current;

  /**
   * The current status of a roll.
   *
   * @param plan the latest decision
   * @param outcome present once the roll has ended
   * @param ahead the plan for the rest of the roll, computed on first use
   */
  public record Current(
      RollDecision plan,
      RollReport report,
      Optional<RollOutcome> outcome,
      Supplier<Optional<RollPlan>> ahead) {}

  /** Computes the plan on first use and caches it. */
  private static final class Once implements Supplier<Optional<RollPlan>> {

    private final Supplier<RollPlan> ahead;
    private @Nullable RollPlan forecast;

    private Once(Supplier<RollPlan> ahead) {
      this.ahead = ahead;
    }

    @Override
    public synchronized Optional<RollPlan> get() {
      forecast = forecast == null ? ahead.get() : forecast;
      return Optional.of(forecast);
    }
  }

  /** Returns the current status, or empty before the first decision. */
  public Optional<Current> current() {
    return Optional.ofNullable(current);
  }

  @Override
  public void looked(Duration took) {
    longestLook = took.compareTo(longestLook) > 0 ? took : longestLook;
  }

  @Override
  public void foresaw(Supplier<RollPlan> told) {
    ahead = new Once(told);
  }

  @Override
  public void decided(Observation look, RollDecision plan) {
    Instant now = plan.at();
    began = began == null ? now : began;
    waitedUntil(now);
    look.starving().stream()
        .limit(Math.max(0, Observation.STARVING_MAX - starved.size()))
        .forEach(starved::add);
    for (NodeAssessment server : plan.servers()) {
      if (server.awaited() == Awaited.RETURNED) {
        returned(server.server(), now);
      }
    }
    waitingFor = plan instanceof RollDecision.Hold hold ? said(hold.why()) : "";
    tell(plan, Optional.empty());
  }

  @Override
  public void dropped(RollDecision.Act act, List<BlockedNode> objections) {
    waitingFor = "a second look spoke against it: " + objections.getFirst().sentence();
  }

  @Override
  public void acting(RollDecision.Act act) {
    List<Action> actions = new ArrayList<>();
    act.targets()
        .forEach(
            (id, need) -> {
              actions.add(new Action(id, need.sentence(), Optional.empty(), Optional.empty()));
              outstanding.put(id, act.at());
            });
    if (batches.size() < BATCHES_MAX) {
      batches.add(new Batch(act.at(), act.stage(), actions));
    }
    tell(act, Optional.empty());
  }

  @Override
  public void acted(RollDecision.Act act, List<Actuator.Performed> performed) {
    for (Actuator.Performed each : performed) {
      each.failure()
          .ifPresent(
              why ->
                  change(
                      each.server(),
                      action ->
                          new Action(
                              action.server(), action.what(), action.took(), Optional.of(why))));
    }
    tell(act, Optional.empty());
  }

  @Override
  public void ended(RollOutcome outcome) {
    Current last = current;
    if (last != null) {
      tell(last.plan(), Optional.of(outcome));
    }
  }

  private void returned(int server, Instant now) {
    Instant acted = outstanding.remove(server);
    if (acted != null) {
      Duration took = Duration.between(acted, now);
      change(
          server,
          action ->
              new Action(action.server(), action.what(), Optional.of(took), action.failure()));
    }
  }

  private void change(int server, java.util.function.UnaryOperator<Action> change) {
    for (int i = batches.size() - 1; i >= 0; i--) {
      Batch batch = batches.get(i);
      if (batch.servers().stream().anyMatch(action -> action.server() == server)) {
        List<Action> changed =
            batch.servers().stream()
                .map(action -> action.server() == server ? change.apply(action) : action)
                .toList();
        batches.set(i, new Batch(batch.at(), batch.stage(), changed));
        return;
      }
    }
  }

  private void waitedUntil(Instant now) {
    if (before != null
        && !waitingFor.isEmpty()
        && (waited.containsKey(waitingFor) || waited.size() < WAITED_MAX)) {
      waited.merge(waitingFor, Duration.between(before, now), Duration::plus);
    }
    before = now;
  }

  /**
   * Describes a wait reason without details that change between observations, so that it can serve
   * as a key.
   */
  private static String said(WaitReason why) {
    return switch (why) {
      case WaitReason.AwaitingReturn(List<NodeAssessment> servers) ->
          "the return of "
              + String.join(", ", servers.stream().map(each -> "server " + each.server()).toList());
      case WaitReason.EverythingBlocked(List<BlockedNode> blocked) ->
          blocked.stream().findFirst().map(BlockedNode::sentence).orElse("nothing is allowed");
      case WaitReason.OutOfWindow _ -> "a maintenance window";
      case WaitReason.AnotherRoll(String who) -> who;
    };
  }

  private void tell(RollDecision plan, Optional<RollOutcome> outcome) {
    Instant from = began == null ? plan.at() : began;
    var report =
        new RollReport(
            from,
            plan.at(),
            batches,
            new LinkedHashMap<>(waited),
            List.copyOf(starved),
            longestLook);
    current = new Current(plan, report, outcome, ahead);
  }
}
