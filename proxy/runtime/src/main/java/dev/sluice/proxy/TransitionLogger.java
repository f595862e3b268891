package dev.sluice.proxy;

import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each lifecycle transition of a virtual cluster with its reason. */
final class TransitionLogger implements LifecycleListener {

  /** Uses the logger name that operators know. */
  private static final Logger LOG = LoggerFactory.getLogger(Proxy.class);

  @Override
  public void stepped(LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step) {
    switch (step) {
      case TransitionResult.Moved moved ->
          (moved.state() instanceof VirtualClusterState.Failed ? LOG.atError() : LOG.atInfo())
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("from", before.state().kind().label())
              .addKeyValue("to", moved.state().kind().label())
              .addKeyValue("generation", after.generation())
              .addKeyValue("code", moved.reason().code().label())
              .log("{}", moved.reason().sentence());
      case TransitionResult.Noted noted ->
          (noted.reason().code() == TransitionReason.Code.PREPARE_FAILED_BESIDE
                  ? LOG.atWarn()
                  : LOG.atInfo())
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("state", after.state().kind().label())
              .addKeyValue("code", noted.reason().code().label())
              .log("{}", noted.reason().sentence());
      case TransitionResult.Refused refused ->
          LOG.atWarn()
              .addKeyValue("virtualCluster", after.name())
              .addKeyValue("state", after.state().kind().label())
              .addKeyValue("code", refused.reason().code().label())
              .log("Refused: {}", refused.reason().sentence());
      case TransitionResult.Stayed _ -> {}
    }
  }
}
