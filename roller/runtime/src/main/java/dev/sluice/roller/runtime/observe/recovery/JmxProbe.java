// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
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
import javax.rmi.ssl.SslRMIClientSocketFactory;

/**
 * Reads a node's log recovery status over JMX.
 *
 * <p>JMX has no timeout, so an unresponsive node blocks one thread and is not queried again until
 * that call returns.
 */
public final class JmxProbe implements LogRecoveryProbe {

  private static final String BROKER_STATE = "kafka.server:type=KafkaServer,name=BrokerState";
  private static final String REMAINING_LOGS =
      "kafka.log:type=LogManager,name=remainingLogsToRecover,*";
  private static final String REMAINING_SEGMENTS =
      "kafka.log:type=LogManager,name=remainingSegmentsToRecover,*";

  private final Map<Integer, FutureTask<LogRecoveryStatus>> inFlight = new ConcurrentHashMap<>();
  private final AddressResolver addressResolver;
  private final Duration timeout;
  private final ProbeCredentials.Source credentialsSource;
  private final boolean registryTls;

  /** Locates a node's JMX endpoint. */
  @FunctionalInterface
  public interface AddressResolver {
    /** Returns the URL, such as {@code service:jmx:rmi:///jndi/rmi://kafka-1:9999/jmxrmi}. */
    JMXServiceURL resolve(RollNode node) throws IOException;
  }

  /**
   * Creates a probe that authenticates.
   *
   * @param registryTls whether the RMI registry also uses TLS
   */
  public JmxProbe(
      AddressResolver addressResolver,
      Duration timeout,
      ProbeCredentials.Source credentialsSource,
      boolean registryTls) {
    this.credentialsSource = credentialsSource;
    this.registryTls = registryTls;
    this.addressResolver = addressResolver;
    this.timeout = timeout;
  }

  @Override
  public LogRecoveryStatus probe(RollNode node) throws IOException, InterruptedException {
    FutureTask<LogRecoveryStatus> task = new FutureTask<>(() -> queryAndRelease(node));
    if (inFlight.putIfAbsent(node.id(), task) != null) {
      throw new IOException("the previous JMX query is still running");
    }
    Thread.ofPlatform().daemon().name("jmx-probe-" + node.id()).start(task);
    try {
      return task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException(
          "JMX query timed out after " + PlannerMessageFormat.duration(timeout), e);
    } catch (ExecutionException e) {
      throw ProbeFailures.translate("the JMX agent", e);
    }
  }

  /**
   * Clears the in-flight entry before the result is published, so that the caller can probe again
   * immediately.
   */
  private LogRecoveryStatus queryAndRelease(RollNode node) throws IOException, JMException {
    try {
      JmxDeserializationFilter.enableOnCurrentThread();
      return query(node);
    } finally {
      inFlight.remove(node.id());
    }
  }

  /** Queries the node. JNDI is acceptable here because the operator configures the URL. */
  @SuppressWarnings("BanJNDI")
  private LogRecoveryStatus query(RollNode node) throws IOException, JMException {
    try (JMXConnector connector =
        JMXConnectorFactory.connect(addressResolver.resolve(node), environment())) {
      MBeanServerConnection connection = connector.getMBeanServerConnection();
      try {
        if (!(connection.getAttribute(new ObjectName(BROKER_STATE), "Value")
            instanceof Number state)) {
          throw new IOException("BrokerState has no numeric value");
        }
        return BrokerStateMetricMapper.toRecoveryStatus(
            state.intValue(),
            sumGauges(connection, REMAINING_LOGS),
            sumGauges(connection, REMAINING_SEGMENTS));
      } catch (InstanceNotFoundException e) {
        if (!node.isBroker()) {
          // A dedicated controller has only the metadata log.
          return LogRecoveryStatus.NOT_RECOVERING;
        }
        throw e;
      }
    }
  }

  private Map<String, Object> environment() throws IOException {
    ProbeCredentials credentials = credentialsSource.load();
    Map<String, Object> environment = new HashMap<>();
    // The periodic check would read responses on a thread that has no deserialization filter.
    environment.put("jmx.remote.x.client.connection.check.period", 0L);
    if (credentials.username().isPresent()) {
      String[] login = {credentials.username().get(), credentials.secret().orElse("")};
      environment.put(JMXConnector.CREDENTIALS, login);
    }
    if (credentials.sslContext().isPresent()) {
      RmiTlsSocketFactory.use(credentials.sslContext().get());
      // The server chooses the transport. Refuse plaintext before the password is sent.
      environment.put("jmx.remote.x.check.stub", "true");
      if (registryTls) {
        environment.put("com.sun.jndi.rmi.factory.socket", new SslRMIClientSocketFactory());
      }
    }
    return environment;
  }

  private static int sumGauges(MBeanServerConnection connection, String pattern)
      throws IOException, JMException {
    int sum = 0;
    for (ObjectName name : connection.queryNames(new ObjectName(pattern), null)) {
      // The gauge of an idle recovery thread is null.
      if (connection.getAttribute(name, "Value") instanceof Number value) {
        sum += value.intValue();
      }
    }
    return sum;
  }
}
