package dev.sluice.roller.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.Role;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RecoveryProbe;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Test;

/** Tests that a single observation, as used for planning, both discovers and probes a node. */
@DisplayNameGeneration(DisplayNameGenerator.ReplaceUnderscores.class)
class FirstLookTest {

  private static final Duration LIMIT = Duration.ofSeconds(40);
  private static final NodeConfig UNWRITTEN =
      new NodeConfig(3, Set.of(Role.BROKER), Optional.empty());

  @Test
  void a_first_look_asks_a_server_whose_address_only_kafka_tells() throws Exception {
    try (var broker = new GeneratedBroker(1, 1);
        var kafka = AdminClients.open(broker.address(), Optional.empty(), Map.of());
        var observer = new ClusterObserver(parts(kafka), Clock.systemUTC())) {
      var view = observer.look(RollHistory.EMPTY, RollPolicy.DEFAULT).view();

      var answering = requireNonNull(view.servers().get(UNWRITTEN.id())).answering();
      assertThat(answering instanceof Observed.Known<Boolean>(Boolean answers, _) && answers)
          .as("%s", answering)
          .isTrue();
    }
  }

  private static ClusterObserver.Parts parts(AdminClients kafka) {
    return new ClusterObserver.Parts(
        "generated",
        kafka,
        new Running(),
        RecoveryProbe.NONE,
        DesiredConfigSource.NONE,
        List.of(UNWRITTEN),
        Optional.empty(),
        LIMIT);
  }

  record Running() implements Platform {
    @Override
    public PlatformStatus look(NodeConfig server) {
      return new PlatformStatus(ProcessState.RUNNING, Instant.EPOCH, true, "", "", "", List.of());
    }

    @Override
    public String name() {
      return "one that says that all is well";
    }

    @Override
    public void restart(NodeConfig server, Optional<Instant> process) {}

    @Override
    public List<String> lastWords(NodeConfig server, int most) {
      return List.of();
    }
  }
}
