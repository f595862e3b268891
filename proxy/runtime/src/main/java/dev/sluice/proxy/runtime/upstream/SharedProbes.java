// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.lang.ref.WeakReference;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The latest health probes and discovery of all generations that have the same bootstrap servers,
 * address mappings, TLS material and discovery credentials.
 *
 * <p>Whichever generation is due first does the I/O, and the others adopt its result. Each judges
 * that result by itself and owns no part of another, so they still fail, drain and reload
 * independently. A generation adopts only what was started after its own creation, so a reload
 * relies on fresh evidence.
 *
 * <p>Thread-safe.
 */
public final class SharedProbes {

  /** Files are compared by path and content, so no generation gains from another's credentials. */
  private record Settings(
      List<Endpoint> bootstrapServers,
      AddressMappings addressMappings,
      Optional<TlsConfig> tls,
      Optional<FileReference> discoveryProperties) {}

  /**
   * Finds the probes for a configuration, and forgets those that no generation uses. Thread-safe.
   */
  public static final class Registry {

    private final Map<Settings, WeakReference<SharedProbes>> probes = new WeakHashMap<>();

    /**
     * Blocks on file I/O. Call just before the files are loaded.
     *
     * @param createdNanos when the generation was requested, by {@link System#nanoTime}
     * @param serving the cluster of the serving generation, whose unchanged TLS context and
     *     credentials are used instead of the files
     */
    public Subscription subscribe(
        VirtualClusterConfig config, long createdNanos, Optional<UpstreamCluster> serving) {
      var tls = config.upstreamTls().map(it -> it.withFiles(FileReference::reread));
      var credentials = config.discoveryProperties().map(FileReference::reread);
      if (serving.isPresent()) {
        var running = serving.get().identity().config();
        var loaded = serving.get().sharedProbes().settings;
        if (config.keepsUpstreamTlsOf(running)) {
          tls = loaded.tls();
        }
        if (running.discoveryProperties().equals(config.discoveryProperties())) {
          credentials = loaded.discoveryProperties();
        }
      }
      return new Subscription(
          find(new Settings(config.bootstrapServers(), config.addressMappings(), tls, credentials)),
          createdNanos);
    }

    private synchronized SharedProbes find(Settings settings) {
      var reference = probes.remove(settings);
      var known = reference == null ? null : reference.get();
      var shared = known == null ? new SharedProbes(settings) : known;
      probes.put(shared.settings, new WeakReference<>(shared));
      return shared;
    }
  }

  /** A generation's access to the probes that were started after the given time. */
  public record Subscription(SharedProbes probes, long sinceNanos) {}

  /** One execution of a probe, which several generations may wait for. */
  static final class Run<T> {

    private final long startedNanos = System.nanoTime();
    private final T value;
    private volatile OptionalLong completedNanos = OptionalLong.empty();

    Run(T value, Future<?> completion) {
      this.value = value;
      completion.addListener(_ -> completedNanos = OptionalLong.of(System.nanoTime()));
    }

    T value() {
      return value;
    }

    long startedNanos() {
      return startedNanos;
    }

    /** Returns whether the interval has passed since this run completed. */
    boolean isOlderThan(Duration interval) {
      var completed = completedNanos;
      return completed.isPresent()
          && System.nanoTime() - completed.getAsLong() >= interval.toNanos();
    }

    /** Returns whether this run is recent, and was started after the given time. */
    boolean isNews(long sinceNanos, Duration interval) {
      return startedNanos - sinceNanos > 0 && !isOlderThan(interval);
    }
  }

  /**
   * One attempt of a discovery.
   *
   * @param compares whether all bootstrap servers are asked
   * @param knownBrokers the number of brokers that it could fall back on
   * @param abandoned whether its generation has been released, which makes it fail
   * @param tlsFailure returns why a bootstrap server has failed in TLS negotiation, before the
   *     attempt ends
   */
  record Discovery(
      EventLoop eventLoop,
      Future<Channel> connection,
      Future<List<Response>> responses,
      boolean compares,
      int knownBrokers,
      BooleanSupplier abandoned,
      Supplier<Optional<String>> tlsFailure) {}

  /** The metadata that one server has sent. */
  record Response(BrokerRouteVerifier route, ClusterMetadata metadata) {}

  private static final Duration HEALTH_RETENTION = Duration.ofMinutes(1);

  /** Also keeps the entry of the registry alive. */
  private final Settings settings;

  private final Map<Endpoint, Run<Future<InetSocketAddress>>> health = new ConcurrentHashMap<>();
  private volatile @Nullable Run<Discovery> discovery;

  private SharedProbes(Settings settings) {
    this.settings = settings;
  }

  @Nullable Run<Future<InetSocketAddress>> latestHealth(Endpoint endpoint) {
    return health.get(endpoint);
  }

  void publishHealth(Endpoint endpoint, Run<Future<InetSocketAddress>> run) {
    if (health.put(endpoint, run) == null) {
      health.values().removeIf(other -> other.isOlderThan(HEALTH_RETENTION));
    }
  }

  @Nullable Run<Discovery> latestDiscovery() {
    return discovery;
  }

  void publishDiscovery(Run<Discovery> run) {
    discovery = run;
  }
}
