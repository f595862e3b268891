package dev.sluice.roller.recovery;

import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.RecoveryProbe;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Reads a node's log recovery status over JMX.
 *
 * <p>JMX has no timeout, so an unresponsive node blocks one thread and is not queried again until
 * that call returns.
 */
public final class JmxProbe implements RecoveryProbe {

  private static final String BROKER_STATE = "kafka.server:type=KafkaServer,name=BrokerState";
  private static final String LOGS = "kafka.log:type=LogManager,name=remainingLogsToRecover,*";
  private static final String SEGMENTS =
      "kafka.log:type=LogManager,name=remainingSegmentsToRecover,*";

  private final Map<Integer, FutureTask<RecoveryStatus>> asked = new ConcurrentHashMap<>();
  private final Where where;
  private final Duration limit;

  /** Locates a node's JMX endpoint. */
  @FunctionalInterface
  public interface Where {
    /** Returns the URL, such as {@code service:jmx:rmi:///jndi/rmi://kafka-1:9999/jmxrmi}. */
    JMXServiceURL of(NodeConfig server) throws IOException;
  }

  public JmxProbe(Where where, Duration limit) {
    this.where = where;
    this.limit = limit;
  }

  @Override
  public RecoveryStatus look(NodeConfig server) throws IOException, InterruptedException {
    FutureTask<RecoveryStatus> task = new FutureTask<>(() -> askOnce(server));
    if (asked.putIfAbsent(server.id(), task) != null) {
      throw new IOException("JMX has not yet answered what it was asked before");
    }
    Thread.ofPlatform().daemon().name("jmx-probe-" + server.id()).start(task);
    try {
      return task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException("JMX did not answer within " + limit, e);
    } catch (ExecutionException e) {
      throw new IOException("JMX: " + e.getCause(), e);
    }
  }

  /**
   * Clears the in-flight entry before the result is published, so that the caller can probe again
   * immediately.
   */
  private RecoveryStatus askOnce(NodeConfig server) throws IOException, JMException {
    try {
      return ask(server);
    } finally {
      asked.remove(server.id());
    }
  }

  /** Queries the node. JNDI is acceptable here because the operator configures the URL. */
  @SuppressWarnings("BanJNDI")
  private RecoveryStatus ask(NodeConfig server) throws IOException, JMException {
    try (JMXConnector connector = JMXConnectorFactory.connect(where.of(server))) {
      MBeanServerConnection beans = connector.getMBeanServerConnection();
      try {
        int state = number(beans, new ObjectName(BROKER_STATE));
        return BrokerStates.reading(state, sum(beans, LOGS), sum(beans, SEGMENTS));
      } catch (InstanceNotFoundException e) {
        if (!server.broker()) {
          // A dedicated controller has only the metadata log.
          return RecoveryStatus.NOT_RECOVERING;
        }
        throw e;
      }
    }
  }

  private static int sum(MBeanServerConnection beans, String pattern)
      throws IOException, JMException {
    int sum = 0;
    for (ObjectName name : beans.queryNames(new ObjectName(pattern), null)) {
      sum += number(beans, name);
    }
    return sum;
  }

  private static int number(MBeanServerConnection beans, ObjectName name)
      throws IOException, JMException {
    return ((Number) beans.getAttribute(name, "Value")).intValue();
  }
}
