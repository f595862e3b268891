/** The life of a virtual cluster, decided by pure functions. Stands on java.base alone. */
module dev.sluice.lifecycle {
  requires static org.jspecify;

  exports dev.sluice.lifecycle;
  exports dev.sluice.lifecycle.listener;
  exports dev.sluice.lifecycle.quiesce;
  exports dev.sluice.lifecycle.reload;
}
