package dev.sluice.bench.process;

import dev.sluice.bench.model.BackendType;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.stub.StubBrokerMain;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The stub broker's process, which has a plaintext listener and a TLS listener. */
public record StubBrokerProcess(OwnedProcess process, int plaintextPort, int tlsPort)
    implements AutoCloseable {

  /** Starts the stub with the cluster's certificate and waits until it listens. */
  public static StubBrokerProcess start(BenchCluster cluster)
      throws IOException, InterruptedException {
    int plaintextPort = FreePorts.allocate();
    int tlsPort = FreePorts.allocate();
    var command = new ArrayList<>(JavaCommand.of(StubBrokerMain.class));
    command.addAll(
        List.of(
            Integer.toString(plaintextPort),
            Integer.toString(tlsPort),
            cluster.certificates().certificateChain().toString(),
            cluster.certificates().privateKey().toString()));
    var process = OwnedProcess.start(command, cluster.dir().resolve("stub.out"));
    // The stub binds the plaintext port last.
    RunningVariant.awaitReady(ProxyVariant.DIRECT, process, plaintextPort, 0);
    return new StubBrokerProcess(process, plaintextPort, tlsPort);
  }

  /** Returns the address of a listener as {@code host:port}. */
  public String address(BackendType backend) {
    return "127.0.0.1:" + (backend.isTls() ? tlsPort : plaintextPort);
  }

  @Override
  public void close() {
    process.close();
  }
}
