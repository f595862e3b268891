// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Installs handlers for SIGINT, SIGTERM and SIGHUP.
 *
 * <p>Uses {@code sun.misc.Signal} reflectively to avoid a compiler warning. A shutdown hook would
 * neither see a second signal nor preserve the exit status.
 */
public final class Signals {

  private static final int SIGNAL_EXIT_BASE = 128;
  private static final String HANG_UP = "HUP";
  private static final Map<String, Integer> STOP_SIGNAL_NUMBERS = Map.of("INT", 2, "TERM", 15);
  private static final Logger LOG = LoggerFactory.getLogger(Signals.class);

  private Signals() {}

  /**
   * Runs the callback on the first signal, and halts the JVM on the second SIGINT or SIGTERM.
   *
   * <p>SIGHUP does not count toward those two, because it is no request to hurry. A closing
   * terminal often sends SIGHUP twice, and the end of a login session can add a SIGTERM.
   *
   * @param callback receives the signal's name, on a separate thread
   */
  public static void onTermination(Consumer<String> callback) {
    var notified = new AtomicBoolean();
    Consumer<String> notifyOnce =
        name -> {
          if (!notified.getAndSet(true)) {
            callback.accept("SIG" + name);
          }
        };
    tryRegister(HANG_UP, () -> notifyOnce.accept(HANG_UP));

    var stopRequested = new AtomicBoolean();
    STOP_SIGNAL_NUMBERS.forEach(
        (name, number) ->
            tryRegister(
                name,
                () -> {
                  if (stopRequested.getAndSet(true)) {
                    Runtime.getRuntime().halt(SIGNAL_EXIT_BASE + number);
                  }
                  notifyOnce.accept(name);
                }));
  }

  /**
   * Runs the callback on every SIGHUP instead of terminating. Returns false if SIGHUP cannot be
   * handled.
   */
  public static boolean onHangUp(Runnable callback) {
    return tryRegister(HANG_UP, callback);
  }

  private static boolean tryRegister(String name, Runnable callback) {
    try {
      return register(name, callback);
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      LOG.atWarn()
          .addKeyValue("signal", name)
          .setCause(e)
          .log(
              "Failed to install signal handler; this signal will terminate the process immediately");
      return false;
    }
  }

  /**
   * Returns false if the signal was ignored at startup, in which case the JVM keeps ignoring it.
   */
  private static boolean register(String name, Runnable callback)
      throws ReflectiveOperationException {
    var signalClass = Class.forName("sun.misc.Signal");
    var handlerClass = Class.forName("sun.misc.SignalHandler");
    var run =
        MethodHandles.lookup()
            .findVirtual(Runnable.class, "run", MethodType.methodType(void.class))
            .bindTo(callback);
    var adapted = MethodHandles.dropArguments(run, 0, signalClass);
    var previous =
        signalClass
            .getMethod("handle", signalClass, handlerClass)
            .invoke(
                null,
                signalClass.getConstructor(String.class).newInstance(name),
                MethodHandleProxies.asInterfaceInstance(handlerClass, adapted));
    return !handlerClass.getField("SIG_IGN").get(null).equals(previous);
  }
}
