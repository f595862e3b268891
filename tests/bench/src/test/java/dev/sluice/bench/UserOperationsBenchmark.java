// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Times the commands of {@code sluice users}. It runs only when it is named, as by {@code
 * tests/bench/operations}, and asserts no time limit.
 */
class UserOperationsBenchmark {

  /** An idle controller writes a record twice a second (KIP-835). */
  private static final int IDLE_RECORDS_PER_DAY = 2 * 24 * 60 * 60;

  private static final String IDLE_RECORD =
      """
      {"type":"NO_OP_RECORD","version":0,"data":{}}""";

  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource({"300, 1", "3000, 10"})
  void shouldTimeOperations(int users, int days) throws Exception {
    var timer = new OperationTimer("%d users, %d days of metadata".formatted(users, days));
    Path dump = writeDump(users, days);
    Path file = dir.resolve("users.txt");
    String fileOption = "--file=" + file;
    timer.time(
        "sluice users import",
        () -> Files.deleteIfExists(file),
        () -> timer.command("users", "import", fileOption, dump.toString()));
    assertThat(file).content().contains("user-" + (users - 1));

    Path imported = Files.copy(file, dir.resolve("imported.txt"));
    OperationTimer.Step restore =
        () -> Files.copy(imported, file, StandardCopyOption.REPLACE_EXISTING);
    timer.time("sluice users list", () -> timer.command("users", "list", fileOption));
    timer.time(
        "sluice users add",
        restore,
        () -> timer.commandWithInput("benchmark-password\n", "users", "add", "alice", fileOption));
    timer.time(
        "sluice users remove",
        restore,
        () -> timer.command("users", "remove", "user-0", fileOption));
  }

  /** Writes the dump of a metadata log in which the users are created, and nothing else happens. */
  private Path writeDump(int users, int days) throws IOException {
    Path dump = dir.resolve("metadata.dump");
    long now = System.currentTimeMillis();
    try (var out = Files.newBufferedWriter(dump)) {
      out.write("Dumping 00000000000000000000.log\nLog starting offset: 0\n");
      for (int offset = 0; offset < users + days * IDLE_RECORDS_PER_DAY; offset++) {
        String payload = offset < users ? userRecord(offset) : IDLE_RECORD;
        out.write(batch(offset, now, payload));
      }
    }
    return dump;
  }

  private static String userRecord(int number) {
    return """
        {"type":"USER_SCRAM_CREDENTIAL_RECORD","version":0,"data":{"name":"user-%1$d","mechanism":1,\
        "salt":"%2$s","storedKey":"%2$s","serverKey":"%2$s","iterations":4096}}"""
        .formatted(number, Base64.getEncoder().encodeToString(new byte[32]));
  }

  /** Returns what {@code kafka-dump-log.sh} of Kafka 3.9 prints for a batch with one record. */
  private static String batch(int offset, long timestamp, String payload) {
    return """
        baseOffset: %1$d lastOffset: %1$d count: 1 baseSequence: -1 lastSequence: -1 producerId: -1 \
        producerEpoch: -1 partitionLeaderEpoch: 1 isTransactional: false isControl: false \
        deleteHorizonMs: OptionalLong.empty position: 0 CreateTime: %2$d size: 72 magic: 2 \
        compresscodec: none crc: 0 isvalid: true
        | offset: %1$d CreateTime: %2$d keySize: -1 valueSize: 4 sequence: -1 headerKeys: [] \
        payload: %3$s
        """
        .formatted(offset, timestamp, payload);
  }
}
