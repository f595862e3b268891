package dev.sluice.simulation.roll;

import dev.sluice.planner.Planner;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;

/** The real planner or a mutant of it. */
@FunctionalInterface
public interface PlannerUnderTest {

  PlannerUnderTest REAL = Planner::decide;

  RollDecision decide(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy);
}
