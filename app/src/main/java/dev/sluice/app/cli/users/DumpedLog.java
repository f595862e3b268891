// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.users;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.console.CommandFailedException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.LineNumberReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * One snapshot or segment in the output of {@code kafka-dump-log.sh --cluster-metadata-decoder}.
 *
 * <p>Every line must be understood and every offset present, because a lost line could be a
 * removal. A dump contains secrets, so no exception quotes it.
 */
final class DumpedLog {

  private static final ObjectMapper MAPPER =
      new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
  private static final Pattern HEADER =
      Pattern.compile(
          "(?:Log starting|Snapshot end) offset: (\\d{1,18})(?:, epoch: \\d+)?|KRaft bootstrap snapshot");
  private static final Pattern BATCH =
      Pattern.compile(
          "baseOffset: \\d+ lastOffset: (\\d{1,18}) .* isControl: (true|false) .* isvalid: true");
  private static final Pattern RECORD =
      Pattern.compile(
          "(?s)\\| offset: (\\d{1,18}) \\w+: (-?\\d{1,18}) [^\\[]* headerKeys: \\[] (?:payload: )?(.+)");

  private final boolean snapshot;
  private final long offset;
  private final SortedMap<Long, JsonNode> records = new TreeMap<>();
  private long nextOffset;
  private long batchEndOffset;
  private boolean inControlBatch;
  private boolean hasFooter;
  private Instant lastTime = Instant.EPOCH;

  private DumpedLog(boolean snapshot, long offset) {
    this.snapshot = snapshot;
    this.offset = offset;
    nextOffset = snapshot ? 0 : offset;
    batchEndOffset = nextOffset;
  }

  /** Returns the snapshots and segments in a file, of which there is at least one. */
  static List<DumpedLog> read(Path file) {
    try (var in = new LineNumberReader(new InputStreamReader(Files.newInputStream(file), UTF_8))) {
      try {
        return parse(in);
      } catch (IllegalArgumentException e) {
        throw new CommandFailedException(
            "%s, line %d: %s. Use the whole standard output of 'kafka-dump-log.sh --cluster-metadata-decoder --files ...' from the cluster's Kafka version, for .checkpoint and .log files and without other options."
                .formatted(file, in.getLineNumber(), e.getMessage()),
            e);
      }
    } catch (IOException e) {
      throw new CommandFailedException("Cannot read " + file + ".", e);
    }
  }

  private static List<DumpedLog> parse(BufferedReader in) throws IOException {
    var logs = new ArrayList<DumpedLog>();
    var line = in.readLine();
    do {
      require(line != null && line.startsWith("Dumping "), "this is not the start of a dump");
      var header = HEADER.matcher(String.valueOf(in.readLine()));
      require(header.matches(), "this is not the start of a snapshot or segment");
      var log =
          new DumpedLog(
              !header.group().startsWith("Log"),
              header.group(1) == null ? 0 : Long.parseLong(header.group(1)));
      for (line = in.readLine();
          line != null && !line.startsWith("Dumping ");
          line = in.readLine()) {
        log.add(line);
      }
      require(
          log.nextOffset == log.batchEndOffset && log.hasFooter == log.snapshot,
          "the end of a snapshot or batch is missing");
      logs.add(log);
    } while (line != null);
    return logs;
  }

  private void add(String line) {
    var batch = BATCH.matcher(line);
    var entry = RECORD.matcher(line);
    if (batch.matches()) {
      batchEndOffset = Long.parseLong(batch.group(1)) + 1;
      inControlBatch = Boolean.parseBoolean(batch.group(2));
    } else if (entry.matches()) {
      require(
          Long.parseLong(entry.group(1)) == nextOffset && nextOffset < batchEndOffset,
          "a line before this one is missing or repeated");
      lastTime = Instant.ofEpochMilli(Long.parseLong(entry.group(2)));
      hasFooter = inControlBatch && entry.group(3).startsWith("SnapshotFooter");
      if (!inControlBatch) {
        addPayload(entry.group(3));
      }
      nextOffset++;
    } else {
      require(line.isEmpty(), "this is not an intact batch or record");
    }
  }

  private void addPayload(String text) {
    try {
      var payload = MAPPER.readTree(text);
      var type = payload.path("type").asText();
      require(!type.isEmpty(), "the record has no type");
      if (type.contains("SCRAM") || type.endsWith("_TRANSACTION_RECORD")) {
        records.put(nextOffset, payload);
      }
    } catch (JsonProcessingException _) {
      throw new IllegalArgumentException("the record is incomplete or was not decoded");
    }
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }

  boolean isSnapshot() {
    return snapshot;
  }

  /** Returns the first offset of the metadata log that this covers. */
  long startOffset() {
    return snapshot ? 0 : offset;
  }

  /** Returns the offset after the last one that this covers. */
  long endOffset() {
    return snapshot ? offset : nextOffset;
  }

  /**
   * Returns the SCRAM records and transaction markers by offset, which a snapshot counts from 0.
   */
  SortedMap<Long, JsonNode> records() {
    return records;
  }

  Instant lastTime() {
    return lastTime;
  }
}
