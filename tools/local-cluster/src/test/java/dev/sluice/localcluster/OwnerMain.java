package dev.sluice.localcluster;

/** Starts a cluster, prints its directory and runs until standard input is closed. */
final class OwnerMain {

  private OwnerMain() {}

  public static void main(String[] arguments) throws Exception {
    var cluster = EmbeddedCluster.start(LocalClusterConfig.combined(1));
    System.out.println(cluster.folder());
    while (System.in.read() >= 0) {
      // Wait for EOF, then exit without closing the cluster.
    }
  }
}
