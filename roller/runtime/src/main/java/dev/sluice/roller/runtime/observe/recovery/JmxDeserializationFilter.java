// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import java.io.ObjectInputFilter;
import java.util.Set;

/**
 * Restricts what a JMX server can make the roller deserialize.
 *
 * <p>An RMI client consults only the JVM-wide filter, so this filter is installed there, and
 * decides only on the threads that ask for it. A {@code jdk.serialFilter} takes its place.
 */
final class JmxDeserializationFilter implements ObjectInputFilter {

  /** The connection's stubs, the gauges' names and values, and the fields of exceptions. */
  private static final Set<String> ALLOWED_CLASSES =
      Set.of(
          "java.lang.Byte",
          "java.lang.Integer",
          "java.lang.Long",
          "java.lang.Number",
          "java.lang.Object",
          "java.lang.StackTraceElement",
          "java.lang.String",
          "java.rmi.server.RemoteObject",
          "java.rmi.server.RemoteStub",
          "java.util.ArrayList",
          "java.util.Collections$EmptyList",
          "java.util.Collections$UnmodifiableCollection",
          "java.util.Collections$UnmodifiableList",
          "java.util.HashSet",
          "java.util.Map$Entry",
          "javax.management.ObjectName",
          "javax.management.remote.rmi.RMIConnectionImpl_Stub",
          "javax.management.remote.rmi.RMIServerImpl_Stub",
          "javax.rmi.ssl.SslRMIClientSocketFactory");

  private static final int MAX_DEPTH = 20;
  private static final int MAX_ELEMENTS = 100_000;
  private static final ThreadLocal<Boolean> ENABLED = ThreadLocal.withInitial(() -> false);

  private JmxDeserializationFilter() {}

  /** Filters everything that the current thread deserializes from now on. */
  static synchronized void enableOnCurrentThread() {
    if (Config.getSerialFilter() == null) {
      Config.setSerialFilter(new JmxDeserializationFilter());
    }
    ENABLED.set(true);
  }

  @Override
  public Status checkInput(FilterInfo info) {
    if (!ENABLED.get()) {
      return Status.UNDECIDED;
    }
    Class<?> type = info.serialClass();
    boolean withinLimits =
        info.depth() <= MAX_DEPTH
            && info.references() <= MAX_ELEMENTS
            && info.arrayLength() <= MAX_ELEMENTS;
    boolean allowedType = type == null || isAllowed(type);
    return withinLimits && allowedType ? Status.ALLOWED : Status.REJECTED;
  }

  private static boolean isAllowed(Class<?> type) {
    if (type.isArray()) {
      return isAllowed(type.componentType());
    }
    boolean jdkException = Throwable.class.isAssignableFrom(type) && type.getClassLoader() == null;
    return jdkException || ALLOWED_CLASSES.contains(type.getName());
  }
}
