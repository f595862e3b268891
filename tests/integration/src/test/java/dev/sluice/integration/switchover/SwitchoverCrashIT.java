package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.switchover.SwitchoverInstances.Layout;
import dev.sluice.integration.switchover.SwitchoverLoad.Disruption;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Sends SIGKILL to the command or an instance in each phase. The first two phases are exact,
 * because the command is waiting for the mirror to stop. The others are found by polling the
 * clusters, so on a busy machine the kill can come a step later; the output says when it did.
 */
@Tag("acceptance")
@ResourceLock(SwitchoverLab.LOCK)
@ExtendWith(SharedLabExtension.class)
@Order(SharedLabExtension.ORDER)
class SwitchoverCrashIT {

  private enum Victim {
    COMMAND,
    INSTANCE
  }

  private enum Phase {
    PAUSED,
    MIRROR_STOPPED,
    FENCED,
    COMMITTED
  }

  private final SwitchoverLab lab;

  SwitchoverCrashIT(SwitchoverLab lab) {
    this.lab = lab;
  }

  @Test
  void shouldAbortAfterCommandIsKilledUntilCommit() throws Exception {
    runScenario(
        Layout.ONE,
        (scenario, mirror) -> {
          for (var phase : Phase.values()) {
            kill(scenario, mirror, Victim.COMMAND, phase);
            var abort = scenario.sluice("abort", "-o", "json");
            if (scenario.isCommitted()) {
              assertThat(phase).isIn(Phase.FENCED, Phase.COMMITTED);
              assertThat(abort.status()).as(abort.output()).isNotZero();
              assertThat(scenario.isFenced()).as("fence after a refused abort").isTrue();
              return;
            }
            assertThat(abort.status()).as(abort.output()).isZero();
            assertThat(abort.phase()).isEqualTo("aborted");
            scenario.assertAborted();
            scenario.awaitMirror();
          }
        });
  }

  @Test
  void shouldFinishWithRunAfterCommandIsKilledInEachPhase() throws Exception {
    killInEachPhase(Victim.COMMAND, Layout.ONE);
  }

  @Test
  void shouldFinishWithRunAfterInstanceIsKilledInEachPhase() throws Exception {
    killInEachPhase(Victim.INSTANCE, Layout.BEHIND_HAPROXY);
  }

  /** Each run has to clean up after the previous one before it reaches its own phase. */
  private void killInEachPhase(Victim victim, Layout instances) throws Exception {
    runScenario(
        instances,
        (scenario, mirror) -> {
          for (var phase : Phase.values()) {
            kill(scenario, mirror, victim, phase);
            if (scenario.isCommitted()) {
              assertThat(phase)
                  .as("the phase of a committed attempt")
                  .isIn(Phase.FENCED, Phase.COMMITTED);
              return;
            }
          }
        });
  }

  private interface Crashes {
    void run(SwitchoverScenario scenario, MirrorRelay mirror) throws Exception;
  }

  /** Plans a switchover, lets it crash, and finishes it with {@code run}. */
  private void runScenario(Layout instances, Crashes crashes) throws Exception {

    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        instances,
        scenario -> {
          scenario.startLoad("java-idempotent,java-classic", 50);
          scenario.prepare();
          try (var mirror = new MirrorRelay(lab.mirror(), scenario.connector())) {
            scenario.configureMirror(mirror.yaml());
            scenario.plan();
            crashes.run(scenario, mirror);
            scenario.move();
          }
          scenario.checkAfterMove();
          scenario.verify(Disruption.CRASHES);
        });
  }

  /** Runs the command up to the phase and kills the victim. A killed instance is started again. */
  private static void kill(
      SwitchoverScenario scenario, MirrorRelay mirror, Victim victim, Phase phase)
      throws Exception {
    for (int attempt = 1; attempt <= SwitchoverScenario.MAX_ATTEMPTS; attempt++) {
      var gate = mirror.holdNextStop(phase != Phase.PAUSED);
      try (var run = scenario.startCommand(Map.of(), "run", "--yes")) {
        boolean reached = awaitWhileRunning(run, gate.reached()::isDone);
        if (reached && phase.compareTo(Phase.FENCED) >= 0) {
          gate.proceed().complete(true);
          reached =
              awaitWhileRunning(
                  run, phase == Phase.FENCED ? scenario::isFenced : scenario::isCommitted);
        }
        if (reached) {
          if (victim == Victim.COMMAND) {
            run.kill();
          } else {
            scenario.instances().kill(0);
          }
          SwitchoverScenario.log(
              "killed the %s in phase %s; committed: %s"
                  .formatted(victim, phase, scenario.isCommitted()));
        }
        gate.proceed().complete(victim == Victim.INSTANCE);
        if (victim == Victim.INSTANCE) {
          scenario.instances().start();
        }
        var _ = scenario.awaitExit(run);
        if (reached) {
          return;
        }
      }
      if (scenario.isCommitted()) {
        return; // The commit of the previous run was still on its way when that was killed.
      }
      scenario.assertAborted();
    }
    throw new AssertionError("No run reached the phase " + phase);
  }

  /** Returns whether the condition holds, once it does or the command has exited. */
  private static boolean awaitWhileRunning(SluiceProcess run, Callable<Boolean> condition)
      throws Exception {
    var held = new AtomicBoolean();
    await()
        .atMost(Duration.ofMinutes(3))
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(2))
        .until(
            () -> {
              boolean exited = run.exitsWithin(Duration.ZERO);
              held.set(condition.call());
              return exited || held.get();
            });
    return held.get();
  }
}
