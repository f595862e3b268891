package dev.sluice.localcluster.mirror;

import java.io.IOException;
import java.io.OutputStream;

/** Runs a standalone Kafka Connect worker. Halts when its owner closes standard input or exits. */
final class MirrorWorkerMain {

  private MirrorWorkerMain() {}

  public static void main(String[] args) throws ReflectiveOperationException {
    Thread.ofPlatform().daemon().name("owner-watch").start(MirrorWorkerMain::haltWhenOwnerExits);
    Class.forName("org.apache.kafka.connect.cli.ConnectStandalone")
        .getMethod("main", String[].class)
        .invoke(null, (Object) args);
  }

  private static void haltWhenOwnerExits() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException _) {
      // Treat a read error as EOF.
    }
    Runtime.getRuntime().halt(0);
  }
}
