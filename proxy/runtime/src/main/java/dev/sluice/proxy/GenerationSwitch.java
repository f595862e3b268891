package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.Way;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.protocol.RequestHeaderParser;
import dev.sluice.protocol.RequestTrait;
import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What makes a connection go quiet, to end or to be served by another generation. There is a {@link
 * ConnectionQuiescer} only while it is wanted: a connection that nobody wants quiet costs nothing.
 * Belongs to the connection's event loop.
 */
final class GenerationSwitch {

  private static final Logger LOG = LoggerFactory.getLogger(GenerationSwitch.class);

  private final ClientConnection connection;

  private @Nullable ConnectionQuiescer host;

  /** What it is to be switched to; of several, the newest. */
  private @Nullable PlannedSwitch plan;

  /** The same, while its broker is being reached. */
  private @Nullable PlannedSwitch dialling;

  /** By when that is to be over. */
  private @Nullable QuiesceOptions dialTerms;

  GenerationSwitch(ClientConnection connection) {
    this.connection = connection;
  }

  // ---- what is wanted ------------------------------------------------------------------------

  /** It is to go quiet, and to end. */
  void mark(QuiesceOptions terms) {
    abandonSwitch();
    goQuiet(terms);
  }

  /** If it is going quiet, that is to be sooner; to what end does not change. */
  void tighten(QuiesceOptions terms) {
    if (dialling != null) {
      dialTerms = terms;
    } else if (plan != null) {
      goQuiet(terms.by(plan.way()));
    } else if (isUnderWay()) {
      goQuiet(terms);
    }
  }

  private void goQuiet(QuiesceOptions terms) {
    if (host == null) {
      if (connection.isEnding()) {
        return;
      }
      host = new ConnectionQuiescer(connection);
    }
    host.mark(terms, connection.requests().isWhole(), connection.clientSide().wasServed());
    if (host != null && connection.parting().clientHasEnded()) {
      host.clientEnded();
    }
  }

  /** As {@link ClientConnection#switchTo}. */
  void switchTo(Generation next, QuiesceOptions terms) {
    if (connection.isEnding() || isToEnd()) {
      return;
    }
    var gateway = next.gatewayAs(connection.gateway());
    boolean renews = PlannedSwitch.renews(connection, next);
    if (gateway == null || (renews && connection.introduction().hasAuthenticated())) {
      giveUp(terms);
      return;
    }
    var wanted = new PlannedSwitch(next, gateway, renews, null);
    if (renews) {
      dial(wanted, terms);
    } else {
      await(wanted, terms);
    }
  }

  /** Whether it was told to end before. */
  private boolean isToEnd() {
    return host != null && plan == null && host.isUnderWay();
  }

  /** It will not be switched, but end: when its turn has come, if somebody knows of turns. */
  private void giveUp(QuiesceOptions terms) {
    abandonSwitch();
    if (!connection.generation().connections().cannotStay(connection)) {
      mark(terms.by(Way.PAUSE_AND_CLOSE));
    }
  }

  /** Reaches the broker before the client has to wait for anything. */
  private void dial(PlannedSwitch wanted, QuiesceOptions terms) {
    abandonSwitch();
    dialling = wanted;
    dialTerms = terms;
    wanted
        .next()
        .dial(connection.node(), connection.client().eventLoop())
        .addListener((Future<Channel> dialled) -> dialled(dialled, wanted));
  }

  private void dialled(Future<Channel> dialled, PlannedSwitch wanted) {
    var terms = dialTerms;
    if (!wanted.equals(dialling) || terms == null || connection.isEnding()) {
      BrokerConnection.discard(dialled);
    } else if (!PlannedSwitch.renews(connection, wanted.next())) {
      BrokerConnection.discard(
          dialled); // It has begun to share records, or has authenticated itself.
      await(wanted.keeping(), terms);
    } else if (connection.introduction().hasAuthenticated()) {
      BrokerConnection.discard(dialled);
      giveUp(terms);
    } else if (dialled.isSuccess()) {
      await(wanted.with((SocketChannel) dialled.getNow()), terms);
    } else {
      unreached(wanted, terms, dialled.cause());
    }
  }

  /** Whose broker is reached as before, and cannot be just now, is served by who serves it. */
  private void unreached(PlannedSwitch wanted, QuiesceOptions terms, Throwable cause) {
    boolean stays = wanted.next().reachesAs(connection.generation());
    LOG.atDebug()
        .addKeyValue("virtualCluster", connection.generation().name())
        .addKeyValue("client", connection.from())
        .setCause(cause)
        .log(
            "No broker of the new generation was reached; the connection {}",
            stays ? "keeps its own" : "is closed quietly");
    if (stays) {
      await(wanted.keeping(), terms);
    } else {
      giveUp(terms);
    }
  }

