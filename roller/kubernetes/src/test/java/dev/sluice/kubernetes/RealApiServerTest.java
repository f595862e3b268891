package dev.sluice.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the API server fixture tolerates port conflicts. */
@Tag("acceptance")
@ExtendWith(RealKubernetesExtension.class)
class RealApiServerTest {

  @TempDir private Path dir;

  @Test
  void shouldRetryStartupWhenPortIsInUse() throws Exception {
    try (var occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var attempts = new AtomicInteger();
      var apiServer =
          RealApiServer.start(
              dir,
              () -> {
                List<Integer> ports = new ArrayList<>(RealApiServer.freePorts());
                if (attempts.getAndIncrement() == 0) {
                  ports.set(2, occupied.getLocalPort());
                }
                return ports;
              });
      apiServer.close();

      assertThat(attempts).hasValueGreaterThan(1);
    }
  }
}
