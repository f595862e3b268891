// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.ClientLogSource;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.IntervalIncidents;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;

/** The methods of an {@link Audit} that may belong to another class loader. */
interface RunningAudit extends AutoCloseable {

  List<String> warmUp(Consumer<String> progressListener) throws InterruptedException;

  void enterPhase(AuditPhase phase);

  SortedMap<String, IntervalIncidents> takeIntervalStats();

  AuditReport finish() throws InterruptedException;

  @Override
  void close();

  /** Starts an audit with the Kafka clients of the given class loader. */
  static RunningAudit start(ClassLoader loader, AuditConfig config) throws Exception {
    var type = loader.loadClass(Audit.class.getName());
    var start = type.getMethod("start", AuditConfig.class, ClientLogSource.class);
    var audit = call(loader, () -> start.invoke(null, config, new LogbackSource()));
    return (RunningAudit)
        Proxy.newProxyInstance(
            RunningAudit.class.getClassLoader(),
            new Class<?>[] {RunningAudit.class},
            (_, method, arguments) -> {
              var target = type.getMethod(method.getName(), method.getParameterTypes());
              return call(loader, () -> target.invoke(audit, arguments));
            });
  }

  /** Kafka loads serializers and login modules with the context class loader. */
  private static Object call(ClassLoader loader, Callable<Object> invocation) throws Exception {
    var thread = Thread.currentThread();
    var previous = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      return invocation.call();
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    } finally {
      thread.setContextClassLoader(previous);
    }
  }
}
