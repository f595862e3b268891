package dev.sluice.bench;

import java.io.IOException;

/** Sends commands to the load generator and manages its topics directly on the broker. */
final class LoadDriver {

  private final LoadProcess load;
  private final BenchCluster cluster;
  private int topics;

  LoadDriver(LoadProcess load, BenchCluster cluster) {
    this.load = load;
    this.cluster = cluster;
  }

  LoadResult ask(LoadRequest request) throws IOException {
    return load.ask(request);
  }

  /** Returns the combined CPU time of the load generator and the broker. */
  double cpuSeconds() {
    return CpuClock.seconds(load.pid()) + CpuClock.seconds(cluster.brokerPid());
  }

  /** Executes an operation that needs no topic. */
  LoadResult ask(LoadRequest.Verb verb, RunningVariant arm, int amount) throws IOException {
    return load.ask(
        new LoadRequest(
            verb,
            arm.bootstrapServers(),
            LoadRequest.PLAIN,
            arm.pid(),
            LoadRequest.PLAIN,
            Workload.Records.NONE,
            amount,
            0,
            LoadRequest.USUAL_LINGER_MILLIS));
  }

  Topic topic(Workload workload, RunningVariant arm, int records) throws IOException {
    boolean secure = workload.upstream() == BackendType.TLS_BROKER;
    var request =
        new LoadRequest(
            LoadRequest.Verb.CREATE,
            arm.bootstrapServers(),
            secure ? cluster.keys().root().toString() : LoadRequest.PLAIN,
            arm.pid(),
            "bench-" + ++topics,
            workload.records(),
            records,
            0,
            LoadRequest.USUAL_LINGER_MILLIS);
    load.ask(direct(request));
    return new Topic(request);
  }

  private LoadRequest direct(LoadRequest request) {
    return new LoadRequest(
        request.verb(),
        cluster.bootstrapServers(),
        LoadRequest.PLAIN,
        0,
        request.topic(),
        request.records(),
        request.amount(),
        request.perSecond(),
        request.lingerMillis());
  }

  /** A topic that is deleted when closed. */
  final class Topic implements AutoCloseable {
    private final LoadRequest request;

    private Topic(LoadRequest request) {
      this.request = request;
    }

    LoadResult ask(LoadRequest.Verb verb) throws IOException {
      return load.ask(request.as(verb));
    }

    LoadResult pace(int seconds, double perSecond, int lingerMillis) throws IOException {
      return load.ask(request.paced(seconds, perSecond, lingerMillis));
    }

    @Override
    public void close() throws IOException {
      load.ask(direct(request.as(LoadRequest.Verb.DELETE)));
    }
  }
}
