// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Links the Java runtime of the container image and the archive for Linux, which a change of
 * dependencies can break, and starts Sluice on it. Unlike {@link ContainerImageIT}, this needs
 * neither root nor a container engine.
 */
@Tag("integration")
class LinkedRuntimeIT {

  /** The bootstrap port and the automatic broker ports. */
  private static final int GATEWAY_PORTS = 65;

  @TempDir private Path dir;

  @Test
  void shouldStartProxyOnLinkedRuntime() throws Exception {
    var home = dir.resolve("sluice");
    run("cp", "-R", SluiceProcess.home().toString(), home.toString());

    run(home.resolve("bin/link-runtime").toString());

    // The proxy starts without these modules, so their absence would show only later.
    assertThat(run(home.resolve("runtime/bin/java").toString(), "--list-modules"))
        .contains("jdk.unsupported@", "java.net.http@")
        .doesNotContain("jdk.compiler@");
    try (var proxy =
        SluiceProcess.start(
            // The runtime lacks the module that the agent for coverage needs.
            Map.of("JAVA_OPTS", ""),
            home.resolve("bin/sluice"),
            "proxy",
            "--bootstrap-server=localhost:" + FreePorts.allocate(),
            "--listen=localhost:" + FreePorts.allocateRange(GATEWAY_PORTS),
            "--management-port=" + FreePorts.allocate())) {
      proxy.awaitOutput("Management API is listening");
      proxy.awaitOutput("is serving");
    }
  }

  private static String run(String... command) throws InterruptedException {
    var result = Subprocess.run(List.of(command), "");
    assertThat(result.exitStatus()).as(result.output()).isZero();
    return result.output();
  }
}
