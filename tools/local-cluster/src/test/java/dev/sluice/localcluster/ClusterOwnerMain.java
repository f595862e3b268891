package dev.sluice.localcluster;

/** Starts a cluster, prints its directory and runs until standard input is closed. */
final class ClusterOwnerMain {

  private ClusterOwnerMain() {}

  public static void main(String[] args) throws Exception {
    var cluster = LocalCluster.start(LocalClusterConfig.combined(1));
    System.out.println(cluster.dir());
    while (System.in.read() >= 0) {
      // Wait for EOF, then exit without closing the cluster.
    }
  }
}
