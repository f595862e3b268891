package dev.sluice.kubernetes.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Stands in for kube-proxy by forwarding each connection to the next ready pod of a Service.
 *
 * <p>The API server connects through its egress selector, as it does to Konnectivity, which works
 * for privileged Service ports too. Thread-safe.
 */
final class ServiceProxy implements AutoCloseable {

  private static final int BUFFER_SIZE = 16_384;
  private static final int FIRST_UNPRIVILEGED_PORT = 1_024;

  private final KubernetesClient client;
  private final Kubelet kubelet;
  private final Set<Channel> channels = ConcurrentHashMap.newKeySet();
  private final AtomicInteger connectionCount = new AtomicInteger();

  private interface Connector {
    SocketChannel connect(SocketChannel downstream) throws IOException;
  }

  ServiceProxy(KubernetesClient client, Kubelet kubelet, Path egressSocket) throws IOException {
    this.client = client;
    this.kubelet = kubelet;
    Files.deleteIfExists(egressSocket);
    serve(
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
            .bind(UnixDomainSocketAddress.of(egressSocket)),
        this::tunnel);
  }

  /** Listens on the given address at each unprivileged port of a Service. */
  void expose(Service service, String ip) throws IOException {
    for (ServicePort port : service.getSpec().getPorts()) {
      if (port.getPort() >= FIRST_UNPRIVILEGED_PORT) {
        serve(
            ServerSocketChannel.open().bind(new InetSocketAddress(ip, port.getPort())),
            _ -> connect(service, port));
      }
    }
  }

  /** Answers an HTTP CONNECT request for a cluster IP and port. */
  private SocketChannel tunnel(SocketChannel downstream) throws IOException {
    var request = new StringBuilder();
    var buffer = ByteBuffer.allocate(1);
    while (request.indexOf("\r\n\r\n") < 0) {
      if (downstream.read(buffer.clear()) < 0) {
        throw new EOFException();
      }
      request.append((char) buffer.get(0));
    }
    String target = request.toString().split(" ", -1)[1];
    for (Service service : client.services().inAnyNamespace().list().getItems()) {
      for (ServicePort port : service.getSpec().getPorts()) {
        if (target.equals(service.getSpec().getClusterIP() + ":" + port.getPort())) {
          SocketChannel upstream = connect(service, port);
          downstream.write(ByteBuffer.wrap("HTTP/1.1 200 OK\r\n\r\n".getBytes(US_ASCII)));
          return upstream;
        }
      }
    }
    throw new ConnectException("No Service at " + target);
  }

  private SocketChannel connect(Service service, ServicePort port) throws IOException {
    List<PodWorker> endpoints =
        kubelet.workers().stream()
            .filter(worker -> worker.isEndpoint() && selects(service, worker))
            .toList();
    if (endpoints.isEmpty()) {
      throw new ConnectException(
          "Service " + service.getMetadata().getName() + " has no endpoints");
    }
    PodWorker endpoint = endpoints.get(connectionCount.getAndIncrement() % endpoints.size());
    return SocketChannel.open(endpoint.address(port.getTargetPort()));
  }

  private static boolean selects(Service service, PodWorker worker) {
    var pod = worker.pod().getMetadata();
    return pod.getNamespace().equals(service.getMetadata().getNamespace())
        && pod.getLabels().entrySet().containsAll(service.getSpec().getSelector().entrySet());
  }

  private void serve(ServerSocketChannel server, Connector connector) {
    channels.add(server);
    Thread.ofVirtual()
        .start(
            () -> {
              try {
                while (true) {
                  SocketChannel downstream = server.accept();
                  Thread.ofVirtual().start(() -> forward(downstream, connector));
                }
              } catch (IOException _) {
                // The proxy was closed.
              }
            });
  }

  private void forward(SocketChannel downstream, Connector connector) {
    channels.add(downstream);
    try (downstream;
        SocketChannel upstream = connector.connect(downstream)) {
      Thread.ofVirtual().start(() -> copy(downstream, upstream));
      copy(upstream, downstream);
    } catch (IOException _) {
      // The client sees a closed connection.
    } finally {
      channels.remove(downstream);
    }
  }

  private static void copy(SocketChannel from, SocketChannel to) {
    var buffer = ByteBuffer.allocate(BUFFER_SIZE);
    try (to) {
      while (from.read(buffer.clear()) >= 0) {
        to.write(buffer.flip());
      }
    } catch (IOException _) {
      // One of the sockets was closed.
    }
  }

  @Override
  public void close() throws IOException {
    for (Channel channel : channels) {
      channel.close();
    }
  }
}
