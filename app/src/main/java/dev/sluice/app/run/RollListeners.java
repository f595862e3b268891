package dev.sluice.app.run;

import dev.sluice.planner.BlockedNode;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollPlan;
import dev.sluice.roller.Actuator;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Forwards roll events to several listeners in order. */
public record RollListeners(List<RollListener> each) implements RollListener {

  public RollListeners {
    each = List.copyOf(each);
  }

  @Override
  public void looked(Duration took) {
    each.forEach(listener -> listener.looked(took));
  }

  @Override
  public void foresaw(Supplier<RollPlan> ahead) {
    each.forEach(listener -> listener.foresaw(ahead));
  }

  @Override
  public void decided(Observation look, RollDecision plan) {
    each.forEach(listener -> listener.decided(look, plan));
  }

  @Override
  public void dropped(RollDecision.Act act, List<BlockedNode> objections) {
    each.forEach(listener -> listener.dropped(act, objections));
  }

  @Override
  public void acting(RollDecision.Act act) {
    each.forEach(listener -> listener.acting(act));
  }

  @Override
  public void acted(RollDecision.Act act, List<Actuator.Performed> performed) {
    each.forEach(listener -> listener.acted(act, performed));
  }

  @Override
  public void ended(RollOutcome outcome) {
    each.forEach(listener -> listener.ended(outcome));
  }
}
