package dev.sluice.simulation.roll;

import dev.sluice.planner.Planner;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;

/** The real planner or a mutant of it. */
@FunctionalInterface
public interface PlannerUnderTest {

  PlannerUnderTest REAL = Planner::next;

  RollDecision next(ClusterSnapshot view, RollHistory memory, RollPolicy policy);
}
