package dev.sluice.kubernetes;

/** Checks that this roller holds the lease before it changes the cluster. */
@FunctionalInterface
interface LeaseGuard {

  /** A guard for use without a lease. */
  LeaseGuard ALWAYS = () -> true;

  /** Returns whether the lease is currently held. */
  boolean held();
}
