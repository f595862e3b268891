package dev.sluice.integration.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.config.ClientSelection;
import dev.sluice.integration.fixture.KafkaVersion;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * The size of a run.
 *
 * @param events the number of events, or 0 for each scenario's default
 * @param baseline how long the clients run before the first event
 * @param eventInterval the minimum time between the starts of two events
 * @param jvmOptions additional JVM options of the proxy processes
 */
record RunOptions(
    int events,
    ClientSelection clients,
    List<KafkaVersion> javaVersions,
    int recordsPerSecond,
    Duration shutdownDelay,
    Duration baseline,
    Duration eventInterval,
    String jvmOptions) {

  /** Reads the properties that {@link HighAvailabilityIT} describes. */
  static RunOptions fromSystemProperties(String jvmOptions) {
    return new RunOptions(
        Integer.getInteger("ha.events", 0),
        ClientSelection.parse(System.getProperty("ha.clients", "all")),
        select("ha.java", List.of(KafkaVersion.V4_4, KafkaVersion.V3_9), KafkaVersion::release),
        Integer.getInteger("ha.rate", 5),
        Duration.ofMillis(Long.getLong("ha.delayMs", 2_000)),
        Duration.ofMillis(Long.getLong("ha.baselineMs", 10_000)),
        Duration.ofMillis(Long.getLong("ha.intervalMs", 6_000)),
        jvmOptions);
  }

  /** Returns the values named in a comma-separated property, or all of them if it is not set. */
  static <T> List<T> select(String property, List<T> values, Function<T, String> naming) {
    var text = System.getProperty(property);
    if (text == null) {
      return values;
    }
    var names = List.of(text.split(",", -1));
    assertThat(names).as(property).isSubsetOf(values.stream().map(naming).toList());
    return values.stream().filter(value -> names.contains(naming.apply(value))).toList();
  }
}
