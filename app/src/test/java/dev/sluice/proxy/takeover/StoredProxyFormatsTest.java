// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.proxy.runtime.login.UsersFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Reads what earlier builds of the proxy have written; see tests/stored-formats/README.md. */
class StoredProxyFormatsTest {

  static List<Path> folders() throws IOException {
    try (var entries = Files.list(Path.of("../tests/stored-formats"))) {
      return entries.filter(entry -> entry.getFileName().toString().matches("\\d\\d-.+")).toList();
    }
  }

  @ParameterizedTest
  @MethodSource("folders")
  void shouldReadTakeOverMessagesAndWriteThemInSameFormat(Path folder) throws IOException {
    var json = new ObjectMapper();
    var lines = Files.readAllLines(folder.resolve("take-over.jsonl"));

    assertThat(lines).hasSameSizeAs(TakeOverMessage.MessageType.values());
    for (String line : lines) {
      assertThat(json.readTree(TakeOverMessage.parse(line).serialize()))
          .isEqualTo(json.readTree(line));
    }
  }

  @ParameterizedTest
  @MethodSource("folders")
  void shouldReadUsersAndWriteThemInSameFormat(Path folder) throws IOException {
    Path file = folder.resolve("users.txt");
    var users = UsersFile.read(file);

    assertThat(users.users()).containsOnlyKeys("alice");
    assertThat(users.wasRemoved("bob", List.of())).isTrue();
    assertThat(file).hasContent(users.format());
  }
}
