package dev.sluice.bench.scenario;

import dev.sluice.bench.load.CpuClock;
import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.load.LoadResult;
import dev.sluice.bench.model.BackendType;
import dev.sluice.bench.model.BenchSettings;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.BenchCluster;
import dev.sluice.bench.process.LoadProcess;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;

/** Sends commands to the load generator and manages its topics directly on the broker. */
public final class LoadGeneratorClient {

  private final LoadProcess loadProcess;
  private final BenchCluster cluster;
  private int topicCounter;

  public LoadGeneratorClient(LoadProcess loadProcess, BenchCluster cluster) {
    this.loadProcess = loadProcess;
    this.cluster = cluster;
  }

  LoadResult execute(LoadRequest request) throws IOException {
    return loadProcess.execute(request);
  }

  /** Returns the combined CPU time of the load generator and the broker. */
  double cpuSeconds() {
    return CpuClock.seconds(loadProcess.pid()) + CpuClock.seconds(cluster.brokerPid());
  }

  /** Executes an operation that needs no topic. */
  LoadResult execute(LoadRequest.Operation operation, RunningVariant variant, int amount)
      throws IOException {
    return loadProcess.execute(
        new LoadRequest(
            operation,
            variant.bootstrapServers(),
            LoadRequest.NONE,
            variant.pid(),
            LoadRequest.NONE,
            Workload.RecordProfile.NONE,
            amount,
            0,
            LoadRequest.DEFAULT_LINGER_MS));
  }

  /** Creates a topic on the broker, with the prefix that the variant is expected to add. */
  Topic createTopic(Workload workload, RunningVariant variant, int records) throws IOException {
    boolean prefixed = workload == Workload.PREFIX && variant.variant() == ProxyVariant.FILTERED;
    boolean secure = workload.backend() == BackendType.TLS_BROKER;
    var request =
        new LoadRequest(
            LoadRequest.Operation.CREATE,
            variant.bootstrapServers(),
            secure ? cluster.certificates().caCertificate().toString() : LoadRequest.NONE,
            variant.pid(),
            "bench-" + ++topicCounter,
            workload.records(),
            records,
            0,
            LoadRequest.DEFAULT_LINGER_MS);
    var direct = bypassVariant(request, prefixed ? BenchSettings.TOPIC_PREFIX : "");
    loadProcess.execute(direct);
    return new Topic(request, direct);
  }

  private LoadRequest bypassVariant(LoadRequest request, String topicPrefix) {
    return new LoadRequest(
        request.operation(),
        cluster.bootstrapServers(),
        LoadRequest.NONE,
        0,
        topicPrefix + request.topic(),
        request.records(),
        request.amount(),
        request.recordsPerSecond(),
        request.lingerMs());
  }

  /** A topic that is deleted when closed. */
  final class Topic implements AutoCloseable {
    private final LoadRequest request;
    private final LoadRequest direct;

    private Topic(LoadRequest request, LoadRequest direct) {
      this.request = request;
      this.direct = direct;
    }

    /** Executes an operation on the broker, with the topic's name there. */
    LoadResult executeDirectly(LoadRequest.Operation operation) throws IOException {
      return loadProcess.execute(direct.withOperation(operation));
    }

    LoadResult execute(LoadRequest.Operation operation) throws IOException {
      return loadProcess.execute(request.withOperation(operation));
    }

    LoadResult produceAtFixedRate(int seconds, double recordsPerSecond, int lingerMs)
        throws IOException {
      return loadProcess.execute(request.withFixedRate(seconds, recordsPerSecond, lingerMs));
    }

    @Override
    public void close() throws IOException {
      executeDirectly(LoadRequest.Operation.DELETE);
    }
  }
}
