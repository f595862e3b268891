// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.compatibility.CellResult.Outcome;
import dev.sluice.integration.fixture.KafkaVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompatibilityPageTest {

  @Test
  void shouldReplaceOneSectionAndExplainCellsThatDidNotPass(@TempDir Path directory)
      throws IOException {
    var file =
        Files.writeString(
            directory.resolve("page.md"),
            "## Kafka 2.8\n\nkept\n\n## Kafka 3.9\n\nold\n\n## Last\n");
    var results =
        List.of(
            result(Security.PLAINTEXT, Outcome.PASSED, "0.2 s"),
            result(Security.SCRAM, Outcome.FAILS_DIRECTLY, "EOF from 127.0.0.1:19092"),
            result(Security.MTLS, Outcome.FAILS_DIRECTLY, "Timed out"));

    CompatibilityPage.update(
        file, KafkaVersion.V3_9, CompatibilityPage.section(KafkaVersion.V3_9, results));

    assertThat(file)
        .hasContent(
            """
            ## Kafka 2.8

            kept

            ## Kafka 3.9

            | Client | Plaintext | SASL/SCRAM over TLS | Mutual TLS |
            | --- | --- | --- | --- |
            | sarama 1.0 | Passed (0.2 s) | Fails directly, note 1 | Fails directly, note 2 |

            1. EOF from HOST:PORT
            2. Timed out

            ## Last
            """);
  }

  private static CellResult result(Security security, Outcome outcome, String detail) {
    return new CellResult(new Cell(ClientLibrary.SARAMA, security), "1.0", outcome, detail);
  }
}
