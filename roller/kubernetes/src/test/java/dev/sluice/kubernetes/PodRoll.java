package dev.sluice.kubernetes;

import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.RollTimeouts;
import dev.sluice.roller.Actuator;
import dev.sluice.roller.Journal;
import dev.sluice.roller.LoopSettings;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollLoop;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollRequest;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs complete rolls with the real loop, platform, journal and event publisher against simulated
 * Kafka nodes.
 */
final class PodRoll {

  /** Renewed every two seconds, which tolerates a delay of over four seconds on a busy machine. */
  private static final Duration LEASE = Duration.ofSeconds(10);

  private static final String CLUSTER = "c";

  private static final LoopSettings QUICK =
      new LoopSettings(Duration.ofMillis(50), Duration.ofMinutes(2), Optional.empty());

  /** Waits only for readiness, with no minimum ready time. */
  private static final RollPolicy POLICY =
      RollPolicy.DEFAULT.withPatience(
          new RollTimeouts(
              Duration.ofSeconds(30),
              Duration.ofMinutes(5),
              Duration.ofMinutes(10),
              Duration.ZERO,
              Duration.ofMinutes(3),
              Duration.ofSeconds(10),
              Duration.ofSeconds(5),
              Duration.ofMinutes(30)));

  private PodRoll() {}

  /** The steps of one iteration of the roll loop. */
  enum Step {
    LOOKED,
    DECIDED,
    ACTING,
    /** The lease has been checked, but the pod has not been terminated yet. */
    ABOUT_TO_END,
    ACTED
  }

  /** Receives every step synchronously on the roll thread. */
  interface Witness {
    void at(Step step);

    /** Called on the lease renewal thread. */
    default void lost(String why) {}
  }

  /** Runs a roll without a lease until it finishes or halts. */
  static RollOutcome of(NamespacedApi api, KubernetesSettings settings) throws Exception {
    return roll(api, settings, LeaseGuard.ALWAYS, _ -> {}, new AtomicReference<>());
  }

  /** Acquires the lease and runs a roll, resuming an unfinished one if present. */
  static RollOutcome as(String me, NamespacedApi api, KubernetesSettings settings, Witness witness)
      throws Exception {
    var loop = new AtomicReference<RollLoop>();
    try (var lease =
        new LeaseAcquirer(api, CLUSTER, me, LEASE)
            .attempt(
                why -> {
                  loop.get().stopAfterBatch(why);
                  witness.lost(why);
                })
            .orElseThrow()) {
      LeaseGuard right =
          () -> {
            boolean held = lease.held();
            witness.at(Step.ABOUT_TO_END);
            return held;
          };
      return roll(api, settings, right, witness, loop);
    }
  }

  private static RollOutcome roll(
      NamespacedApi api,
      KubernetesSettings settings,
      LeaseGuard right,
      Witness witness,
      AtomicReference<RollLoop> under)
      throws Exception {
    var reader = new SnapshotReader(api, settings);
    var platform = new KubernetesPlatform(api, reader, settings, right, Clock.systemUTC());
    var kafka = new SimKafka(platform, reader.read().servers());
    try (var journal = ConfigMapJournal.open(api, CLUSTER);
        var scribe = new RestartEventPublisher(api, reader, Clock.systemUTC())) {
      var listener = new Witnessed(scribe, witness);
      var loop = new RollLoop(kafka, kafka, journal, listener, QUICK);
      under.set(loop);
      var before = journal.unfinished();
      if (before.isEmpty()) {
        journal.asked(new RollRequest(Instant.now(), Optional.empty(), Set.of()));
      }
      return loop.run(before.map(Journal.Unfinished::memory).orElse(RollHistory.EMPTY), POLICY);
    }
  }

  private record Witnessed(RestartEventPublisher scribe, Witness witness) implements RollListener {

    @Override
    public void looked(Duration took) {
      witness.at(Step.LOOKED);
    }

    @Override
    public void decided(Observation look, RollDecision plan) {
      witness.at(Step.DECIDED);
    }

    @Override
    public void acting(RollDecision.Act act) {
      scribe.acting(act);
      witness.at(Step.ACTING);
    }

    @Override
    public void acted(RollDecision.Act act, List<Actuator.Performed> performed) {
      witness.at(Step.ACTED);
    }

    @Override
    public void ended(RollOutcome outcome) {
      scribe.ended(outcome);
    }
  }
}
