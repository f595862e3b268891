package dev.sluice.simulation.switchover;

import dev.sluice.switchover.protocol.CancelState;
import dev.sluice.switchover.protocol.CutoverState;
import dev.sluice.switchover.protocol.CutoverState.Result;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.InstanceState;
import dev.sluice.switchover.protocol.map.ProducerTable;
import java.time.Instant;
import java.util.OptionalLong;

/** The real decisions of the commands and the instances, or a mutant of them. */
interface CutoverUnderTest {

  CutoverUnderTest REAL = CutoverState::next;

  CutoverState next(CutoverState state, Result result, boolean interrupted, Instant now);

  default CancelState next(CancelState state, CancelState.Result result, String move, Instant now) {
    return state.next(result, move, now);
  }

  /** Returns whether an attempt advances the target's fence log before it starts. */
  default boolean announcesAttempt() {
    return true;
  }

  default boolean mayBeFenced(InstanceState state, Instant now) {
    return state.mayBeFenced(now);
  }

  default boolean isRetry(ProducerTable table, SimLog.Batch batch, Instant now) {
    return table
        .findOriginal(batch.key(), batch.epoch(), batch.first(), batch.last(), now)
        .isPresent();
  }

  default boolean isOvertaken(ProducerTable table, SimLog.Batch batch, Instant now) {
    return table.isOvertaken(batch.key(), batch.epoch(), batch.last(), now);
  }

  default ProducerTable inherit(ProducerTable own, ProducerTable previous) {
    return own.inherit(previous, _ -> OptionalLong.of(0));
  }

  /** Returns whether an instance without a switchover refuses to serve a cluster with a map. */
  default boolean refuses(FenceLog log, String map) {
    return log.isUnfinished()
        || log.findMapConflict(SimClusters.VIRTUAL_CLUSTER, map, "").isPresent();
  }
}
