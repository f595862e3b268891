// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Switches Sluice's own loggers between debug and their configured level. Libraries keep their
 * level, because their debug output can contain credentials and records. Thread-safe.
 */
public final class LogLevelSwitch {

  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.sluice");

  /** Null if the level is inherited. */
  private final @Nullable Level configured = logger.getLevel();

  /** Returns the level that is then in effect, such as {@code info}. */
  public synchronized String setDebug(boolean debug) {
    logger.setLevel(debug ? Level.DEBUG : configured);
    return level();
  }

  /** Returns the level that is in effect. */
  public String level() {
    return logger.getEffectiveLevel().toString().toLowerCase(Locale.ROOT);
  }
}
