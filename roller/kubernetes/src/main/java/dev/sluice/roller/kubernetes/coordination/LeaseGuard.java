// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

/** Checks that this roller holds the lease before it changes the cluster. */
@FunctionalInterface
public interface LeaseGuard {

  /** Returns whether the lease is currently held. */
  boolean isHeld();
}
