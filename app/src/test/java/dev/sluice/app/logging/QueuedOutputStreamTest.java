// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.filterchain.LosslessLog;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class QueuedOutputStreamTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final ByteArrayOutputStream written = new ByteArrayOutputStream();
  private final CompletableFuture<Boolean> reading = new CompletableFuture<>();
  private final List<Long> gaps = new CopyOnWriteArrayList<>();

  private final OutputStream pipe =
      new OutputStream() {
        @Override
        public void write(int value) throws IOException {
          write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          if (!reading.join()) {
            throw new IOException("Broken pipe");
          }
          written.write(bytes, offset, length);
        }
      };

  private final QueuedOutputStream stream = new QueuedOutputStream(pipe, 2500, gaps::add);

  @Test
  void shouldWriteThroughWithoutLimitUntilQueueingStarts() throws IOException {
    reading.complete(true);

    stream.write(new byte[5000]);

    assertThat(written.size()).isEqualTo(5000);
  }

  @Test
  void shouldDropWholeWritesBeyondCapacityAndReportGapWhenReaderResumes() throws Exception {
    stream.startQueueing();

    for (var event : List.of(event("a"), event("b"), event("c"), "d\n")) {
      stream.write(event.getBytes(UTF_8));
    }
    stream.awaitWritten(Duration.ofMillis(1));

    assertThat(stream.droppedLines()).isEqualTo(2);
    assertThat(gaps).isEmpty();

    reading.complete(true);
    stream.awaitWritten(TIMEOUT);

    assertThat(written.toString(UTF_8)).isEqualTo(event("a") + event("b") + "d\n");
    assertThat(gaps).containsExactly(2L);
  }

  /** Reporting the gap would be another failed write, and so on without end. */
  @Test
  void shouldCountFailedWritesWithoutReportingThem() throws Exception {
    reading.complete(false);
    stream.startQueueing();

    stream.write(event("a").getBytes(UTF_8));
    stream.awaitWritten(TIMEOUT);

    assertThat(stream.droppedLines()).isEqualTo(2);
    assertThat(gaps).isEmpty();
  }

  @Test
  void shouldKeepLosslessLineBeyondCapacityAndWaitForIt() throws Exception {
    stream.startQueueing();
    stream.write((event("a") + event("b")).getBytes(UTF_8));
    var logged = new CompletableFuture<Boolean>();

    var result =
        LosslessLog.submit(
            () -> {
              new PrintStream(stream, false, UTF_8).print(event("c"));
              logged.complete(true);
            });
    logged.join();
    stream.awaitWritten(Duration.ofMillis(1));
    assertThat(result).isNotDone();
    assertThat(stream.losslessWaitNanos()).isPositive();

    reading.complete(true);
    result.join();
    assertThat(written.toString(UTF_8)).endsWith(event("c"));
    assertThat(stream.droppedLines()).isZero();
  }

  @Test
  void shouldRepeatLosslessLineThatFullDiskHasCutOff() {
    var disk =
        new OutputStream() {
          private boolean hasFailed;

          @Override
          public void write(int value) throws IOException {
            if (written.size() == 3 && !hasFailed) {
              hasFailed = true;
              throw new IOException("No space left on device");
            }
            written.write(value);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int i = 0; i < length; i++) {
              write(bytes[offset + i]);
            }
          }
        };
    var log = new QueuedOutputStream(disk, 2500, gaps::add);
    log.startQueueing();

    LosslessLog.submit(() -> new PrintStream(log, false, UTF_8).print("record\n")).join();

    assertThat(written.toString(UTF_8)).isEqualTo("rec\nrecord\n");
  }

  /** Returns two lines with 1,002 bytes. */
  private static String event(String letter) {
    return (letter.repeat(500) + "\n").repeat(2);
  }
}
