package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.reload.ReloadMode;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.lifecycle.reload.ReloadStrategy;
import dev.sluice.proxy.ReloadReport.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests reloads of a failed virtual cluster that is being retried automatically. */
class RetriesYieldTest {

  private static final String ONE = ProxyUnderTest.NAME;
  private static final String TWO = "two";
  private static final int EACH = ProxyUnderTest.NODES + 1;

  private final int first = FreePorts.inARow(3 * EACH);
  private final int second = first + EACH;
  private final int third = second + EACH;

  @Test
  void a_retry_that_is_due_yields_to_a_reload_that_waits_for_ports() throws Exception {
    var mayAnswer = new CountDownLatch(1);
    var asked = new AtomicInteger();
    try (var _ = ProxyUnderTest.occupy(second + 1);
        var broker =
            new StubBroker(
                client -> {
                  var frame = client.frame();
                  asked.incrementAndGet();
                  mayAnswer.await();
                  client.write(Frames.echoed(frame));
                });
        var proxy = started(broker, Duration.ofMillis(5));
        var old = proxy.connect()) {
      old.write(Frames.heartbeat(1));
      await().until(asked::get, count -> count == 1);

      // Cluster two needs the ports that cluster one releases once the broker responds.
      var reload = reload(proxy, cluster(ONE, broker, third), cluster(TWO, broker, first));
      await().until(() -> proxy.view().drain().isPresent());
      var waiting = awaitFailed(proxy);
      awaitDue(waiting);
      assertThat(life(proxy)).isEqualTo(waiting);

      mayAnswer.countDown();
      assertThat(old.readToEnd()).isEqualTo(Frames.echoed(Frames.heartbeat(1)));
      old.leave();
      var report = Asked.of(reload);
      assertThat(report.verdict()).as("%s", report).isEqualTo(Verdict.APPLIED);
      assertThat(life(proxy).state()).isInstanceOf(Serving.class);
    }
  }

  @Test
  void retries_go_on_when_the_reload_is_over() throws Exception {
    try (var _ = ProxyUnderTest.occupy(second + 1);
        var alsoTaken = ProxyUnderTest.occupy(third + 1);
        var broker = StubBroker.echo();
        var proxy = started(broker, Duration.ofMillis(5))) {
      var report =
          Asked.of(reload(proxy, cluster(ONE, broker, first), cluster(TWO, broker, third)));
      assertThat(report.verdict()).as("%s", report).isEqualTo(Verdict.FAILED);
      ProxyUnderTest.free(alsoTaken);
      proxy.awaitState(TWO, Serving.class);
    }
  }

  @Test
  void the_end_of_an_attempt_is_no_answer_to_a_reload() throws Exception {
    try (var _ = ProxyUnderTest.occupy(second + 1);
        var broker = StubBroker.echo();
        var proxy = started(broker, Duration.ofMillis(1))) {
      var one = cluster(ONE, broker, first);
      for (int time = 0; time < 20; time++) {
        var report = Asked.of(reload(proxy, one, cluster(TWO, broker, third)));
        assertThat(report.verdict()).as("%s", report).isEqualTo(Verdict.APPLIED);
        removeAndAddAsFailed(proxy, one, cluster(TWO, broker, second));
      }
    }
  }

  /** Starts a proxy with one serving and one failed virtual cluster. */
  private ProxyUnderTest started(StubBroker broker, Duration backoff) {
    var retry = new FailurePolicy.Retry(FailurePolicy.Retry.UNLIMITED, backoff, backoff);
    var proxy =
        ProxyUnderTest.start(
            NetworkConfig.DEFAULT,
            new FailurePolicy(FailurePolicy.Serve.REMAINING, Optional.of(retry)),
            List.of(cluster(ONE, broker, first), cluster(TWO, broker, second)));
    proxy.awaitState(ONE, Serving.class);
    awaitFailed(proxy);
    return proxy;
  }

  private static VirtualClusterConfig cluster(String name, StubBroker broker, int port) {
    return ProxyUnderTest.cluster(name, broker.endpoint(), port);
  }

  private static CompletionStage<ReloadReport> reload(
      ProxyUnderTest proxy, VirtualClusterConfig... clusters) {
    return proxy.proxy().reload(new ReloadRequest(List.of(clusters), ReloadPolicy.DEFAULT));
  }

  /** Re-adds the cluster on its occupied port, where it keeps retrying. */
  private static void removeAndAddAsFailed(
      ProxyUnderTest proxy, VirtualClusterConfig one, VirtualClusterConfig two) {
    Asked.of(reload(proxy, one));
    var kept =
        new ReloadPolicy(
            ReloadMode.BEST_EFFORT, ReloadStrategy.LEAST_DISRUPTIVE, Fallback.KEEP_NEW);
    Asked.of(proxy.proxy().reload(new ReloadRequest(List.of(one, two), kept)));
  }

  private static LifecycleSnapshot life(ProxyUnderTest proxy) {
    return proxy.proxy().virtualCluster(TWO).orElseThrow().life();
  }

  private static LifecycleSnapshot awaitFailed(ProxyUnderTest proxy) {
    return await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> life(proxy), life -> life.state() instanceof Failed);
  }

  private static void awaitDue(LifecycleSnapshot life) {
    var due = ((Failed) life.state()).recovery().nextRetry().orElseThrow();
    await().until(Instant::now, now -> now.isAfter(due.plusMillis(100)));
  }
}