  /** From here on the moment is waited for. */
  private void await(PlannedSwitch wanted, QuiesceOptions terms) {
    abandonSwitch();
    plan = wanted;
    goQuiet(terms.by(wanted.way()));
  }

  private void abandonSwitch() {
    dialling = null;
    if (plan != null) {
      plan.abandon();
      plan = null;
    }
  }

  /** What it has not done by now it will not do. */
  void cut() {
    long now = System.nanoTime();
    mark(new QuiesceOptions(Way.PAUSE_AND_CLOSE, QuiesceLimits.MIN_PAUSE.toNanos(), now, now));
  }

  /** The connection ends. */
  void release() {
    abandonSwitch();
  }

  // ---- what the host has done ----------------------------------------------------------------

  /** Whether the switch that comes next puts another upstream connection behind the client. */
  boolean makesAnew() {
    return plan != null && plan.renews() && plan.isPossible();
  }

  /** Makes the switch, now that nothing is in flight; returns whether it was made. */
  boolean makeSwitch() {
    var made = plan;
    if (made == null || !made.isPossible()) {
      abandonSwitch();
      return false;
    }
    plan = null;
    connection.belongTo(made.next(), made.gateway(), made.fresh());
    return true;
  }

  /** It has gone quiet and goes on with another generation. */
  void switched(Generation former, QuiesceReport report) {
    former.connections().wentQuiet(report);
    former.connections().left(connection);
  }

  /** There is nothing more to host. */
  void isOpenAgain() {
    host = null;
  }

  /** It is over. */
  void closed(QuiesceReport report) {
    abandonSwitch();
    connection.generation().connections().wentQuiet(report);
    if (report.count(QuiesceOutcome.FORCED) > 0) {
      connection.parting().cut();
    } else {
      connection.end(
          report.count(QuiesceOutcome.CLIENT_LEFT) > 0
              ? DisconnectCause.CLIENT_CLOSED
              : DisconnectCause.DRAINED,
          null);
    }
  }

  // ---- what is told --------------------------------------------------------------------------

  /** Whether somebody has to be told what happens. */
  boolean isHosted() {
    return host != null;
  }

  /** Whether it goes quiet, and has not yet. */
  boolean isUnderWay() {
    return host != null && host.isUnderWay();
  }

  /** See {@link ConnectionQuiescer#isDispatching}. */
  boolean isDispatching() {
    return host != null && host.isDispatching();
  }

  /** What becomes of the request that was just peeked. */
  ConnectionQuiescer.Verdict admit(
      RequestHeaderParser peek, int maxWaitMillis, boolean acknowledging) {
    short key = peek.apiKey();
    connection.introduction().asked(key);
    if (host == null) {
      return ConnectionQuiescer.Verdict.FORWARD;
    }
    if (!peek.answered()) {
      return host.oneWayRead();
    }
    var trait = acknowledging ? RequestTrait.ACKNOWLEDGING : RequestTrait.PLAIN;
    long position = connection.inFlight().nextPosition();
    return host.requestRead(
        RequestClassifier.of(position, key, peek.apiVersion(), maxWaitMillis, trait));
  }

  /** What was read and admitted is in flight. */
  void takenIn() {
    if (host != null) {
      host.takenIn();
    }
  }

  /** A burst of reading has ended. */
  void bytesRead() {
    if (host != null) {
      host.bytesRead(connection.requests().isWhole());
    }
  }

  /**
   * The header of a response has come; returns what {@link ConnectionQuiescer#responseCame} does.
   */
  int responseCame(long position, short key, short version) {
    return host == null ? ConnectionQuiescer.PASS : host.responseCame(position, key, version);
  }

  /** The last byte of a response is with the client's channel. */
  void answered(long position) {
    if (host != null) {
      host.answered(position);
    }
  }

  void written(long position) {
    if (host != null) {
      host.written(position);
    }
  }

  void oneWaysWritten(int count) {
    if (host != null) {
      host.oneWaysWritten(count);
    }
  }

  void clientEnded() {
    if (host != null) {
      host.clientEnded();
    }
  }

  void clientLost() {
    if (host != null) {
      host.clientLost();
    }
  }

  void upstreamEnded() {
    if (host != null) {
      host.upstreamEnded();
    }
  }
}
