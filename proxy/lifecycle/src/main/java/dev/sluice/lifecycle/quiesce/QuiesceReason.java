package dev.sluice.lifecycle.quiesce;

import java.util.Locale;

/** The reason for the last decision made while handling a quiesce event. */
public enum QuiesceReason {
  EVENT_RECORDED("A fact was noted; nothing follows from it yet."),
  NOT_QUIESCING("It is not to go quiet."),
  CLOSING("It is over: nothing is forwarded any more."),
  THROTTLED("The first response that can carry it, while less than half a pause is left."),
  AWAITING_THROTTLE("It is to end, and waits for a response that can ask for the pause."),
  AWAITING_HANDSHAKE("A client whose first answer is an end may not come back."),
  SWITCH_DEFERRED("A waiting group or a share consumer would notice the switch."),
  AWAITING_IN_FLIGHT("It is switched as soon as nothing is in flight."),
  EARLY_FETCH_RESPONSE("The broker may sit on it for longer than there is time."),
  FETCH_HELD("It is answered empty, but not at once: some clients would spin."),
  BEHIND_HELD_REQUEST("Its answer would come before that to an earlier request, which is held."),
  REJECTED("The grace is over: it is answered in the broker's place, paced."),
  NOT_REJECTABLE("No client takes an error for it quietly: the connection ends without one."),
  GRACE_EXPIRED("What is left of the drain is for those who are still there."),
  THROTTLE_IGNORED("The client sends while it was asked not to."),
  QUIET_PERIOD_ELAPSED(
      "Nothing is in flight, nothing was read for a while, the client still pauses."),
  IDLE("Nothing is in flight, and nothing has moved for a while."),
  THROTTLE_WAIT_EXPIRED(
      "Nothing that could ask for a pause has come for a while: it ends without one."),
  NOTHING_IN_FLIGHT("Nothing is in flight, and nothing better can be waited for."),
  OPTIONS_TIGHTENED("It has to be quiet sooner, or in a stronger way."),
  READY_TO_SWITCH("Nothing is in flight."),
  SWITCHED("The new generation is behind it."),
  UPSTREAM_LOST("What was with the broker cannot be answered any more."),
  CLIENT_CLOSED("The client has gone by itself."),
  BOTH_SIDES_CLOSED("Both sides have sent their last byte."),
  HALF_CLOSE_TIMED_OUT("The client's own end did not come."),
  DEADLINE_PASSED("The time is up.");

  private final String message;

  QuiesceReason(String message) {
    this.message = message;
  }

  /** Returns a human-readable explanation. */
  public String message() {
    return message;
  }

  /** Returns the name used in generated documentation. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
