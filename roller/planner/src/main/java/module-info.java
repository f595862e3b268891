// SPDX-License-Identifier: Apache-2.0
/** Plans rolling restarts with pure functions that use no I/O, clocks or threads. */
module dev.sluice.roller.planner {
  requires static transitive org.jspecify;

  exports dev.sluice.roller.planner;
  exports dev.sluice.roller.planner.batching;
  exports dev.sluice.roller.planner.change;
  exports dev.sluice.roller.planner.config;
  exports dev.sluice.roller.planner.journal;
  exports dev.sluice.roller.planner.model;
  exports dev.sluice.roller.planner.pod;
  exports dev.sluice.roller.planner.snapshot;
  exports dev.sluice.roller.planner.policy;
  exports dev.sluice.roller.planner.safety;
}
