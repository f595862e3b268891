// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.time.Instant;
import java.util.Optional;

/**
 * A Kubernetes node that takes no new pods.
 *
 * @param notReadySince empty if the node is ready
 * @param outOfService whether it has the taint with which an operator declares it to be off
 */
public record UnavailableNode(String name, Optional<Instant> notReadySince, boolean outOfService) {
  public static final String OUT_OF_SERVICE_TAINT = "node.kubernetes.io/out-of-service";

  /** Says in a clause what is wrong with the node. */
  public String describe() {
    if (notReadySince.isPresent()) {
      return "Kubernetes node %s has not been ready since %s".formatted(name, notReadySince.get());
    }
    return "Kubernetes node %s is %s".formatted(name, outOfService ? "out of service" : "cordoned");
  }

  /** Says in a clause how to make the node take pods again. */
  public String remedy() {
    if (notReadySince.isPresent()) {
      return "bring that node back";
    }
    if (outOfService) {
      return "run 'kubectl taint node %s %s-'".formatted(name, OUT_OF_SERVICE_TAINT);
    }
    return "run 'kubectl uncordon %s' once its maintenance is done".formatted(name);
  }
}
