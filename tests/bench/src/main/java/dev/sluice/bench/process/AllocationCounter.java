// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import com.sun.management.ThreadMXBean;
import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** Reads how much heap another JVM has allocated. Its metrics count that only at a collection. */
public final class AllocationCounter implements AutoCloseable {

  private final JMXConnector connector;
  private final ThreadMXBean threads;

  /** Starts the JVM's management agent, which disturbs its CPU time for a while. */
  @SuppressWarnings("BanJNDI") // The address comes from a child process.
  public AllocationCounter(long pid) throws IOException, AttachNotSupportedException {
    var jvm = VirtualMachine.attach(Long.toString(pid));
    try {
      connector = JMXConnectorFactory.connect(new JMXServiceURL(jvm.startLocalManagementAgent()));
    } finally {
      jvm.detach();
    }
    threads =
        ManagementFactory.newPlatformMXBeanProxy(
            connector.getMBeanServerConnection(),
            ManagementFactory.THREAD_MXBEAN_NAME,
            ThreadMXBean.class);
    var _ = bytes(); // The first call loads classes.
  }

  /** Returns the total since the JVM started. */
  public long bytes() {
    return threads.getTotalThreadAllocatedBytes();
  }

  @Override
  public void close() throws IOException {
    connector.close();
  }
}
