/** Plans rolling restarts with pure functions that use no I/O, clocks or threads. */
module dev.sluice.planner {
  requires static transitive org.jspecify;

  exports dev.sluice.planner;
  exports dev.sluice.planner.batching;
  exports dev.sluice.planner.change;
  exports dev.sluice.planner.config;
  exports dev.sluice.planner.journal;
  exports dev.sluice.planner.model;
  exports dev.sluice.planner.observe;
  exports dev.sluice.planner.policy;
  exports dev.sluice.planner.safety;
}
