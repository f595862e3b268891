package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits.Courtesy;
import dev.sluice.lifecycle.quiesce.QuiesceAction;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.Way;
import dev.sluice.lifecycle.quiesce.QuiescePhase;
import dev.sluice.lifecycle.quiesce.QuiesceReason;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.WhenLate;
import dev.sluice.simulation.quiesce.SimConnection.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Checks the quiesce invariants by observing the simulated connection from outside the state
 * machine.
 */
final class Watch {

  private final QuiesceSimulation world;
  private Optional<Instant> grace = Optional.empty();
  private Optional<Instant> deadline = Optional.empty();
  private Optional<Entry> stamped = Optional.empty();
  private Instant pauseSince = Instant.MIN;
  private Instant pauseUntil = Instant.MIN;
  private Instant endedAt = Instant.MAX;
  private QuiesceReason endedBecause = QuiesceReason.NOTED;
  private boolean refused;
  private boolean endedPoll;

  Watch(QuiesceSimulation world) {
    this.world = world;
  }

  void marked(Instant graceEnds, Instant deadlineIs) {
    if (deadline.isEmpty() || deadlineIs.isBefore(deadline.get())) {
      deadline = Optional.of(deadlineIs);
    }
    if (grace.isEmpty() || graceEnds.isBefore(grace.get())) {
      grace = Optional.of(graceEnds);
    }
  }

  /** Resets after a switch, because the connection can be quiesced again. */
  void beginAnew() {
    grace = Optional.empty();
    deadline = Optional.empty();
    refused = false;
    endedPoll = false;
  }

  private boolean isGraceOver() {
    return grace.isPresent() && !world.time().now().isBefore(grace.get());
  }

  void saw(QuiesceState before, QuiesceResult step) {
    for (var action : step.actions()) {
      if (action instanceof QuiesceAction.StopReading) {
        stopsReading(step);
      }
      if (action instanceof QuiesceAction.SendEnd) {
        endedAt = world.time().now();
        endedBecause = step.because();
      }
    }
    if (before.phase() != QuiescePhase.SWITCHED && step.state().phase() == QuiescePhase.SWITCHED) {
      QuiesceInvariant.SHARE_CONSUMERS_STAY.require(
          !world.connection().isSharing() || world.habits().way() == Way.BETWEEN,
          () -> "a share consumer is switched");
      beginAnew();
    }
  }

  private void stopsReading(QuiesceResult step) {
    boolean unread = step.state().phase() == QuiescePhase.UNREAD;
    QuiesceInvariant.WHO_PAUSES_IS_READ.require(
        !unread
            || world.habits().known() != Courtesy.HONOURS
            || step.because() == QuiesceReason.CANNOT_BE_REFUSED
            || step.because() == QuiesceReason.UPSTREAM_LOST
            || world.broker().hasEnded(),
        () -> "not read because of " + step.because());
  }

  void forwards(Entry entry) {
    QuiesceInvariant.NOTHING_IS_FORWARDED_TWICE.require(
        !entry.forwarded && !entry.ownAnswer, () -> "forwarded again: " + entry.id());
    QuiesceInvariant.NOTHING_IS_FORWARDED_AFTER_THE_END.require(
        !world.connection().endSent() && !world.connection().isClosed(),
        () -> "forwarded after the end: " + entry.id());
    QuiesceInvariant.REFUSED_IS_A_SUFFIX.require(
        !refused || !isRefusable(entry), () -> "forwarded after a refusal: " + entry.id());
  }

  private static boolean isRefusable(Entry entry) {
    return entry.ask().kind() == Kind.ORDINARY && entry.ask().whenLate() == WhenLate.ANSWERED;
  }

  void answers(Entry entry, boolean isBeingRead) {
    QuiesceInvariant.NOTHING_IS_ANSWERED_WHILE_IT_IS_READ.require(
        !isBeingRead, () -> "not taken in yet: " + entry.id());
  }

