// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

/**
 * Limits the filtering that one connection does on its event loop before other connections get a
 * turn. The unit is the work of parsing one byte, and the whole budget takes about a millisecond.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public final class InlineBudget {

  static final int MESSAGE_COST = 1024;

  /** The cost of an array element, a tagged field or a network buffer. */
  static final int ELEMENT_COST = 256;

  private static final int LIMIT = 256 * 1024;

  /** Thrown before the work that would exceed the budget. */
  static final class ExceededException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ExceededException() {
      super("The message is too expensive to filter on an event loop", null, false, false);
    }
  }

  private long remaining = LIMIT;

  /** Starts a new turn. */
  public void reset() {
    remaining = LIMIT;
  }

  /** Throws if the budget is exceeded, and from then on until it is reset. */
  void charge(long cost) {
    remaining -= cost;
    if (remaining < 0) {
      throw new ExceededException();
    }
  }
}
