// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.LoopbackPorts;
import dev.sluice.app.TestReloaders;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.ProxyOperations;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs random edits, reloads, renewals, drains, starts and faults. After each step it observes the
 * access table: what each client gets at each port. It checks that
 *
 * <ol>
 *   <li>a failed reload leaves the table as it was, and closes no connection;
 *   <li>after the faults have ended and a reload has succeeded, the table is that of a new process;
 *   <li>the status has a warning whenever the table is not what the files ask for;
 *   <li>a rejected login or an outage of the identity provider never fails {@code sluice start}.
 * </ol>
 *
 * <p>Set {@code -Dseeds} for a longer run, and {@code -Dseed} for the first seed.
 */
@Tag("integration")
class RandomChangesTest {

  private static final int STEPS = 12;

  /** A sequence mostly waits, for example for the delay after a failed login. */
  private static final int CONCURRENT_SEQUENCES = 16;

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final ProxyConfigLoader loader =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void shouldDependOnFilesAndNotOnHistory(@TempDir Path dir) throws Exception {
    var nextSeed = new AtomicLong(Long.getLong("seed", 1));
    long endSeed = nextSeed.get() + Long.getLong("seeds", 200);
    var failures = new ConcurrentLinkedQueue<AssertionError>();
    Callable<Boolean> worker =
        () -> {
          var own = Files.createTempDirectory(dir, "files");
          int port = LoopbackPorts.consecutive(2 * AccessFiles.ADDRESSES);
          try (var stubs = new AccessStubs()) {
            for (long seed = nextSeed.getAndIncrement();
                seed < endSeed && failures.size() < CONCURRENT_SEQUENCES;
                seed = nextSeed.getAndIncrement()) {
              var sequence = new Sequence(seed, stubs, new AccessFiles(own, stubs, port));
              try (sequence) {
                sequence.run();
              } catch (Exception | AssertionError e) {
                failures.add(
                    new AssertionError(
                        "Seed %d: %s\n%s"
                            .formatted(seed, e.getMessage(), String.join("\n", sequence.trace)),
                        e));
              }
            }
          }
          return true;
        };

    inParallel(Collections.nCopies(CONCURRENT_SEQUENCES, worker));

    if (!failures.isEmpty()) {
      var first = failures.remove();
      failures.forEach(first::addSuppressed);
      throw first;
    }
  }

