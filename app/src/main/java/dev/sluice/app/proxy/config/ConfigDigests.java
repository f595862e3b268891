// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.TextNode;
import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Identifies what a configuration file says, so that a process can compare a file with the
 * configuration that it or another process runs. The digests allow guessing a password in the file,
 * so they must not be published.
 *
 * @param file the digest of the file's text, or empty if no single file has this content
 * @param hasChecksum whether the file starts with its checksum, and so is complete and intended
 * @param process the digest of the settings that belong to no virtual cluster
 * @param managementTls the digest of {@code management.tls}, if it is set
 * @param virtualClusters the digest of each virtual cluster with the definitions it uses, by name
 */
public record ConfigDigests(
    String file,
    boolean hasChecksum,
    String process,
    Optional<String> managementTls,
    Map<String, String> virtualClusters) {

  /** The digests of a configuration that was not loaded from YAML. */
  public static final ConfigDigests NONE =
      new ConfigDigests("", false, "", Optional.empty(), Map.of());

  /** These and the other keys of {@link #offer} are part of the take-over protocol. */
  private static final String FILE = "file";

  private static final String MANAGEMENT_TLS = "management.tls";

  /** Returns a digest that depends on neither the layout of the YAML nor the order of its keys. */
  static String digestOf(List<ConfigNode> nodes) {
    return FileReference.digestOf(
        nodes.stream().map(ConfigDigests::canonical).toList().toString().getBytes(UTF_8));
  }

  private static Object canonical(ConfigNode node) {
    if (node.value().isObject()) {
      var entries = new TreeMap<String, Object>();
      node.keys().forEach(key -> entries.put(key, canonical(node.child(key))));
      return entries;
    }
    if (node.value().isArray()) {
      return node.items().stream().map(ConfigDigests::canonical).toList();
    }
    // A new process may get another secret from its environment, but no other setting.
    var placeholder = node.unexpandedText();
    if (placeholder.isPresent() && node.isSecret()) {
      return TextNode.valueOf(placeholder.get());
    }
    return TextNode.valueOf(node.value().asText());
  }

  /**
   * Returns what a process with these digests runs after it has reloaded a file.
   *
   * @param kept the virtual clusters whose change has failed
   * @param existing the virtual clusters that the process has afterwards
   */
  public ConfigDigests afterReload(ConfigDigests next, Set<String> kept, Set<String> existing) {
    var clusters = new HashMap<>(next.virtualClusters);
    for (var name : kept) {
      var previous = virtualClusters.get(name);
      if (previous == null) {
        clusters.remove(name);
      } else {
        clusters.put(name, previous);
      }
    }
    clusters.keySet().retainAll(existing);
    if (clusters.equals(next.virtualClusters)) {
      return next;
    }
    if (clusters.equals(virtualClusters) && process.equals(next.process)) {
      return this;
    }
    // The reload applied only a part of the new file. The running configuration therefore matches
    // neither the old nor the new file, and gets no file digest.
    return new ConfigDigests("", false, next.process, next.managementTls, clusters);
  }

  /**
   * Returns what a process that takes over must compare its file with.
   *
   * @param clusters the virtual clusters that these digests stand for
   * @return digests by the name that an operator knows the part by
   */
  public Map<String, String> offer(List<VirtualClusterConfig> clusters) {
    var parts = new TreeMap<>(Map.of(FILE, file));
    managementTls.ifPresent(digest -> parts.put(MANAGEMENT_TLS, digest));
    virtualClusters.forEach((name, digest) -> parts.put("virtual cluster " + name, digest));
    for (var cluster : clusters) {
      for (var login : cluster.loginFiles()) {
        var name = "%s of virtual cluster %s".formatted(login.path().getFileName(), cluster.name());
        parts.merge(name, login.digest(), String::concat);
      }
    }
    return parts;
  }

  /**
   * Names the changes that a take-over with this file would make without a reload. A changed file
   * with a checksum may change anything but the content of a login's file, which the checksum does
   * not cover. A file that the running process has already applied is compared despite its
   * checksum, because an environment variable may differ.
   *
   * @param running the {@link #offer} of the running process
   */
  public List<String> findChanges(
      List<VirtualClusterConfig> clusters, Map<String, String> running) {
    var own = offer(clusters);
    var names = new TreeSet<>(own.keySet());
    boolean intendedChange = hasChecksum && !file.equals(running.get(FILE));
    if (intendedChange) {
      // Compare only the login files that both processes use.
      names.retainAll(running.keySet());
      names.removeAll(offer(List.of()).keySet());
    } else {
      names.remove(MANAGEMENT_TLS); // Only a new process can turn it on, and that exposes nothing.
      names.addAll(running.keySet());
      names.remove(FILE);
    }
    names.removeIf(name -> Objects.equals(own.get(name), running.get(name)));
    return List.copyOf(names);
  }

  /** Omits the digests. */
  @Override
  public String toString() {
    return virtualClusters.keySet().toString();
  }
}
