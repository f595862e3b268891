package dev.sluice.lifecycle.quiesce;

/**
 * Answers the questions about time of one decision, and remembers the earliest time that had not
 * come yet. Without traffic, the decision cannot change before then.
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
