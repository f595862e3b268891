// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A mock API server with fault injection. It stores and watches objects but runs no controllers;
 * see {@link SimKubelet}.
 */
public final class SimApiServer implements AutoCloseable {

  private static final Pattern POD_PATH =
      Pattern.compile("/api/v1/namespaces/[^/]+/pods/([^/?]+)(/eviction|/log)?(\\?.*)?");
  private static final Pattern UID_PRECONDITION = Pattern.compile("\"uid\"\\s*:\\s*\"([^\"]+)\"");

  /** Logs every request unless its level is raised. */
  private static final Logger MOCK_SERVER_LOG = Logger.getLogger(MockWebServer.class.getName());

  private final Queue<ReceivedRequest> requests = new ConcurrentLinkedQueue<>();
  private final Map<String, MockResponse> rejections = new ConcurrentHashMap<>();
  private final Map<String, Queue<MockResponse>> queuedResponses = new ConcurrentHashMap<>();
  private final Map<String, String> logs = new ConcurrentHashMap<>();
  private final KubernetesMockServer mockServer;
  private volatile Optional<String> evictionRejection = Optional.empty();
  private volatile String evictionVersion = "v1";

  /**
   * A recorded request.
   *
   * @param line {@code METHOD path}
   * @param authorization the Authorization header
   */
  private record ReceivedRequest(String line, String authorization) {}

  /** Starts on a free port. */
  public SimApiServer() {
    MOCK_SERVER_LOG.setLevel(Level.WARNING);
    mockServer =
        new KubernetesMockServer(
            new Context(), new MockWebServer(), new HashMap<>(), new ApiDispatcher(), false);
    mockServer.init();
  }

  /** Creates a client with minimal retries. */
  public KubernetesClient client() {
    return new KubernetesClientBuilder().withConfig(config()).build();
  }

  /** Creates a client whose requests can be identified by its token. */
  KubernetesClient client(String token) {
    return KubernetesRollContext.createClient(
        new ConfigBuilder(config()).withOauthToken(token).build());
  }

  private Config config() {
    return new ConfigBuilder(Config.empty())
        .withMasterUrl(url())
        .withNamespace(SimKubelet.NAMESPACE)
        .withRequestRetryBackoffLimit(1)
        .withRequestRetryBackoffInterval(10)
        .build();
  }

  public String url() {
    return "http://" + mockServer.getHostName() + ":" + mockServer.getPort();
  }

  /** Returns all requests so far, as {@code METHOD path}. */
  public List<String> requests() {
    return requests.stream().map(ReceivedRequest::line).toList();
  }

  /** Returns the requests made with a token. */
  List<String> requestsOf(String token) {
    return requests.stream()
        .filter(request -> request.authorization().equals("Bearer " + token))
        .map(ReceivedRequest::line)
        .toList();
  }

  /**
   * Fails requests whose {@code METHOD path} starts with the prefix until {@link #allow} is called.
   */
  public void reject(String prefix, int code, String message) {
    rejections.put(prefix, status(code, message));
  }

  public void allow(String prefix) {
    rejections.remove(prefix);
  }

  /** Queues a response for the next request whose {@code METHOD path} contains the substring. */
  public void enqueueResponse(
      String substring, int code, Map<String, String> headers, String body) {
    MockResponse response =
        new MockResponse()
            .setResponseCode(code)
            .setHeader("Content-Type", "application/json")
            .setBody(body);
    headers.forEach(response::setHeader);
    queuedResponses.computeIfAbsent(substring, _ -> new ConcurrentLinkedQueue<>()).add(response);
  }

  /** Returns the JSON body of a failure Status. */
  public static String failureBody(int code, String message) {
    return "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"status\":\"Failure\",\"code\":%d,\"message\":\"%s\"}"
        .formatted(code, message);
  }

  private Optional<MockResponse> pollQueuedResponse(String line) {
    return queuedResponses.entrySet().stream()
        .filter(entry -> line.contains(entry.getKey()))
        .map(entry -> entry.getValue().poll())
        .filter(java.util.Objects::nonNull)
        .findFirst();
  }

  /** Rejects evictions with status 429. */
  public void forbidEvictions(String message) {
    evictionRejection = Optional.of(message);
  }

  public void allowEvictions() {
    evictionRejection = Optional.empty();
  }

  /** Sets the supported Eviction API version, to simulate Kubernetes before 1.22. */
  public void setEvictionVersion(String version) {
    evictionVersion = version;
  }

