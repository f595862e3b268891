package dev.sluice.bench;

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

  private static final int LEAD_SECONDS = 1;

  private FixedRateLoad() {}

  static LoadResult pace(LoadRequest request) {
    byte[] value = new byte[request.records().bytes()];
    new Random(value.length).nextBytes(value);
    var schedule = new Schedule(request.perSecond());
    int lead = schedule.dueBy(Schedule.seconds(LEAD_SECONDS));
    int all = schedule.dueBy(Schedule.seconds(LEAD_SECONDS + request.amount()));
    long[] latencies = new long[all];
    AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    try (var producer =
        new KafkaProducer<>(
            ClientSettings.producer(request),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      producer.partitionsFor(request.topic());
      var span = CpuStopwatch.of(request.pid());
      long begin = System.nanoTime();
      int sent = 0;
      while (sent < all) {
        int due = Math.min(all, schedule.dueBy(System.nanoTime() - begin));
        if (sent <= lead && due > lead) {
          span = CpuStopwatch.of(request.pid());
        }
        for (; sent < due; sent++) {
          int place = sent;
          producer.send(
              new ProducerRecord<>(request.topic(), 0, null, value),
              (_, failed) -> {
                latencies[place] = System.nanoTime() - begin - schedule.dueAt(place);
                if (failed != null) {
                  failure.compareAndSet(null, failed);
                }
              });
        }
        LockSupport.parkNanos(begin + schedule.dueAt(sent) - System.nanoTime());
      }
      producer.flush();
      var answer = span.end();
      if (failure.get() != null) {
        throw new IllegalStateException("a record was not acknowledged: " + failure.get());
      }
      var counted = Latencies.of(Arrays.copyOfRange(latencies, lead, all));
      return answer.with(
          counted.millis(0.5),
          counted.millis(0.99),
          counted.millis(0.999),
          (double) (all - lead) * value.length);
    }
  }
}
