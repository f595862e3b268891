// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.ResourceLeakTracker;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A Netty leak detector that records leaks. Installed through the {@code
 * io.netty.customResourceLeakDetector} system property.
 */
public final class LeakRecorder<T> extends ResourceLeakDetector<T> {

  private static final Queue<String> LEAKS = new ConcurrentLinkedQueue<>();
  private static final AtomicLong UNRELEASED = new AtomicLong();
  private static final int GC_RUNS = 3;

  public LeakRecorder(Class<?> resourceType, int samplingInterval) {
    super(resourceType, samplingInterval);
  }

  @SuppressWarnings("deprecation") // Called by Netty, reflectively.
  public LeakRecorder(Class<?> resourceType, int samplingInterval, long maxActive) {
    super(resourceType, samplingInterval, maxActive);
  }

  @Override
  public @Nullable ResourceLeakTracker<T> track(T resource) {
    var tracker = super.track(resource);
    return tracker == null ? null : new CountingTracker<>(tracker);
  }

  @Override
  public ResourceLeakTracker<T> trackForcibly(T resource) {
    return new CountingTracker<>(super.trackForcibly(resource));
  }

  @Override
  protected boolean needReport() {
    return true;
  }

  @Override
  protected void reportTracedLeak(String resourceType, String records) {
    LEAKS.add(resourceType + records);
  }

  @Override
  protected void reportUntracedLeak(String resourceType) {
    LEAKS.add(resourceType);
  }

  /** Fails if a buffer was garbage-collected without being released. */
  static void assertNothingLeaked() {
    // Full collections are slow, and cannot find a leak if every tracked buffer was released.
    for (int i = 0; i < GC_RUNS && UNRELEASED.get() > 0; i++) {
      System.gc();
      // Netty reports leaks on the next allocation.
      ByteBufAllocator.DEFAULT.buffer(1).release();
    }
    var first = LEAKS.peek();
    int count = LEAKS.size();
    LEAKS.clear();
    if (first != null) {
      throw new AssertionError(count + " buffers leaked, the first: " + first);
    }
  }

  private static final class CountingTracker<T> implements ResourceLeakTracker<T> {
    private final ResourceLeakTracker<T> delegate;

    CountingTracker(ResourceLeakTracker<T> delegate) {
      this.delegate = delegate;
      UNRELEASED.incrementAndGet();
    }

    @Override
    public void record() {
      delegate.record();
    }

    @Override
    public void record(Object hint) {
      delegate.record(hint);
    }

    @Override
    public boolean close(T resource) {
      boolean closed = delegate.close(resource);
      if (closed) {
        UNRELEASED.decrementAndGet();
      }
      return closed;
    }

    @Override
    public @Nullable Throwable getCloseStackTraceIfAny() {
      return delegate.getCloseStackTraceIfAny();
    }
  }
}
