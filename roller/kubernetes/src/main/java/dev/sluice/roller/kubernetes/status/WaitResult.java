// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.status;

import dev.sluice.roller.kubernetes.coordination.ServeStatus;
import dev.sluice.roller.kubernetes.coordination.ServeStatus.State;
import dev.sluice.roller.kubernetes.model.DesiredState;
import java.util.ArrayList;
import java.util.List;

/**
 * What one poll of {@code roll status --wait} has found.
 *
 * @param notes what the reader should know besides, in whole sentences
 */
public record WaitResult(State state, String message, List<String> notes) {
  /** Who holds the cluster's Lease. */
  public sealed interface Holder {
    /** A roller renews the Lease under this name. */
    record Active(String identity) implements Holder {}

    /** The Lease is missing, released or expired. */
    record Nobody() implements Holder {}

    /** The kubeconfig may not read the Lease. */
    record Hidden() implements Holder {}
  }

  /**
   * Decides whether the recorded outcome is that of what Kubernetes asks for now.
   *
   * @param current read after the command began
   */
  public static WaitResult of(
      ServeStatus status, boolean retryRequested, DesiredState current, Holder holder) {
    List<String> notes = new ArrayList<>();
    if (status.covers().configs().isEmpty()) {
      notes.add(
          "Configurations are not compared, because the roller has no platform.kubernetes.configuration. An edited ConfigMap or Secret is not waited for.");
    }
    if (holder instanceof Holder.Hidden) {
      notes.add("Cannot tell whether a roller is active, without the permission to get leases.");
    }
    // The next roller may have other settings, such as the approval that ends a halt.
    if (holder instanceof Holder.Nobody) {
      return pending("the last one reported: " + status.message(), holder, notes);
    }
    if (holder instanceof Holder.Active(String identity) && !identity.equals(status.roller())) {
      return pending("the roller " + identity + " has not reported yet", holder, notes);
    }
    if (status.state() == State.PENDING) {
      return new WaitResult(State.PENDING, status.message(), notes);
    }
    if (!status.covers().equals(current)) {
      return pending("the roller has not seen the latest change yet", holder, notes);
    }
    if (status.state() == State.HALTED && retryRequested) {
      return pending("the roller has not seen the retry or waiver yet", holder, notes);
    }
    return new WaitResult(status.state(), status.message(), notes);
  }

  static WaitResult pending(String reason, Holder holder, List<String> notes) {
    String prefix =
        holder instanceof Holder.Nobody ? "waiting: no roller is active; " : "waiting: ";
    return new WaitResult(State.PENDING, prefix + reason, notes);
  }
}
