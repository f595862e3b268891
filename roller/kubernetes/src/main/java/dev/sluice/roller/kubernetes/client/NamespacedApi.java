// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.client;

import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import io.fabric8.kubernetes.api.model.APIGroup;
import io.fabric8.kubernetes.api.model.APIResourceList;
import io.fabric8.kubernetes.api.model.DeleteOptions;
import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GroupVersionForDiscovery;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListOptions;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeList;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import io.fabric8.kubernetes.client.Client;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.dsl.Listable;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.fabric8.kubernetes.client.utils.ApiVersionUtil;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests for one namespace to the API server.
 *
 * <p>Thread-safe. Calls block for at most the client's request timeout per attempt.
 */
public final class NamespacedApi {

  public static final String EVICTION_SUBRESOURCE = "eviction";

  private static final Set<String> CLUSTER_SCOPED = Set.of("nodes", "persistentvolumes");
  private static final long PAGE_SIZE = 500;

  /** Limits how often a listing starts over after its continue token has expired. */
  private static final int MAX_LIST_RESTARTS = 2;

  private final KubernetesClient client;
  private final Client noRetryClient;
  private final String namespace;
  private final ConcurrentMap<String, String> preferredVersions = new ConcurrentHashMap<>();

  public NamespacedApi(KubernetesClient client, String namespace) {
    this.client = client;
    this.noRetryClient =
        client.newClient(new RequestConfigBuilder().withRequestRetryBackoffLimit(0).build());
    this.namespace = namespace;
  }

  public String namespace() {
    return namespace;
  }

  public KubernetesClient client() {
    return client;
  }

  public <T extends HasMetadata> Optional<T> get(Class<T> type, String name)
      throws KubernetesApiException {
    return find(
        HasMetadata.getPlural(type),
        () -> client.resources(type).inNamespace(namespace).withName(name).get());
  }

  public Optional<GenericKubernetesResource> get(ResourceDefinitionContext type, String name)
      throws KubernetesApiException {
    return find(
        type.getPlural(),
        () -> client.genericKubernetesResources(type).inNamespace(namespace).withName(name).get());
  }

  public Optional<Node> getNode(String name) throws KubernetesApiException {
    return find("nodes", () -> client.nodes().withName(name).get());
  }

  public Optional<PersistentVolume> getPersistentVolume(String name) throws KubernetesApiException {
    return find("persistentvolumes", () -> client.persistentVolumes().withName(name).get());
  }

  /** Returns one page of the nodes, of which a large cluster has too many to hold in memory. */
  public NodeList listNodes(ListOptions options) throws KubernetesApiException {
    return call("list", "nodes", () -> client.nodes().list(options));
  }

  /** Returns the warning Events of an object, without retries and at most one page of them. */
  public List<Event> listWarnings(String objectUid) throws KubernetesApiException {
    ListOptions options =
        new ListOptionsBuilder()
            .withFieldSelector("type=Warning,involvedObject.uid=" + objectUid)
            .withLimit(PAGE_SIZE)
            .build();
    return call(
        "list",
        "events",
        () ->
            noRetryClient
                .adapt(KubernetesClient.class)
                .resources(Event.class)
                .inNamespace(namespace)
                .list(options)
                .getItems());
  }

  /** Returns the resource types of the core API group. */
  public Optional<APIResourceList> coreResources() throws KubernetesApiException {
    return find("API resources of /api/v1", () -> client.getApiResources("v1"));
  }

  public <T extends HasMetadata> List<T> list(Class<T> type, String selector)
      throws KubernetesApiException {
    return list(
        HasMetadata.getPlural(type), client.resources(type).inNamespace(namespace), selector);
  }

  public List<GenericKubernetesResource> list(ResourceDefinitionContext type, String selector)
      throws KubernetesApiException {
    return list(
        type.getPlural(), client.genericKubernetesResources(type).inNamespace(namespace), selector);
  }

