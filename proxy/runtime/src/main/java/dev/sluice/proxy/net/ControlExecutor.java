package dev.sluice.proxy.net;

import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread on which all virtual cluster state changes.
 *
 * <p>Unlike Netty's default executor, it survives a task that throws. Otherwise one exception would
 * prevent all later drains, reloads and shutdown.
 */
public final class ControlExecutor extends SingleThreadEventExecutor {

  private static final Logger LOG = LoggerFactory.getLogger(ControlExecutor.class);

  public ControlExecutor(ThreadFactory threadFactory) {
    super(null, threadFactory, true);
  }

  @Override
  protected void run() {
    do {
      var task = takeTask();
      if (task != null) {
        runGuarded(task);
        updateLastExecutionTime();
      }
    } while (!confirmShutdown());
  }

  /**
   * Runs a task and logs what it throws. Periodic tasks need this because an executor silently
   * cancels one that throws.
   */
  public static void runGuarded(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      try {
        LOG.atError().setCause(e).log("Uncaught exception in control thread task");
      } catch (OutOfMemoryError _) {
        // Logging needs memory too, and later tasks must still run.
      }
    }
  }
}
