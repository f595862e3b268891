// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.invoke.MethodHandle;

/** The system calls that neither the JDK nor Netty exposes. Only for 64-bit Linux. */
final class Libc {

  static final short POLLIN = 1;
  static final short POLLOUT = 4;

  private static final MethodHandle DUP = link("dup", JAVA_INT);
  private static final MethodHandle DUP2 = link("dup2", JAVA_INT, JAVA_INT);
  private static final MethodHandle GETEUID = link("geteuid");
  private static final MethodHandle POLL = link("poll", ADDRESS, JAVA_LONG, JAVA_INT);

  private Libc() {}

  @SuppressWarnings("restricted") // The launcher enables native access.
  private static MethodHandle link(String name, MemoryLayout... parameters) {
    var linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, parameters));
  }

  static int dup(int fd) throws IOException {
    return checked(call(DUP, fd));
  }

  static void dup2(int fd, int target) throws IOException {
    checked(call(DUP2, fd, target));
  }

  static int geteuid() {
    return call(GETEUID);
  }

  /** Waits for an event, a signal or the timeout, which is infinite if it is negative. */
  static void poll(int fd, short events, int timeoutMs) {
    try (var arena = Arena.ofConfined()) {
      var pollFd = arena.allocate(JAVA_LONG);
      pollFd.set(JAVA_INT, 0, fd);
      pollFd.set(JAVA_SHORT, Integer.BYTES, events);
      call(POLL, pollFd, 1L, timeoutMs);
    }
  }

  private static int checked(int result) throws IOException {
    if (result < 0) {
      throw new IOException("Cannot duplicate a socket. Check the open file limit (ulimit -n)");
    }
    return result;
  }

  private static int call(MethodHandle function, Object... arguments) {
    try {
      return (Integer) function.invokeWithArguments(arguments);
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }
}
