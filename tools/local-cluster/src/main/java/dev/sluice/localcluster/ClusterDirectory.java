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

  private static final String SERVER_PREFIX = "server-";
  private static final String CLUSTER_ID = "cluster.id";

  ServerDirectory server(int id) {
    return new ServerDirectory(id, root.resolve(SERVER_PREFIX + id));
  }

  /** Returns the file with the supervisor's port and token, which only its owner can read. */
  Path supervisorAddress() {
    return root.resolve("supervisor.properties");
  }

  Path supervisorLog() {
    return root.resolve("supervisor.log");
  }

  void writeClusterId(String clusterId) {
    Properties properties = new Properties();
    properties.setProperty(CLUSTER_ID, clusterId);
    PropertiesFile.write(clusterFile(), properties);
  }

  String clusterId() {
    return PropertiesFile.required(clusterFile(), CLUSTER_ID);
  }

  /** Returns the node directories, ordered by node ID. */
  List<ServerDirectory> servers() {
    try (Stream<Path> files = Files.list(root)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.startsWith(SERVER_PREFIX))
          .map(name -> server(Integer.parseInt(name.substring(SERVER_PREFIX.length()))))
          .sorted(Comparator.comparingInt(ServerDirectory::id))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException("Expected the folder of a cluster at " + root, e);
    }
  }

  /** Deletes a directory and its contents if it exists. */
  static void remove(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      return;
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }

  private Path clusterFile() {
    return root.resolve("cluster.properties");
  }
}