  private <T extends HasMetadata> List<T> list(
      String resource, Listable<? extends KubernetesResourceList<T>> source, String selector)
      throws KubernetesApiException {
    for (int attempt = 0; ; attempt++) {
      try {
        return call("list", resource, () -> listPages(source, selector));
      } catch (KubernetesApiException e) {
        if (e.statusCode() != KubernetesApiException.GONE || attempt == MAX_LIST_RESTARTS) {
          throw e;
        }
      }
    }
  }

  private static <T extends HasMetadata> List<T> listPages(
      Listable<? extends KubernetesResourceList<T>> source, String selector) {
    var options =
        new ListOptionsBuilder()
            .withLimit(PAGE_SIZE)
            .withLabelSelector(selector.isEmpty() ? null : selector);
    List<T> items = new ArrayList<>();
    while (true) {
      KubernetesResourceList<T> page = source.list(options.build());
      items.addAll(page.getItems());
      String continueToken = page.getMetadata() == null ? null : page.getMetadata().getContinue();
      if (continueToken == null || continueToken.isEmpty()) {
        return items;
      }
      options.withContinue(continueToken);
    }
  }

  /**
   * Reads the tail of a container's log.
   *
   * <p>Uses a raw request because Fabric8 cannot combine {@code limitBytes} with {@code previous}.
   */
  public Optional<String> readLog(
      String pod, String container, int tailLines, int limitBytes, boolean previous)
      throws KubernetesApiException {
    String query =
        "container=%s&tailLines=%d&limitBytes=%d&previous=%s"
            .formatted(
                URLEncoder.encode(container, StandardCharsets.UTF_8),
                tailLines,
                limitBytes,
                previous);
    return find("pods/log", () -> client.raw(podPath(pod) + "/log?" + query, "GET", null));
  }

  public <T extends HasMetadata> T create(T object) throws KubernetesApiException {
    return call(
        "create",
        object.getPlural(),
        () -> client.resource(object).inNamespace(namespace).create());
  }

  /** Updates an object, failing with a conflict if it has changed since it was read. */
  public <T extends HasMetadata> T update(T object) throws KubernetesApiException {
    return call(
        "update",
        object.getPlural(),
        () -> client.resource(object).inNamespace(namespace).update());
  }

  public void update(ResourceDefinitionContext type, GenericKubernetesResource object)
      throws KubernetesApiException {
    call(
        "update",
        type.getPlural(),
        () ->
            client
                .genericKubernetesResources(type)
                .inNamespace(namespace)
                .resource(object)
                .update());
  }

  /**
   * Deletes a pod without retries, because the caller may have lost the lease by then.
   *
   * <p>Uses a raw request because Fabric8's {@code delete()} cannot send a UID precondition.
   */
  public void deletePod(PodInfo pod) throws KubernetesApiException {
    call(
        "delete",
        "pods",
        () -> noRetryClient.raw(podPath(pod.name()), "DELETE", uidPrecondition(pod)));
  }

  /**
   * Evicts a pod without retries, so that the caller sees a rejection immediately.
   *
   * <p>Uses a raw request because Fabric8's {@code evict()} discards the reason for a rejection.
   */
  public void evictPod(PodInfo pod, String apiVersion, Map<String, String> annotations)
      throws KubernetesApiException {
    var eviction =
        new EvictionBuilder()
            .withApiVersion(apiVersion)
            .withNewMetadata()
            .withName(pod.name())
            .withNamespace(namespace)
            .withAnnotations(annotations)
            .endMetadata()
            .withDeleteOptions(uidPrecondition(pod))
            .build();
    call(
        "create",
        "pods/" + EVICTION_SUBRESOURCE,
        () ->
            noRetryClient.raw(podPath(pod.name()) + "/" + EVICTION_SUBRESOURCE, "POST", eviction));
  }

  private String podPath(String name) {
    return "/api/v1/namespaces/" + namespace + "/pods/" + name;
  }