  public void setLog(String pod, String log) {
    logs.put(pod, log);
  }

  /**
   * Stops the server. If it hangs on a watch that was closed while starting, it stops by itself 30
   * seconds later.
   */
  @Override
  public void close() {
    try {
      mockServer.destroy();
    } catch (IllegalStateException e) {
      System.err.println("The mock API server is still closing: " + e.getMessage());
    }
  }

  private static MockResponse status(int code, String message) {
    return new MockResponse()
        .setResponseCode(code)
        .setHeader("Content-Type", "application/json")
        .setBody(failureBody(code, message));
  }

  private static MockResponse json(String body) {
    return new MockResponse()
        .setResponseCode(200)
        .setHeader("Content-Type", "application/json")
        .setBody(body);
  }

  private final class ApiDispatcher extends KubernetesCrudDispatcher {

    ApiDispatcher() {
      super(
          List.of(
              context("core.strimzi.io", "StrimziPodSet", "strimzipodsets"),
              context("kafka.strimzi.io", "Kafka", "kafkas")));
    }

    private static CustomResourceDefinitionContext context(
        String group, String kind, String plural) {
      return new CustomResourceDefinitionContext.Builder()
          .withGroup(group)
          .withVersion("v1beta2")
          .withKind(kind)
          .withPlural(plural)
          .withScope("Namespaced")
          .build();
    }

    @Override
    public MockResponse dispatch(RecordedRequest request) {
      String line = request.getMethod() + " " + request.getPath();
      requests.add(new ReceivedRequest(line, String.valueOf(request.getHeader("Authorization"))));
      Optional<MockResponse> queued = pollQueuedResponse(line);
      if (queued.isPresent()) {
        return queued.get();
      }
      for (var rejection : rejections.entrySet()) {
        if (line.startsWith(rejection.getKey())) {
          return rejection.getValue();
        }
      }
      return handleCustomRequest(request, line).orElseGet(() -> super.dispatch(request));
    }

    private Optional<MockResponse> handleCustomRequest(RecordedRequest request, String line) {
      if (line.equals("GET /api/v1")) {
        return Optional.of(
            json(
                "{\"kind\":\"APIResourceList\",\"groupVersion\":\"v1\",\"resources\":[{\"name\":\"pods/eviction\",\"group\":\"policy\",\"version\":\"%s\",\"kind\":\"Eviction\",\"namespaced\":true,\"verbs\":[\"create\"]}]}"
                    .formatted(evictionVersion)));
      }
      Matcher pod = POD_PATH.matcher(request.getPath());
      if (!pod.matches()) {
        return Optional.empty();
      }
      if ("/log".equals(pod.group(2))) {
        String log = logs.getOrDefault(pod.group(1), "");
        return Optional.of(new MockResponse().setResponseCode(200).setBody(log));
      }
      return switch (request.getMethod()) {
        case "POST" -> Optional.of(handleEviction(request, pod.group(1)));
        case "DELETE" -> checkPreconditions(request, pod.group(1));
        default -> Optional.empty();
      };
    }

    private MockResponse handleEviction(RecordedRequest request, String pod) {
      if (!request.getUtf8Body().contains("policy/" + evictionVersion)) {
        return status(400, "no kind Eviction is registered for this version");
      }
      Optional<MockResponse> rejection =
          evictionRejection
              .map(reason -> status(KubernetesApiException.TOO_MANY_REQUESTS, reason))
              .or(() -> checkPreconditions(request, pod));
      return rejection.orElseGet(
          () -> {
            handleDelete(request.getPath().replace("/eviction", ""));
            return status(201, "evicted").setResponseCode(201);
          });
    }

    /** Returns an error response if the pod is missing or its UID does not match. */
    private Optional<MockResponse> checkPreconditions(RecordedRequest request, String pod) {
      Matcher expectedUid = UID_PRECONDITION.matcher(request.getUtf8Body());
      String path = request.getPath().replace("/eviction", "");
      MockResponse existing = handleGet(path);
      if (existing.code() == KubernetesApiException.NOT_FOUND) {
        return Optional.of(status(KubernetesApiException.NOT_FOUND, "pods " + pod + " not found"));
      }
      return expectedUid.find()
              && !new String(existing.getBody().getBytes(), StandardCharsets.UTF_8)
                  .contains(expectedUid.group(1))
          ? Optional.of(status(KubernetesApiException.CONFLICT, "the uid does not match"))
          : Optional.empty();
    }
  }
}
