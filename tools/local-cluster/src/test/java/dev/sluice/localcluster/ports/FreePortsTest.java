// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.JavaArguments;
import java.io.IOException;
import java.net.ServerSocket;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FreePortsTest {

  @Test
  void shouldAllocateLargeRangeAfterManySinglePorts() {
    var singlePorts = IntStream.range(0, 500).mapToObj(_ -> FreePorts.allocate()).toList();

    int first = FreePorts.allocateRange(1_000);

    assertThat(singlePorts)
        .doesNotHaveDuplicates()
        .noneMatch(port -> port >= first && port < first + 1_000);
  }

  @Test
  void shouldNotReservePortThatIsListening() throws IOException {
    try (var server = new ServerSocket(0)) {
      assertThat(FreePorts.tryReserve(server.getLocalPort(), 1)).isFalse();
    }
  }

  @Test
  void shouldNotReserveUnboundPortOfAnotherProcess() throws Exception {
    var other =
        new ProcessBuilder(
                JavaArguments.javaExecutable(),
                "--class-path",
                System.getProperty("java.class.path"),
                AllocatingProcess.class.getName())
            .start();
    try (var output = other.inputReader()) {
      assertThat(FreePorts.tryReserve(Integer.parseInt(output.readLine()), 1)).isFalse();
    } finally {
      other.destroyForcibly();
    }
  }

  /** Prints an allocated port and runs until its input is closed. */
  static final class AllocatingProcess {
    public static void main(String[] args) throws IOException {
      System.out.println(FreePorts.allocate());
      System.in.readAllBytes();
    }
  }
}
