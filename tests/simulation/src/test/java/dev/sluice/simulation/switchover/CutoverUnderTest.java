package dev.sluice.simulation.switchover;

import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.CutoverState.Result;
import java.time.Instant;

/** The real state machine, or a mutant of it. */
interface CutoverUnderTest {

  CutoverUnderTest REAL = CutoverState::next;

  CutoverState next(CutoverState state, Result result, boolean interrupted, Instant now);
}
