// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Reconfigures the root logger's console appenders. */
public final class ConsoleLogOutput {

  /** The values of {@code --log-format}. */
  public enum Format {
    text,
    json
  }

  /** Restores console logging when closed. */
  public interface Redirection extends AutoCloseable {
    @Override
    void close();
  }

  private ConsoleLogOutput() {}

  /** Switches to one JSON object per line. Call this before starting threads that log. */
  public static void useJson() {
    for (var console : consoleAppenders()) {
      var encoder = new JsonLogEncoder();
      encoder.setContext(console.getContext());
      encoder.start();
      console.setEncoder(encoder);
    }
  }

  /**
   * Makes log events look like a command's other output, unless the operator has asked for a debug
   * log or supplied a Logback file. Call this before starting threads that log.
   */
  public static void usePlainLines(boolean interactive) {
    if (rootLogger().isDebugEnabled() || System.getProperty("logback.configurationFile") != null) {
      return;
    }
    for (var console : consoleAppenders()) {
      var layout = new PlainLogLayout(interactive);
      layout.setContext(console.getContext());
      layout.start();
      var encoder = new LayoutWrappingEncoder<ILoggingEvent>();
      encoder.setContext(console.getContext());
      encoder.setLayout(layout);
      encoder.start();
      console.setEncoder(encoder);
    }
  }

  /** Sends log output to the writer instead of the console. */
  public static Redirection redirectTo(PrintWriter writer) {
    var root = rootLogger();
    var consoles = consoleAppenders();
    var replacement =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            for (var console : consoles) {
              writer.print(new String(console.getEncoder().encode(event), StandardCharsets.UTF_8));
            }
            writer.flush();
          }
        };
    replacement.start();
    root.addAppender(replacement);
    consoles.forEach(root::detachAppender);
    return () -> {
      consoles.forEach(root::addAppender);
      root.detachAppender(replacement);
    };
  }

  private static List<ConsoleAppender<ILoggingEvent>> consoleAppenders() {
    var consoles = new ArrayList<ConsoleAppender<ILoggingEvent>>();
    for (var appenders = rootLogger().iteratorForAppenders(); appenders.hasNext(); ) {
      if (appenders.next() instanceof ConsoleAppender<ILoggingEvent> console) {
        consoles.add(console);
      }
    }
    return consoles;
  }

  private static Logger rootLogger() {
    return (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  }
}
