// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Holds a starting broker in log recovery, one log at a time. The leader epoch checkpoint of each
 * log is replaced with a named pipe, on which the broker blocks until the gate writes to it.
 */
public final class LogRecoveryGate implements AutoCloseable {

  private final Semaphore permits = new Semaphore(0);
  private final CountDownLatch reached = new CountDownLatch(1);
  private final int partitions;

  private LogRecoveryGate(int partitions) {
    this.partitions = partitions;
  }

  /** Starts a killed broker and waits until it blocks on a log of the topic. */
  public static LogRecoveryGate startBroker(LocalNode broker, String topic, int partitions)
      throws IOException, InterruptedException {
    var gate = new LogRecoveryGate(partitions);
    var logDir = Path.of(broker.properties().getProperty("log.dirs"));
    for (int partition = 0; partition < partitions; partition++) {
      var file = logDir.resolve(topic + "-" + partition, "leader-epoch-checkpoint");
      byte[] content = Files.readAllBytes(file);
      Files.delete(file);
      var mkfifo = Subprocess.run(List.of("mkfifo", file.toString()), "");
      assertThat(mkfifo.exitStatus()).as(mkfifo.output()).isZero();
      Thread.ofPlatform().daemon().start(() -> gate.serve(file, content));
    }
    broker.start();
    assertThat(gate.reached.await(LocalCluster.START_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .as("the broker began to recover")
        .isTrue();
    return gate;
  }

  /** Lets the broker recover one more log. */
  void releaseLog() {
    permits.release();
  }

  private void serve(Path file, byte[] content) {
    try (var pipe = Files.newOutputStream(file)) {
      reached.countDown();
      permits.acquireUninterruptibly();
      Files.delete(file);
      Files.write(file, content);
      pipe.write(content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    permits.release(partitions);
  }
}
