package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each lifecycle transition of a virtual cluster with its reason. */
final class TransitionLogger implements LifecycleListener {

  private static final Logger LOG = LoggerFactory.getLogger(TransitionLogger.class);

  @Override
  public void onTransition(
      LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult result) {
    switch (result) {
      case TransitionResult.Transitioned transitioned ->
          (transitioned.state() instanceof VirtualClusterState.Failed
                  ? LOG.atError()
                  : LOG.atInfo())
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("from", before.state().kind().label())
              .addKeyValue("to", transitioned.state().kind().label())
              .addKeyValue("generation", after.generation())
              .addKeyValue("code", transitioned.reason().code().label())
              .log("{}", transitioned.reason().message());
      case TransitionResult.Updated updated ->
          (updated.reason().code() == TransitionReason.Code.PREPARE_FAILED_NEXT_GENERATION
                  ? LOG.atWarn()
                  : LOG.atInfo())
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("state", after.state().kind().label())
              .addKeyValue("code", updated.reason().code().label())
              .log("{}", updated.reason().message());
      case TransitionResult.Rejected rejected ->
          LOG.atWarn()
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("state", after.state().kind().label())
              .addKeyValue("code", rejected.reason().code().label())
              .log("Refused: {}", rejected.reason().message());
      case TransitionResult.Ignored _ -> {}
    }
  }
}
