// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.runtime.observe.partition.SyntheticClusterServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecurityProtocolProbeTest {

  @Test
  void shouldCompareListenerWithProtocolFromConfigProvider(@TempDir Path directory)
      throws Exception {
    var file = Files.writeString(directory.resolve("security.properties"), "protocol=SSL");
    try (var plaintext = new SyntheticClusterServer(1, 1)) {
      var config =
          Map.<String, Object>of(
              "bootstrap.servers",
              plaintext.address(),
              "config.providers",
              "file",
              "config.providers.file.class",
              FileConfigProvider.class.getName(),
              "security.protocol",
              "${file:" + file + ":protocol}");

      assertThat(SecurityProtocolProbe.findMismatch(plaintext.address(), config).orElseThrow())
          .contains("security.protocol is SSL", "does not use TLS");
    }
  }
}
