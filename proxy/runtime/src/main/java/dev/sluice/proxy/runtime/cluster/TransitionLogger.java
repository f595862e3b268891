// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each lifecycle transition of a virtual cluster with its reason. */
final class TransitionLogger implements LifecycleListener {

  private static final Logger LOG = LoggerFactory.getLogger(TransitionLogger.class);

  private final Function<String, VirtualClusterConfig> configByName;

  TransitionLogger(Function<String, VirtualClusterConfig> configByName) {
    this.configByName = configByName;
  }

  @Override
  public void onTransition(
      VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {
    switch (result) {
      case TransitionResult.Transitioned transitioned ->
          (transitioned.state() instanceof VirtualClusterState.Failed
                  ? LOG.atError()
                  : LOG.atInfo())
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("from", before.state().kind().label())
              .addKeyValue("to", transitioned.state().kind().label())
              .addKeyValue("generation", after.generation())
              .log("{}", describeTransition(before, after));
      case TransitionResult.Updated updated ->
          (updated.reason().code() == TransitionReason.Code.PREPARE_FAILED_NEXT_GENERATION
                  ? LOG.atWarn()
                  : LOG.atInfo())
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("state", after.state().kind().label())
              .log("Virtual cluster {}: {}", after.name(), updated.reason().message());
      case TransitionResult.Rejected rejected ->
          LOG.atWarn()
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("state", after.state().kind().label())
              .log(
                  "Virtual cluster {} rejected an operation: {}",
                  after.name(),
                  rejected.reason().message());
      case TransitionResult.Ignored _ -> {}
    }
  }

  private String describeTransition(VirtualClusterLifecycle before, VirtualClusterLifecycle after) {
    var subject = "Virtual cluster " + after.name();
    var reason = after.reason();
    return switch (after.state().kind()) {
      case SERVING -> {
        var serving = subject + " is serving on " + bootstrapAddresses(after.name());
        yield before.hasServed() ? serving + ". " + reason.message() : serving;
      }
      case FAILED -> subject + " failed: " + reason.message();
      case INITIALIZING, DRAINING, STOPPED ->
          subject + " is " + after.state().kind().label() + ": " + reason.message();
    };
  }

  private String bootstrapAddresses(String name) {
    return TruncatedListFormat.format(
        configByName.apply(name).gateways(), gateway -> gateway.bootstrapAddress().toString());
  }
}
