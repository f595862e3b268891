package dev.sluice.bench.load;

import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Produces records in an open loop. Latency is measured from the scheduled send time to the
 * acknowledgement, which avoids coordinated omission.
 */
final class FixedRateLoad {

  private static final int WARM_UP_SECONDS = 1;

  private FixedRateLoad() {}

  static LoadResult run(LoadRequest request) {
    byte[] value = new byte[request.records().bytes()];
    new Random(value.length).nextBytes(value);
    var schedule = new SendSchedule(request.recordsPerSecond());
    int warmUpRecords = schedule.recordsDueBy(SendSchedule.secondsToNanos(WARM_UP_SECONDS));
    int totalRecords =
        schedule.recordsDueBy(SendSchedule.secondsToNanos(WARM_UP_SECONDS + request.amount()));
    long[] latencies = new long[totalRecords];
    AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    try (var producer =
        new KafkaProducer<>(
            LoadClientConfigs.producer(request),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      producer.partitionsFor(request.topic());
      var stopwatch = CpuStopwatch.start(request.pid());
      long startNanos = System.nanoTime();
      int sent = 0;
      while (sent < totalRecords) {
        int due = Math.min(totalRecords, schedule.recordsDueBy(System.nanoTime() - startNanos));
        if (sent <= warmUpRecords && due > warmUpRecords) {
          stopwatch = CpuStopwatch.start(request.pid());
        }
        for (; sent < due; sent++) {
          int index = sent;
          producer.send(
              new ProducerRecord<>(request.topic(), 0, null, value),
              (_, exception) -> {
                latencies[index] = System.nanoTime() - startNanos - schedule.sendTimeNanos(index);
                if (exception != null) {
                  failure.compareAndSet(null, exception);
                }
              });
        }
        LockSupport.parkNanos(startNanos + schedule.sendTimeNanos(sent) - System.nanoTime());
      }
      producer.flush();
      var result = stopwatch.stop();
      if (failure.get() != null) {
        throw new IllegalStateException("a record was not acknowledged: " + failure.get());
      }
      var measured = Latencies.of(Arrays.copyOfRange(latencies, warmUpRecords, totalRecords));
      return result.withExtraValues(
          measured.quantileMs(0.5),
          measured.quantileMs(0.99),
          measured.quantileMs(0.999),
          (double) (totalRecords - warmUpRecords) * value.length);
    }
  }
}
