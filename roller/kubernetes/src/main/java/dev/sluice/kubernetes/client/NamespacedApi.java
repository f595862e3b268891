package dev.sluice.kubernetes.client;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.kubernetes.model.MessageFormats;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceList;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.client.Client;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Sends requests for one namespace to the API server.
 *
 * <p>Thread-safe. Calls block for at most the client's request timeout per attempt.
 */
public final class NamespacedApi {

  private static final int PAGE_SIZE = 500;

  /** Limits how often a listing starts over after its continue token has expired. */
  private static final int MAX_LIST_RESTARTS = 2;

  private final KubernetesClient client;
  private final Client noRetryClient;
  private final KubernetesSerialization serialization;
  private final String namespace;
  private final ConcurrentMap<String, String> preferredVersions = new ConcurrentHashMap<>();

  public NamespacedApi(KubernetesClient client, String namespace) {
    this.client = client;
    this.noRetryClient =
        client.newClient(new RequestConfigBuilder().withRequestRetryBackoffLimit(0).build());
    this.serialization = client.getKubernetesSerialization();
    this.namespace = namespace;
  }

  public String namespace() {
    return namespace;
  }

  public KubernetesClient client() {
    return client;
  }

  /**
   * A Kubernetes resource type.
   *
   * @param apiPath {@code /api/v1} or {@code /apis/GROUP/VERSION}
   */
  public record ResourceType(String apiPath, String plural) {
    public static final ResourceType PODS = new ResourceType("/api/v1", "pods");
    public static final ResourceType CONFIG_MAPS = new ResourceType("/api/v1", "configmaps");
    public static final ResourceType SECRETS = new ResourceType("/api/v1", "secrets");
    public static final ResourceType EVENTS = new ResourceType("/api/v1", "events");
    public static final ResourceType STATEFUL_SETS =
        new ResourceType("/apis/apps/v1", "statefulsets");
    public static final ResourceType LEASES =
        new ResourceType("/apis/coordination.k8s.io/v1", "leases");
  }

  public <T> Optional<T> get(ResourceType kind, String name, Class<T> type)
      throws KubernetesApiException {
    return read("get", kind.plural(), path(kind, name))
        .map(text -> serialization.unmarshal(text, type));
  }

  public <T extends HasMetadata> List<T> list(
      ResourceType kind, String selector, Class<? extends KubernetesResourceList<T>> type)
      throws KubernetesApiException {
    for (int attempt = 0; ; attempt++) {
      try {
        return listPages(kind, selector, type);
      } catch (KubernetesApiException e) {
        if (e.statusCode() != KubernetesApiException.GONE || attempt == MAX_LIST_RESTARTS) {
          throw e;
        }
      }
    }
  }

  private <T extends HasMetadata> List<T> listPages(
      ResourceType kind, String selector, Class<? extends KubernetesResourceList<T>> type)
      throws KubernetesApiException {
    List<T> items = new ArrayList<>();
    String continueToken = "";
    do {
      String pagePath =
          path(kind, "")
              + "?limit="
              + PAGE_SIZE
              + (selector.isEmpty() ? "" : "&labelSelector=" + urlEncode(selector))
              + (continueToken.isEmpty() ? "" : "&continue=" + urlEncode(continueToken));
      KubernetesResourceList<T> list =
          serialization.unmarshal(
              read("list", kind.plural(), pagePath)
                  .orElseThrow(() -> notFound("list", kind.plural())),
              type);
      items.addAll(list.getItems());
      continueToken =
          list.getMetadata() == null
              ? ""
              : requireNonNullElse(list.getMetadata().getContinue(), "");
    } while (!continueToken.isEmpty());
    return items;
  }

  public List<GenericKubernetesResource> listGeneric(ResourceType kind, String selector)
      throws KubernetesApiException {
    return list(kind, selector, GenericKubernetesResourceList.class);
  }

  /** Reads the tail of a container's log. */
  public Optional<String> readLog(
      String pod, String container, int tailLines, int limitBytes, boolean previous)
      throws KubernetesApiException {
    return read(
        "get",
        "pods/log",
        path(ResourceType.PODS, pod)
            + "/log?container=%s&tailLines=%d&limitBytes=%d&previous=%s"
                .formatted(urlEncode(container), tailLines, limitBytes, previous));
  }

  /** Gets a resource by its absolute path, such as {@code /api/v1/nodes/NAME}. */
  public <T> Optional<T> getByPath(String resource, String path, Class<T> type)
      throws KubernetesApiException {
    return read("get", resource, path).map(text -> serialization.unmarshal(text, type));
  }

  public <T> T create(ResourceType kind, T object, Class<T> type) throws KubernetesApiException {
    return serialization.unmarshal(
        write("create", kind.plural(), path(kind, ""), "POST", object, client), type);
  }

