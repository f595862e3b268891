// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.proxy.PortInUseException.RequiredPort;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class PortInUseExceptionTest {

  @Test
  void shouldNameOwnerOfPortInUse() throws IOException {
    var port = LoopbackPorts.consecutive(1);
    try (var _ = LoopbackPorts.occupy(port)) {
      assertThatExceptionOfType(PortInUseException.class)
          .isThrownBy(
              () ->
                  PortInUseException.checkAvailable(
                      List.of(new RequiredPort("127.0.0.1", port, "the management API"))))
          .withMessageContaining(port + " (the management API)");
    }
  }

  @Test
  void shouldDistinguishNonLocalAddressFromPortInUse() {
    assertThatExceptionOfType(PortInUseException.class)
        .isThrownBy(
            () ->
                PortInUseException.checkAvailable(
                    List.of(new RequiredPort("192.0.2.1", 0, "the management API"))))
        .withMessageContaining("bind address is local")
        .withMessageContaining("192.0.2.1")
        .withMessageNotContaining("in use");
  }
}
