package dev.sluice.kubernetes.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the control plane tolerates port conflicts. */
@Tag("acceptance")
@RequiresKubernetes
class ControlPlaneTest {

  @Test
  void shouldRetryStartupWhenPortIsInUse() throws Exception {
    try (var occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var attempts = new AtomicInteger();
      var controlPlane =
          ControlPlane.start(
              () -> {
                List<Integer> ports = new ArrayList<>(ControlPlane.freePorts());
                if (attempts.getAndIncrement() == 0) {
                  ports.set(2, occupied.getLocalPort());
                }
                return ports;
              });
      controlPlane.close();

      assertThat(attempts).hasValueGreaterThan(1);
    }
  }
}