  void answersItself(Entry entry, long throttle) {
    var now = world.time().now();
    boolean mayBeWithBroker =
        entry.ask().kind() == Kind.POLL || entry.ask().kind() == Kind.GROUP_WAIT;
    QuiesceInvariant.NOTHING_IS_FORWARDED_TWICE.require(
        !entry.forwarded || mayBeWithBroker, () -> "refused what the broker has: " + entry.id());
    for (var earlier : world.connection().entries()) {
      QuiesceInvariant.ANSWERS_KEEP_ORDER.require(
          earlier.answered || earlier.id() >= entry.id(),
          () -> "answers " + entry.id() + " before " + earlier.id());
    }
    var pace = world.habits().pause().dividedBy(2);
    QuiesceInvariant.ANSWERS_ARE_PACED.require(
        entry.forwarded || !now.isBefore(entry.readAt().plus(pace)),
        () -> "answered at once: " + entry.id());
    endedPoll |= entry.ask().kind() == Kind.POLL;
    QuiesceInvariant.NOTHING_IS_REFUSED_EARLY.require(
        entry.ask().kind() == Kind.POLL
            || entry.ask().kind() == Kind.SHARE_POLL
            || endedPoll
            || isGraceOver(),
        () -> "refused before the grace is over: " + entry.id());
    refused |= isRefusable(entry);
    if (throttle > 0) {
      asked(entry);
    }
  }

  /** Records a throttle that starts when the response is written. */
  private void asked(Entry entry) {
    stamped = Optional.of(entry);
  }

  void stamps(Entry entry, long throttle) {
    var half = Duration.ofNanos(throttle / 2);
    var now = world.time().now();
    QuiesceInvariant.STAMPS_ARE_FEW.require(
        stamped.isEmpty() && !now.plus(half).isBefore(pauseUntil),
        () -> "stamped " + entry.id() + " in a pause until " + pauseUntil);
    asked(entry);
  }

  void written(Entry entry) {
    if (stamped.filter(entry::equals).isPresent()) {
      stamped = Optional.empty();
      pauseSince = world.time().now();
      pauseUntil = pauseSince.plus(entry.throttle);
    }
  }

  void oneWayRead(boolean forwarded) {
    QuiesceInvariant.ONE_WAYS_ARE_NEVER_LOST.require(
        forwarded || world.broker().hasEnded() || world.connection().isClosed(),
        () -> "a one-way request was read, and discarded");
  }

  void switches() {
    QuiesceInvariant.SWITCHED_IN_STILLNESS.require(
        world.connection().oneWaysInFlight() == 0
            && world.connection().entries().stream().noneMatch(Entry::isInFlight),
        () -> "a switch while something is in flight");
  }

  void check() {
    deadline.ifPresent(
        end ->
            QuiesceInvariant.CLOSED_BY_THE_DEADLINE.require(
                !world.time().now().isAfter(end) || isOver(),
                () -> "after the deadline it is " + world.connection().state().phase()));
  }

  private boolean isOver() {
    return world.connection().isClosed()
        || world.connection().state().phase() == QuiescePhase.SWITCHED;
  }

  void checkEnd(QuiesceOptions terms) {
    QuiesceInvariant.CLOSED_BY_THE_DEADLINE.require(
        deadline.isEmpty() || isOver(),
        () -> "in the end it is " + world.connection().state().phase());
    checkReport();
    boolean pausedInTime =
        endedBecause == QuiesceReason.SILENT
            && world.habits().pauses()
            && world.habits().slowness() == 0;
    QuiesceInvariant.HONOURED_PAUSE_CANCELS_NOTHING.require(
        !pausedInTime || world.client().cancelled() == 0,
        () -> world.client().cancelled() + " requests are cancelled");
    if (world.habits().calm()) {
      checkCalm(terms);
    }
  }

  private void checkReport() {
    if (!(world.connection().state() instanceof QuiesceState.Closed(var report))) {
      return;
    }
    long lacking =
        world.connection().entries().stream().filter(each -> !each.written).count()
            + (world.connection().hasParked() ? 1 : 0);
    int counted = report.unanswered().values().stream().mapToInt(Integer::intValue).sum();
    QuiesceInvariant.THE_REPORT_IS_THE_CLIENTS_VIEW.require(
        counted == lacking, () -> counted + " are counted, " + lacking + " lack an answer");
  }

  private void checkCalm(QuiesceOptions terms) {
    QuiesceInvariant.CALM_DRAINS_ARE_NOT_NOTICED.require(
        terms.way().stays()
            ? world.connection().state().phase() == QuiescePhase.SWITCHED
                && !world.connection().isClosed()
            : grace.isPresent() && endedAt.isBefore(grace.get()),
        () -> "it ends as " + world.connection().state());
    // An idle client cannot be throttled, so its next request may race with the close.
    QuiesceInvariant.CALM_DRAINS_ARE_NOT_NOTICED.require(
        world.client().cancelled() == 0 || endedBecause == QuiesceReason.IDLE,
        () -> world.client().cancelled() + " requests are cancelled by " + endedBecause);
  }
}