  private static <T> List<T> inParallel(List<Callable<T>> tasks) throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = new ArrayList<T>();
      for (Future<T> result : threads.invokeAll(tasks)) {
        results.add(result.get());
      }
      return results;
    }
  }

  private record Cell(String client, int address) {}

  private final class Sequence implements AutoCloseable {

    final List<String> trace = new ArrayList<>();

    private final SplittableRandom random;
    private final AccessStubs stubs;
    private final AccessFiles files;
    private final List<ServerSocket> busyPorts = new ArrayList<>();

    /** The connections of the last observation, and what they got. */
    private final Map<Cell, AccessClient> clients = new ConcurrentHashMap<>();

    private final Map<Cell, String> table = new ConcurrentHashMap<>();

    private Proxy proxy;
    private ConfigReloader reloader;

    Sequence(long seed, AccessStubs stubs, AccessFiles files) {
      this.random = new SplittableRandom(seed);
      this.stubs = stubs;
      this.files = files;
      startProcess();
    }

    void run() throws Exception {
      observe();
      for (int i = 0; i < STEPS; i++) {
        step();
        if (!hasIntendedTable()) {
          assertThat(hasWarning()).as("warning for the table %s", table).isTrue();
        }
      }

      endFaults();
      files.correctMistakes();
      trace.add("corrected all mistakes");
      var result = reload();
      assertThat(result.succeeded()).as("%s", result).isTrue();
      command(proxy::start);
      observe();
      assertThat(hasIntendedTable()).as("intended table, but was %s", table).isTrue();
      await("no warning").pollDelay(Duration.ZERO).atMost(TIMEOUT).until(() -> !hasWarning());

      restartProcess();
      assertThat(hasIntendedTable())
          .as("intended table in a new process, but was %s", table)
          .isTrue();
    }

    private void step() throws Exception {
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3, 4 -> trace.add(files.edit(random));
        case 5, 6 -> trace.add(files.editLogin(random));
        case 7 -> renewAfter(files.editUsers(random));
        case 8 -> renewAfter(files.damage(random));
        case 9, 10 -> startFault();
        case 11 -> endFaults();
        case 12 -> {
          trace.add("drain");
          command(proxy::drain);
          observe();
        }
        case 13, 14 -> start();
        case 15 -> restartProcess();
        default -> reloadAndCompare();
      }
    }

    private void reloadAndCompare() throws Exception {
      var before = Map.copyOf(table);
      var result = reload();
      boolean changedNothing = !result.succeeded() && !result.outcome().equals("partially_applied");
      if (changedNothing) {
        for (var client : clients.entrySet()) {
          assertThat(client.getValue().access())
              .as("open connection of %s after a failed reload", client.getKey())
              .isEqualTo(before.get(client.getKey()));
        }
      }
      observe();
      if (changedNothing) {
        assertThat(table).as("table after a failed reload").isEqualTo(before);
      }
    }

    private ReloadResult reload() {
      var result = reloader.reloadFile("test").result().toCompletableFuture().join();
      trace.add("reload: " + result.outcome() + " " + result.disposition());
      awaitSettled();
      return result;
    }

    private void renewAfter(String change) throws Exception {
      trace.add(change);
      reloader.renew("test").toCompletableFuture().join();
      awaitSettled();
      observe();
    }

    private void start() throws Exception {
      command(proxy::start);
      for (var lifecycle : proxy.lifecycles()) {
        trace.add("start: " + lifecycle.reason().message());
        if (!(lifecycle.state() instanceof VirtualClusterState.Serving)) {
          assertThat(lifecycle.lastFailure().orElseThrow().code())
              .as("cause of a failed start")
              .isIn("port_busy", "users_unusable", "login_unusable", "bootstrap_unresolvable");
        }
      }
      observe();
    }

    private void command(Function<String, Optional<CompletionStage<TransitionResult>>> command) {
      for (var config : proxy.configs()) {
        proxy.runToCompletion(config.name(), command).orElseThrow().toCompletableFuture().join();
      }
    }

    private void startFault() throws Exception {
      switch (random.nextInt(3)) {
        case 0 -> stubs.revokedUsers.add("svc-" + random.nextInt(3));
        case 1 -> stubs.providerDown = true;
        default -> occupy(files.port(random.nextInt(AccessFiles.ADDRESSES)));
      }
      trace.add(
          "revoked: %s, provider down: %s, busy: %s"
              .formatted(stubs.revokedUsers, stubs.providerDown, busyPorts));
      observe();
    }

    private void occupy(int port) throws IOException {
      try {
        var socket = LoopbackPorts.occupy(port);
        busyPorts.add(socket);
      } catch (BindException _) {
        // The proxy has it.
      }
    }

    private void endFaults() throws Exception {
      trace.add("faults ended");
      releaseFaults();
      observe();
    }

    private void releaseFaults() throws IOException {
      stubs.revokedUsers.clear();
      stubs.providerDown = false;
      for (var socket : busyPorts) {
        socket.close();
      }
      busyPorts.clear();
    }

    private void restartProcess() throws Exception {
      if (loader.load(files.config()) instanceof Accepted) {
        trace.add("new process");
        stopProcess();
        startProcess();
        observe();
      }
    }

    private void startProcess() {
      var source = new ReloadableConfigFile(loader, Optional.of(files.config()));
      var config = ((Accepted) source.load()).config();
      proxy = ProxyOperations.start(config.proxy(), new SimpleMeterRegistry());
      reloader =
          new ConfigReloader(
              proxy, source, config, Clock.systemUTC(), TestReloaders.NO_MANAGEMENT_TLS);
      awaitSettled();
    }

    private void awaitSettled() {
      await("settled")
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(5))
          .pollInSameThread()
          .atMost(TIMEOUT)
          .until(() -> proxy.lifecycles().stream().allMatch(it -> it.state().isSettled()));
    }

    private void observe() throws Exception {
      closeClients();
      var probes = new ArrayList<Callable<Boolean>>();
      for (int address = 0; address < AccessFiles.ADDRESSES; address++) {
        for (var client : AccessFiles.CLIENTS) {
          var cell = new Cell(client, address);
          probes.add(() -> probe(cell));
        }
      }
      inParallel(probes);
    }

    private boolean probe(Cell cell) throws Exception {
      int port = files.port(cell.address());
      table.put(cell, AccessClient.REFUSED);
      if (busyPorts.stream().noneMatch(socket -> socket.getLocalPort() == port)) {
        var client = new AccessClient(port, cell.client());
        clients.put(cell, client);
        table.put(cell, client.access());
      }
      return true;
    }

    /** The proxy remembers on purpose where a gateway's previous ports lead. */
    private boolean hasIntendedTable() {
      var retired =
          proxy.virtualClusters().stream()
              .flatMap(status -> status.retiredPorts().keySet().stream())
              .toList();
      return table.keySet().stream()
          .filter(cell -> !retired.contains(files.port(cell.address())))
          .allMatch(
              cell -> files.intendedAccess(cell.client(), cell.address()).equals(table.get(cell)));
    }

    private boolean hasWarning() {
      return !reloader.findUnapplied().files().isEmpty()
          || proxy.virtualClusters().stream()
              .anyMatch(
                  status ->
                      !(status.lifecycle().state() instanceof VirtualClusterState.Serving)
                          || !status.loginProblems().isEmpty());
    }

    private void closeClients() throws IOException {
      for (var client : clients.values()) {
        client.close();
      }
      clients.clear();
    }

    private void stopProcess() throws IOException {
      closeClients();
      proxy.stop("the sequence has ended").toCompletableFuture().join();
    }

    @Override
    public void close() throws IOException {
      stopProcess();
      releaseFaults();
    }
  }
}
