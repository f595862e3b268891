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
 * Quiesces a connection in order to close it or switch it to another generation. The {@link
 * ConnectionQuiescer} is created on demand, so normal traffic does not pay for it.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class GenerationSwitch {

  private static final Logger LOG = LoggerFactory.getLogger(GenerationSwitch.class);

  private final ClientConnection connection;

  private @Nullable ConnectionQuiescer host;

  /** The latest switch, which waits for in-flight requests to complete. */
  private @Nullable PlannedSwitch plan;

  /** A switch whose new upstream connection is still being opened. */
  private @Nullable PlannedSwitch dialling;

  private @Nullable QuiesceOptions dialTerms;

  GenerationSwitch(ClientConnection connection) {
    this.connection = connection;
  }

  void mark(QuiesceOptions terms) {
    abandonSwitch();
    goQuiet(terms);
  }

  /** Moves the deadline earlier without changing whether the connection is closed or switched. */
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

  /** See {@link ClientConnection#switchTo}. */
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

  private boolean isToEnd() {
    return host != null && plan == null && host.isUnderWay();
  }

  /** Closes the connection instead of switching it, in drain order if a drain is active. */
  private void giveUp(QuiesceOptions terms) {
    abandonSwitch();
    if (!connection.generation().connections().cannotStay(connection)) {
      mark(terms.by(Way.PAUSE_AND_CLOSE));
    }
  }

  /** Connects before quiescing, so that the client does not wait for the new connection. */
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
          dialled); // For example, the client has started SASL or a share session meanwhile.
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

  /** Keeps the current upstream connection if the upstream settings are unchanged. */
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

  /** Quiesces with an expired deadline, so that in-flight requests are reported as lost. */
  void cut() {
    long now = System.nanoTime();
    mark(new QuiesceOptions(Way.PAUSE_AND_CLOSE, QuiesceLimits.MIN_PAUSE.toNanos(), now, now));
  }

  void release() {
    abandonSwitch();
  }

  boolean makesAnew() {
    return plan != null && plan.renews() && plan.isPossible();
  }

  /** Performs the planned switch and returns whether it was possible. Nothing may be in flight. */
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

  void switched(Generation former, QuiesceReport report) {
    former.connections().wentQuiet(report);
    former.connections().left(connection);
  }

  void isOpenAgain() {
    host = null;
  }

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

  boolean isHosted() {
    return host != null;
  }

  boolean isUnderWay() {
    return host != null && host.isUnderWay();
  }

  /** See {@link ConnectionQuiescer#isDispatching}. */
  boolean isDispatching() {
    return host != null && host.isDispatching();
  }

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

  /** See {@link ConnectionQuiescer#takenIn}. */
  void takenIn() {
    if (host != null) {
      host.takenIn();
    }
  }

  void bytesRead() {
    if (host != null) {
      host.bytesRead(connection.requests().isWhole());
    }
  }

  /** See {@link ConnectionQuiescer#responseCame}. */
  int responseCame(long position, short key, short version) {
    return host == null ? ConnectionQuiescer.PASS : host.responseCame(position, key, version);
  }

  /** Called when the last byte of a response has been passed to the client channel. */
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
