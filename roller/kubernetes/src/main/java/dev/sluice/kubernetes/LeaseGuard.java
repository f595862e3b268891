package dev.sluice.kubernetes;

/** The right to act on a cluster. */
@FunctionalInterface
interface LeaseGuard {

  /** Nobody else is asked. */
  LeaseGuard ALWAYS = () -> true;

  /** Whether we have it at this moment. */
  boolean held();
}
