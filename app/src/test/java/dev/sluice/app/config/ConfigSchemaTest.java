// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.sluice.proxy.runtime.config.ConfigKey;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ConfigSchemaTest {

  record Misspelled(String bindAdress) {}

  record Parent(@ConfigKey("management") Optional<Misspelled> section) {}

  @Test
  void shouldNotDropValidSectionWhoseRecordDiffersFromSchema() {
    var document =
        YamlDocument.parseWithoutEnvironment(
            """
            management: {}
            virtualClusters:
              - name: orders
                targetCluster: { bootstrapServers: "kafka:9092" }
                gateways: [ { name: a, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
            """);
    var root = ConfigSchema.loadProxy().validate(document, Path.of(""), _ -> false);

    assertThatIllegalStateException().isThrownBy(() -> root.bind(Parent.class));
  }
}
