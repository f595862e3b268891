package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.LoggerFactory;

/** Enables Netty's paranoid leak detection for the JVM and collects its reports until closed. */
final class BufferLeakMonitor extends AppenderBase<ILoggingEvent> implements AutoCloseable {

  private static final int GC_RUNS = 3;

  private final Queue<String> leakReports = new ConcurrentLinkedQueue<>();
  private final ResourceLeakDetector.Level previousLevel = ResourceLeakDetector.getLevel();

  private BufferLeakMonitor() {
    triggerLeakDetection(); // Flush leaks from earlier tests.
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
    logger().addAppender(this);
    start();
  }

  static BufferLeakMonitor install() {
    return new BufferLeakMonitor();
  }

  private static Logger logger() {
    return (Logger) LoggerFactory.getLogger(ResourceLeakDetector.class);
  }

  @Override
  protected void append(ILoggingEvent event) {
    leakReports.add(event.getFormattedMessage());
  }

  void assertNoLeaks() {
    triggerLeakDetection();
    assertThat(leakReports).as("leaked buffers").isEmpty();
  }

  private static void triggerLeakDetection() {
    for (int i = 0; i < GC_RUNS; i++) {
      System.gc();
      // Netty reports leaks on the next allocation.
      ByteBufAllocator.DEFAULT.buffer(1).release();
    }
  }

  @Override
  public void close() {
    logger().detachAppender(this);
    stop();
    ResourceLeakDetector.setLevel(previousLevel);
  }
}