  /** Updates an object, failing with a conflict if it has changed since it was read. */
  public <T extends HasMetadata> T replace(ResourceType kind, T object, Class<T> type)
      throws KubernetesApiException {
    String path = path(kind, object.getMetadata().getName());
    return serialization.unmarshal(
        write("update", kind.plural(), path, "PUT", object, client), type);
  }

  /** Does not retry, because the caller may have lost the lease by then. */
  public void delete(ResourceType kind, String name, Object options) throws KubernetesApiException {
    write("delete", kind.plural(), path(kind, name), "DELETE", options, noRetryClient);
  }

  /** Posts to a subresource without retries, so that the caller sees a rejection immediately. */
  public void createSubresource(ResourceType kind, String name, String subresource, Object object)
      throws KubernetesApiException {
    write(
        "create",
        kind.plural() + "/" + subresource,
        path(kind, name) + "/" + subresource,
        "POST",
        object,
        noRetryClient);
  }

  /**
   * Returns a resource type in the server's preferred version of its API group.
   *
   * @param defaultVersion the version to use if the server reports none
   */
  public ResourceType preferredType(String group, String plural, String defaultVersion)
      throws KubernetesApiException {
    String version = preferredVersions.get(group);
    if (version == null) {
      version =
          getByPath(group, "/apis/" + group, GenericKubernetesResource.class)
              .map(apiGroup -> apiGroup.<String>get("preferredVersion", "version"))
              .orElse(defaultVersion);
      preferredVersions.put(group, version);
    }
    return new ResourceType("/apis/" + group + "/" + version, plural);
  }

  private Optional<String> read(String verb, String resource, String path)
      throws KubernetesApiException {
    try {
      return Optional.ofNullable(client.raw(path, "GET", null));
    } catch (KubernetesClientException e) {
      if (e.getCode() == KubernetesApiException.NOT_FOUND) {
        return Optional.empty();
      }
      throw toApiException(verb, resource, e);
    }
  }

  private String write(
      String verb, String resource, String path, String method, Object body, Client requestClient)
      throws KubernetesApiException {
    try {
      String response = requestClient.raw(path, method, body);
      if (response == null) {
        throw notFound(verb, resource);
      }
      return response;
    } catch (KubernetesClientException e) {
      throw toApiException(verb, resource, e);
    }
  }

  private KubernetesApiException notFound(String verb, String resource) {
    return new KubernetesApiException(
        "expected to %s %s in namespace %s, found none".formatted(verb, resource, namespace),
        KubernetesApiException.NOT_FOUND,
        null);
  }

  /** Returns a human-readable reason for a failed pod watch. */
  public static String describeWatchFailure(Throwable failure, String namespace) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof KubernetesClientException clientException) {
        return String.valueOf(
            toApiException("watch", ResourceType.PODS.plural(), namespace, clientException)
                .getMessage());
      }
    }
    return String.valueOf(failure.getMessage());
  }

  private KubernetesApiException toApiException(
      String verb, String resource, KubernetesClientException e) {
    return toApiException(verb, resource, namespace, e);
  }

  private static KubernetesApiException toApiException(
      String verb, String resource, String namespace, KubernetesClientException e) {
    String detail =
        e.getStatus() == null || e.getStatus().getMessage() == null
            ? String.valueOf(e.getMessage())
            : e.getStatus().getMessage();
    String message =
        switch (e.getCode()) {
          case KubernetesApiException.FORBIDDEN ->
              "expected the permission to %s %s in namespace %s, found that it is missing; grant it in a Role (%s)"
                  .formatted(verb, resource, namespace, MessageFormats.excerpt(detail));
          case KubernetesApiException.UNAUTHORIZED ->
              "expected to be known to the API server, found that it does not accept our credentials (%s)"
                  .formatted(MessageFormats.excerpt(detail));
          case KubernetesApiException.NOT_FOUND ->
              "expected to %s %s in namespace %s, found none (%s)"
                  .formatted(verb, resource, namespace, MessageFormats.excerpt(detail));
          default ->
              "the API server did not %s %s in namespace %s: %s"
                  .formatted(
                      verb, resource, namespace, MessageFormats.excerpt(appendCause(e, detail)));
        };
    return new KubernetesApiException(message, e.getCode(), e);
  }

  private static String appendCause(KubernetesClientException e, String detail) {
    Throwable cause = e.getCause();
    return cause == null || cause.getMessage() == null
        ? detail
        : detail + ": " + cause.getMessage();
  }

  private String path(ResourceType kind, String name) {
    return kind.apiPath()
        + "/namespaces/"
        + namespace
        + "/"
        + kind.plural()
        + (name.isEmpty() ? "" : "/" + name);
  }

  private static String urlEncode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
