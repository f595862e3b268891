// SPDX-License-Identifier: Apache-2.0
/** Pure state machines for the virtual cluster lifecycle, listeners and quiescing. */
module dev.sluice.proxy.lifecycle {
  requires static org.jspecify;

  exports dev.sluice.proxy.lifecycle;
  exports dev.sluice.proxy.lifecycle.listener;
  exports dev.sluice.proxy.lifecycle.quiesce;
}
