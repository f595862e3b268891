// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.LoggerFactory;

/**
 * The entry point of a forked proxy. Takes the broker's port and its own bootstrap port as
 * arguments, prints every lifecycle transition, and exits at EOF on standard input. The system
 * property {@code maxMemory} sets the memory budget, and {@code filtered} names an API whose
 * responses a filter selects.
 */
final class ForkedProxyMain {

  private static final LimitsConfig LIMITS =
      new LimitsConfig(
          100 << 20,
          20_000,
          1_024,
          LimitsConfig.DEFAULT_MAX_CONNECTIONS_PER_ADDRESS,
          Stream.ofNullable(Long.getLong("maxMemory")).mapToLong(Long::longValue).findFirst());

  private ForkedProxyMain() {}

  static void main(String[] arguments) throws IOException {
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
    var broker = new Endpoint("127.0.0.1", Integer.parseInt(arguments[0]));
    var cluster =
        ProxyFixture.clusterConfig(
            "one",
            List.of(broker),
            Integer.parseInt(arguments[1]),
            LIMITS,
            DrainConfig.DEFAULT_TIMEOUT);
    var filtered = System.getProperty("filtered");
    if (filtered != null) {
      var selector = ApiSelector.NONE.withResponses(ApiKeys.valueOf(filtered));
      cluster = ScriptedFilter.addTo(cluster, new ScriptedFilter(selector));
    }
    var network = TestLimits.idleTimeouts(Duration.ofHours(1), Duration.ofHours(1)).network();
    var proxy =
        ProxyOperations.start(
            new ProxyConfig(network, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster)),
            new SimpleMeterRegistry(),
            (_, _, result) -> System.out.println(result));
    System.in.transferTo(OutputStream.nullOutputStream());
    proxy.stop("Test finished.").toCompletableFuture().join();
  }
}
