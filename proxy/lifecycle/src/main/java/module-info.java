/** Pure state machines for the virtual cluster lifecycle, listeners and quiescing. */
module dev.sluice.lifecycle {
  requires static org.jspecify;

  exports dev.sluice.lifecycle;
  exports dev.sluice.lifecycle.listener;
  exports dev.sluice.lifecycle.quiesce;
}
