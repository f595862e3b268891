// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * The on-disk layout of a cluster: the supervisor address, the cluster ID and one directory per
 * node. Another process needs only this directory to attach.
 */
record ClusterDirectory(Path root) {

  private static final String NODE_DIR_PREFIX = "server-";
  private static final String CLUSTER_ID = "cluster.id";

  NodeDirectory node(int id) {
    return new NodeDirectory(id, root.resolve(NODE_DIR_PREFIX + id));
  }

  /** Returns the file with the supervisor's port and token, which only its owner can read. */
  Path supervisorAddressFile() {
    return root.resolve("supervisor.properties");
  }

  Path supervisorLogFile() {
    return root.resolve("supervisor.log");
  }

  void writeClusterId(String clusterId) {
    Properties properties = new Properties();
    properties.setProperty(CLUSTER_ID, clusterId);
    PropertiesFile.write(clusterFile(), properties);
  }

  String clusterId() {
    return PropertiesFile.readRequired(clusterFile(), CLUSTER_ID);
  }

  /** Returns the node directories, ordered by node ID. */
  List<NodeDirectory> nodes() {
    try (Stream<Path> files = Files.list(root)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.startsWith(NODE_DIR_PREFIX))
          .map(name -> node(Integer.parseInt(name.substring(NODE_DIR_PREFIX.length()))))
          .sorted(Comparator.comparingInt(NodeDirectory::id))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read cluster directory " + root, e);
    }
  }

  /** Deletes a directory and its contents if it exists. */
  static void deleteRecursively(Path dir) throws IOException {
    if (!Files.exists(dir)) {
      return;
    }
    try (Stream<Path> files = Files.walk(dir)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }

  private Path clusterFile() {
    return root.resolve("cluster.properties");
  }
}
