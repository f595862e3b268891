// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.LoggerFactory;

/** Captures the log events of the proxy and Netty at INFO and above until it is closed. */
public final class ProxyLogCapture extends AppenderBase<ILoggingEvent> implements AutoCloseable {

  private static final List<String> LOGGERS = List.of("dev.sluice", "io.netty");

  private final Queue<ILoggingEvent> events = new ConcurrentLinkedQueue<>();

  public ProxyLogCapture() {
    start();
    for (var name : LOGGERS) {
      logger(name).setLevel(Level.INFO);
      logger(name).setAdditive(false);
      logger(name).addAppender(this);
    }
  }

  @Override
  protected void append(ILoggingEvent event) {
    event.getFormattedMessage();
    events.add(event);
  }

  /** Returns the warnings and errors about individual closed connections. */
  public List<String> connectionWarnings() {
    return atLeast(Level.WARN).stream().filter(line -> line.contains("Closed connection")).toList();
  }

  /** Returns the number of closed connections that warnings report, including suppressed ones. */
  public long closedConnectionCount() {
    return events.stream()
        .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
        .filter(event -> event.getFormattedMessage().startsWith("Closed "))
        .mapToLong(
            event ->
                suppressedCount(event)
                    + (event.getFormattedMessage().startsWith("Closed connection") ? 1 : 0))
        .sum();
  }

  private static long suppressedCount(ILoggingEvent event) {
    var pairs = event.getKeyValuePairs();
    return pairs == null
        ? 0
        : pairs.stream()
            .filter(pair -> pair.key.equals("suppressed"))
            .mapToLong(pair -> (Long) pair.value)
            .sum();
  }

  public List<String> errors() {
    return atLeast(Level.ERROR);
  }

  /**
   * Returns Netty's warnings, which reveal uncaught exceptions in listeners and tasks.
   *
   * <p>A lookup or a login may finish on its own thread while the proxy stops. Netty usually
   * rejects its result, which the proxy ignores. In a narrow race it drops the task and warns.
   */
  public List<String> nettyWarnings() {
    return events.stream()
        .filter(event -> event.getLoggerName().startsWith("io.netty"))
        .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
        .filter(
            event -> !event.getFormattedMessage().contains("terminated with non-empty task queue"))
        .map(ProxyLogCapture::format)
        .toList();
  }

  /**
   * Returns the warnings that brokers report no cluster ID, as a {@link StubBroker} usually does.
   */
  public List<String> missingClusterIdWarnings() {
    return events.stream()
        .filter(ProxyLogCapture::isMissingClusterId)
        .map(ProxyLogCapture::format)
        .toList();
  }

  private static boolean isMissingClusterId(ILoggingEvent event) {
    return event.getLevel().equals(Level.WARN)
        && event.getFormattedMessage().startsWith("The brokers report no cluster ID");
  }

  /** Omits the {@link #missingClusterIdWarnings}. */
  public List<String> atLeast(Level level) {
    return events.stream()
        .filter(event -> !isMissingClusterId(event))
        .filter(event -> event.getLevel().isGreaterOrEqual(level))
        .map(ProxyLogCapture::format)
        .toList();
  }

  private static String format(ILoggingEvent event) {
    var thrown = event.getThrowableProxy();
    return event.getLevel()
        + " "
        + event.getKeyValuePairs()
        + " "
        + event.getFormattedMessage()
        + (thrown == null ? "" : " " + ThrowableProxyUtil.asString(thrown));
  }

  private static Logger logger(String name) {
    return (Logger) LoggerFactory.getLogger(name);
  }

  @Override
  public void close() {
    LOGGERS.forEach(name -> logger(name).detachAppender(this));
    stop();
  }
}