  /** Returns delete options that match this pod but not a replacement with the same name. */
  private static DeleteOptions uidPrecondition(PodInfo pod) {
    return new DeleteOptionsBuilder()
        .withNewPreconditions()
        .withUid(pod.uid())
        .endPreconditions()
        .build();
  }

  /**
   * Returns a resource type in the server's preferred version of its API group.
   *
   * @param defaultVersion the version to use if the server reports none
   */
  public ResourceDefinitionContext preferredType(String group, String kind, String defaultVersion)
      throws KubernetesApiException {
    String version = preferredVersions.get(group);
    if (version == null) {
      version =
          find(group, () -> client.getApiGroup(group))
              .map(APIGroup::getPreferredVersion)
              .map(GroupVersionForDiscovery::getVersion)
              .orElse(defaultVersion);
      preferredVersions.put(group, version);
    }
    return resourceType(group + "/" + version, kind);
  }

  /** Describes a namespaced resource type without a discovery request. */
  public static ResourceDefinitionContext resourceType(String apiVersion, String kind) {
    return new ResourceDefinitionContext.Builder()
        .withGroup(ApiVersionUtil.trimGroupOrNull(apiVersion))
        .withVersion(ApiVersionUtil.trimVersion(apiVersion))
        .withKind(kind)
        .withNamespaced(true)
        .build();
  }

  private <T> Optional<T> find(String resource, Supplier<@Nullable T> request)
      throws KubernetesApiException {
    try {
      return Optional.ofNullable(request.get());
    } catch (KubernetesClientException e) {
      if (e.getCode() == KubernetesApiException.NOT_FOUND) {
        return Optional.empty();
      }
      throw toApiException("get", resource, namespace, e);
    }
  }

  private <T> T call(String verb, String resource, Supplier<T> request)
      throws KubernetesApiException {
    try {
      return request.get();
    } catch (KubernetesClientException e) {
      throw toApiException(verb, resource, namespace, e);
    }
  }

  /** Returns a human-readable reason for a failed pod watch. */
  public static String describeWatchFailure(Throwable failure, String namespace) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof KubernetesClientException clientException) {
        return String.valueOf(
            toApiException("watch", "pods", namespace, clientException).getMessage());
      }
    }
    return String.valueOf(failure.getMessage());
  }

  private static KubernetesApiException toApiException(
      String verb, String resource, String namespace, KubernetesClientException e) {
    String detail = describe(e);
    String where = CLUSTER_SCOPED.contains(resource) ? "" : " in namespace " + namespace;
    String role = CLUSTER_SCOPED.contains(resource) ? "ClusterRole" : "Role";
    String message =
        switch (e.getCode()) {
          case KubernetesApiException.FORBIDDEN ->
              "Missing permission to %s %s%s; grant it in a %s (%s)"
                  .formatted(verb, resource, where, role, detail);
          case KubernetesApiException.UNAUTHORIZED ->
              "The Kubernetes API server rejected the credentials (%s)".formatted(detail);
          case KubernetesApiException.NOT_FOUND ->
              "Failed to %s %s%s: not found (%s)".formatted(verb, resource, where, detail);
          default -> "Failed to %s %s%s: %s".formatted(verb, resource, where, detail);
        };
    // The client's exception repeats the API server's words, and so would a logged stack trace.
    return new KubernetesApiException(message, e.getCode(), e.getStatus() == null ? e : null);
  }

  /** Uses the API server's words, or else the root cause, which may have nothing but its type. */
  private static String describe(KubernetesClientException e) {
    if (e.getStatus() != null && e.getStatus().getMessage() != null) {
      // A failed call to a webhook quotes its URL (ErrCallingWebhook), whose path may be a secret.
      return TextExcerpts.excerpt(
          e.getStatus().getMessage().replaceAll("(https://[^/\\s]+)/[^\\s\"]*", "$1"));
    }
    Throwable root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return TextExcerpts.excerpt(
        Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName()));
  }
}
