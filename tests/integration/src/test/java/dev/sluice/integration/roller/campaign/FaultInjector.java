// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Brings about the unrelated fault of a round, and what its change does to the links. */
final class FaultInjector implements AutoCloseable {

  private static final Duration CUT_OFF_DELAY = Duration.ofSeconds(3);
  private static final Duration DISTANT_LINK = Duration.ofMillis(40);
  private static final Duration SLOW_LINK = Duration.ofMillis(1_500);

  private final CampaignCluster cluster;
  private final Round round;
  private final ProcessWatcher processes;
  private final Runnable killRoller;
  private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
  private volatile boolean active;
  private boolean over;

  FaultInjector(
      CampaignCluster cluster, Round round, ProcessWatcher processes, Runnable killRoller) {
    this.cluster = cluster;
    this.round = round;
    this.processes = processes;
    this.killRoller = killRoller;
    cluster.links().apply(this::delayOf);
    var _ = processes.firstStop().thenRun(() -> schedule(this::begin, round.faultDelay()));
  }

  private Optional<Duration> delayOf(BrokerLinks.Link link) {
    boolean struck =
        active && link.leaderId() == round.victimId() && link.followerId() == round.peerId();
    if ((struck && round.fault() == Round.Fault.CUT_LINK) || isCutByChange(link)) {
      return Optional.empty();
    }
    if (struck && round.fault() == Round.Fault.SLOW_LINK) {
      return Optional.of(SLOW_LINK);
    }
    return Optional.of(round.change() == Round.Change.SMALL_FETCHES ? DISTANT_LINK : Duration.ZERO);
  }

  private boolean isCutByChange(BrokerLinks.Link link) {
    if (!processes.runsChange(link.leaderId())) {
      return false;
    }
    return switch (round.change()) {
      case CUTS_OFF_LATER -> link.sinceFirstFetch().compareTo(CUT_OFF_DELAY) > 0;
      case LOCKS_OUT_ONE ->
          link.followerId() == link.leaderId() % CampaignCluster.BROKER_IDS.size() + 1;
      default -> false;
    };
  }

  private void schedule(Runnable step, Duration delay) {
    var _ = scheduler.schedule(step, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  private synchronized void begin() {
    if (over) {
      return;
    }
    active = true;
    switch (round.fault()) {
      case FROZEN_BROKER -> cluster.kafka().node(round.victimId()).pause();
      case KILLED_BROKER -> cluster.kafka().node(round.victimId()).kill();
      case KILLED_ROLLER -> killRoller.run();
      case NONE, CUT_LINK, SLOW_LINK -> {}
    }
    schedule(this::end, round.faultDuration());
  }

  /** Ends the unrelated fault, or keeps it from beginning. */
  synchronized void end() {
    over = true;
    if (active && round.fault() == Round.Fault.FROZEN_BROKER) {
      cluster.kafka().node(round.victimId()).resume();
    } else if (active && round.fault() == Round.Fault.KILLED_BROKER) {
      cluster.kafka().node(round.victimId()).start();
    }
    active = false;
  }

  @Override
  public void close() {
    end();
    scheduler.shutdownNow();
  }
}
