// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.sluice.audit.ledger.LogLine;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A {@link ClientLogSource} for Logback. While any subscription is open, Kafka client messages go
 * only to the subscribers.
 */
public final class LogbackSource implements ClientLogSource {

  private static final String KAFKA_LOGGER_NAME = "org.apache.kafka";

  @Override
  public Subscription subscribe(Consumer<LogLine> listener) {
    var logger = (Logger) LoggerFactory.getLogger(KAFKA_LOGGER_NAME);
    synchronized (logger) {
      var appender = (ListenerAppender) logger.getAppender(ListenerAppender.NAME);
      if (appender == null) {
        appender = new ListenerAppender(logger.getLevel());
        appender.attach(logger);
      }
      ListenerAppender attached = appender;
      attached.listeners.add(listener);
      return () -> unsubscribe(logger, attached, listener);
    }
  }

  private static void unsubscribe(
      Logger logger, ListenerAppender appender, Consumer<LogLine> listener) {
    synchronized (logger) {
      if (appender.listeners.remove(listener) && appender.listeners.isEmpty()) {
        appender.detach(logger);
      }
    }
  }

  private static final class ListenerAppender extends AppenderBase<ILoggingEvent> {

    static final String NAME = "sluice-audit";

    private final List<Consumer<LogLine>> listeners = new CopyOnWriteArrayList<>();
    private final @Nullable Level previousLevel;

    ListenerAppender(@Nullable Level previousLevel) {
      this.previousLevel = previousLevel;
      setName(NAME);
    }

    void attach(Logger logger) {
      start();
      logger.addAppender(this);
      logger.setLevel(Level.INFO);
      logger.setAdditive(false);
    }

    void detach(Logger logger) {
      logger.detachAppender(this);
      logger.setLevel(previousLevel);
      logger.setAdditive(true);
    }

    @Override
    protected void append(ILoggingEvent event) {
      String name = event.getLoggerName();
      var line =
          new LogLine(
              level(event.getLevel()),
              name.substring(name.lastIndexOf('.') + 1),
              event.getThreadName(),
              event.getFormattedMessage());
      listeners.forEach(listener -> listener.accept(line));
    }

    private static LogLine.Level level(Level level) {
      if (level.isGreaterOrEqual(Level.ERROR)) {
        return LogLine.Level.ERROR;
      }
      return level.isGreaterOrEqual(Level.WARN) ? LogLine.Level.WARN : LogLine.Level.INFO;
    }
  }
}
