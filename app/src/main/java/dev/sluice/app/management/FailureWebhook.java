package dev.sluice.app.management;

import dev.sluice.app.configuration.EscalationConfig;
import dev.sluice.app.configuration.EscalationConfig.Argument;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.LifecycleListener;
import dev.sluice.proxy.MetricDefinition;
import dev.sluice.proxy.MetricDefinition.Label;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts to a webhook when a virtual cluster fails, and again when its retries are exhausted.
 *
 * <p>Delivery is asynchronous and never delays a transition. Undeliverable messages are logged and
 * counted.
 */
public final class FailureWebhook implements LifecycleListener, AutoCloseable {

  /** Further messages are dropped while the endpoint is slow. */
  static final int MAX_WAITING = 100;

  static final int MAX_TRIES = 3;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration LOOK_EVERY = Duration.ofMillis(200);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);

  /** Time allowed for delivering queued messages at shutdown. */
  private static final Duration LAST_CHANCE = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(FailureWebhook.class);

  private static final List<String> OUTCOMES = List.of("delivered", "failed", "dropped");

  private static final MetricDefinition DELIVERIES =
      MetricDefinition.counter(
          "sluice.escalations",
          "Messages about failed virtual clusters, by what became of them.",
          "Nobody was told of a failure: `failed` and `dropped` ones never arrived.",
          Label.of("outcome", "what became of it", OUTCOMES.stream()));

  /** The metrics that this class registers. */
  public static final List<MetricDefinition> METRICS = List.of(DELIVERIES);

  private record Message(String virtualCluster, String body) {}

  private final EscalationConfig spec;
  private final boolean retries;
  private final MeterRegistry registry;
  private final HttpClient http = HttpClient.newBuilder().connectTimeout(CONNECT_TIMEOUT).build();
  private final BlockingQueue<Message> waiting = new ArrayBlockingQueue<>(MAX_WAITING);
  private final Thread sender;
  private volatile boolean closing;

  /**
   * Creates the webhook.
   *
   * @param retries whether failed virtual clusters are retried automatically
   */
  public FailureWebhook(EscalationConfig spec, boolean retries, MeterRegistry registry) {
    this.spec = spec;
    this.retries = retries;
    this.registry = registry;
    // Register at zero, because Prometheus does not count a series' first sample as an increase.
    OUTCOMES.forEach(outcome -> DELIVERIES.newCounter(outcome).register(registry));
    this.sender = Thread.ofVirtual().name("sluice-escalation").unstarted(this::sendAll);
  }

  /** Starts the sender thread. */
  public void start() {
    sender.start();
  }

  @Override
  public void stepped(LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step) {
    // Not every transition to the failed state is escalated; only the failure callback sends.
  }

  @Override
  public void failed(LifecycleSnapshot life, Failed state) {
    offer(message("failed", life.name(), state));
    if (retries && state.recovery().nextRetry().isEmpty()) {
      offer(message("retries-exhausted", life.name(), state));
    }
  }

  private Message message(String event, String name, Failed failed) {
    var arguments = spec.args().stream().map(a -> argument(a, name, failed)).toArray();
    var node = VirtualClusterJson.object();
    node.put("text", spec.messageFormat().formatted(arguments));
    node.put("event", event);
    node.put("virtualCluster", name);
    node.put("at", VirtualClusterJson.time(failed.failure().at()));
    node.put("attempts", failed.attempts());
    node.put("code", failed.failure().code());
    node.put("message", failed.failure().cause());
    return new Message(name, VirtualClusterJson.text(node));
  }

  private static String argument(Argument argument, String name, Failed failed) {
    return switch (argument) {
      case VIRTUAL_CLUSTER -> name;
      case EXCEPTION_MESSAGE -> failed.failure().cause();
    };
  }

  private void offer(Message message) {
    if (!waiting.offer(message)) {
      count("dropped");
    }
  }

  private void sendAll() {
    try {
      while (!closing || !waiting.isEmpty()) {
        var message = waiting.poll(LOOK_EVERY.toMillis(), TimeUnit.MILLISECONDS);
        if (message != null) {
          send(message);
        }
      }
    } catch (InterruptedException _) {
      // Interrupted by close() after its timeout.
    }
  }

  private void send(Message message) throws InterruptedException {
    var pause = FIRST_PAUSE;
    var trouble = "";
    for (int attempt = 1; attempt <= MAX_TRIES; attempt++) {
      trouble = trouble(message);
      if (trouble.isEmpty()) {
        count("delivered");
        return;
      }
      Thread.sleep(pause);
      pause = pause.multipliedBy(2);
    }
    count("failed");
    // Log only the host, because the path or query may contain a secret.
    LOG.atWarn()
        .addKeyValue("virtualCluster", message.virtualCluster())
        .addKeyValue("host", spec.url().getHost())
        .addKeyValue("tries", MAX_TRIES)
        .addKeyValue("found", trouble)
        .log("An escalation could not be delivered");
  }

  /** Returns the error, or an empty string on success. */
  private String trouble(Message message) throws InterruptedException {
    var request =
        HttpRequest.newBuilder(spec.url())
            .timeout(REQUEST_TIMEOUT)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(message.body()))
            .build();
    try {
      var status = http.send(request, BodyHandlers.discarding()).statusCode();
      return status / 100 == 2 ? "" : "HTTP status " + status;
    } catch (IOException e) {
      return e.getClass().getSimpleName();
    }
  }

  private void count(String outcome) {
    DELIVERIES.newCounter(outcome).register(registry).increment();
  }

  /** Waits up to five seconds for queued messages, then stops the sender. */
  @Override
  public void close() {
    closing = true;
    try {
      if (!sender.join(LAST_CHANCE)) {
        sender.interrupt();
      }
    } catch (InterruptedException _) {
      sender.interrupt();
      Thread.currentThread().interrupt();
    }
    http.shutdownNow();
  }
}
