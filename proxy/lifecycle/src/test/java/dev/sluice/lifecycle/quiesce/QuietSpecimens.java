package dev.sluice.lifecycle.quiesce;

import static dev.sluice.lifecycle.quiesce.QuiesceOptions.Way.IN_PLACE;
import static dev.sluice.lifecycle.quiesce.QuiesceOptions.Way.PAUSE_AND_CLOSE;
import static dev.sluice.lifecycle.quiesce.Wire.GRACE;
import static dev.sluice.lifecycle.quiesce.Wire.MILLI;
import static dev.sluice.lifecycle.quiesce.Wire.fetch;
import static dev.sluice.lifecycle.quiesce.Wire.join;
import static dev.sluice.lifecycle.quiesce.Wire.metadata;
import static dev.sluice.lifecycle.quiesce.Wire.produce;

import dev.sluice.lifecycle.quiesce.ClientTraits.Courtesy;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.WhenLate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Sample states for every quiesce phase and sample events of every type. */
final class QuietSpecimens {

  /** The time of the sample events, by which all sample states have been reached. */
  private static final long NOW = GRACE * MILLI + 15 * MILLI;

  private QuietSpecimens() {}

  static Map<String, QuiesceState> states() {
    var states = new LinkedHashMap<String, QuiesceState>();
    states.put("open", QuiesceStateMachine.OPEN);
    states.put("shaking hands", late().notGreeted().marked(PAUSE_AND_CLOSE).state());
    states.put("marked", late().with(produce(1)).marked(PAUSE_AND_CLOSE).state());
    states.put("marked, nothing in flight", late().marked(PAUSE_AND_CLOSE).state());
    states.put("pausing", pausing().state());
    states.put("pausing, a request in flight", pausing().reads(produce(2)).state());
    states.put("pausing, a poll held", pausing().reads(fetch(2, 30_000)).state());
    states.put(
        "pausing, known",
        late()
            .of(Courtesy.HONOURS)
            .with(produce(1))
            .marked(PAUSE_AND_CLOSE)
            .at(1)
            .responds(1)
            .state());
    states.put("refusing", new Wire().with(produce(1)).marked(PAUSE_AND_CLOSE).ring(GRACE).state());
    states.put(
        "unread",
        late().of(Courtesy.IGNORES).with(produce(1), fetch(2, 9)).marked(PAUSE_AND_CLOSE).state());
    states.put("staying, a join", late().with(join(1)).marked(IN_PLACE).state());
    states.put("staying, sharing", late().sharing().marked(IN_PLACE).state());
    states.put("stilling", late().with(produce(1)).marked(IN_PLACE).state());
    states.put("still", late().marked(IN_PLACE).state());
    states.put(
        "switched",
        late().marked(IN_PLACE).tell(new QuiesceEvent.SwitchMade(NOW - MILLI, true)).state());
    var ended = late().idleFor(500).marked(PAUSE_AND_CLOSE);
    states.put("half closed", ended.state());
    states.put("closed", ended.tell(new QuiesceEvent.ClientLost(NOW)).state());
    return states;
  }

  static List<QuiesceEvent> events() {
    var client = new ClientTraits(Courtesy.UNKNOWN, 0, false);
    return List.of(
        marked(PAUSE_AND_CLOSE, client),
        marked(IN_PLACE, client),
        marked(IN_PLACE, new ClientTraits(Courtesy.UNKNOWN, 0, true)),
        marked(PAUSE_AND_CLOSE, new ClientTraits(Courtesy.IGNORES, 0, false)),
        new QuiesceEvent.TermsTightened(NOW, Wire.terms(PAUSE_AND_CLOSE)),
        new QuiesceEvent.TermsTightened(NOW, lateTerms(PAUSE_AND_CLOSE)),
        new QuiesceEvent.RequestRead(NOW, produce(3)),
        new QuiesceEvent.RequestRead(NOW, metadata(3)),
        new QuiesceEvent.RequestRead(NOW, fetch(3, 30_000)),
        new QuiesceEvent.RequestRead(NOW, Wire.request(3, Kind.ORDINARY, 0, WhenLate.CLOSED)),
        new QuiesceEvent.OneWayRead(NOW),
        new QuiesceEvent.BytesRead(NOW, true),
        new QuiesceEvent.OneWaysWritten(NOW, 1),
        new QuiesceEvent.ResponseCame(NOW, 1, true, 0),
        new QuiesceEvent.ResponseCame(NOW, 2, true, 0),
        new QuiesceEvent.Answered(NOW, 1),
        new QuiesceEvent.Written(NOW, 2),
        new QuiesceEvent.TimerRang(NOW),
        new QuiesceEvent.TimerRang(NOW + 150 * MILLI),
        new QuiesceEvent.TimerRang(NOW + 9_000 * MILLI),
        new QuiesceEvent.TimerRang(NOW + 30_000 * MILLI),
        new QuiesceEvent.ClientEnded(NOW),
        new QuiesceEvent.ClientLost(NOW),
        new QuiesceEvent.UpstreamEnded(NOW),
        new QuiesceEvent.SwitchMade(NOW, true),
        new QuiesceEvent.SwitchMade(NOW, false),
        new QuiesceEvent.SwitchFailed(NOW));
  }

  private static QuiesceOptions lateTerms(QuiesceOptions.Way way) {
    return new QuiesceOptions(way, Wire.PAUSE, NOW + 8_000 * MILLI, NOW + 10_000 * MILLI);
  }

  private static QuiesceEvent marked(QuiesceOptions.Way way, ClientTraits client) {
    return new QuiesceEvent.Marked(NOW, lateTerms(way), client, List.of(), 0, NOW, true, true);
  }

  /** Returns a driver whose drain starts shortly before {@link #NOW}. */
  private static Wire late() {
    return new Wire().beginning(NOW - 51 * MILLI);
  }

  private static Wire pausing() {
    var wire = late().with(produce(1)).marked(PAUSE_AND_CLOSE);
    return wire.at(1).responds(1).at(3);
  }
}
