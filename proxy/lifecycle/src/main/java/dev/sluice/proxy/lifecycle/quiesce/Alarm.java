// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

/**
 * Works out when a state machine must run again. Each call of {@link #isPast} that returns false
 * records its time, and the earliest such time becomes {@link Step#wakeAt}. Without traffic, the
 * decision cannot change before then.
 *
 * <p>Times are values of {@link System#nanoTime}, so they are compared by subtraction.
 */
final class Alarm {
  private final long now;
  private long wakeAt;

  Alarm(ConnectionSnapshot connection) {
    now = connection.now();
    wakeAt = connection.deadline().end();
  }

  static long earliest(long first, long second) {
    return first - second < 0 ? first : second;
  }

  static long latest(long first, long second) {
    return first - second < 0 ? second : first;
  }

  /** Returns whether the time has come. If it has not, requests a wake-up for then. */
  boolean isPast(long time) {
    if (now - time >= 0) {
      return true;
    }
    wakeAt(time);
    return false;
  }

  void wakeAt(long time) {
    wakeAt = earliest(wakeAt, time);
  }

  <S> Step<S> step(S state, boolean respondEarly) {
    return new Step<>(state, respondEarly, wakeAt);
  }
}
