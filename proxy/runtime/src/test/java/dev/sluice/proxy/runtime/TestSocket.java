// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.protocol.Endpoint;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;

/** A blocking socket with which a test plays a client or a broker. */
public final class TestSocket implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Socket socket;
  private final InputStream in;

  public TestSocket(Socket socket) throws IOException {
    this.socket = socket;
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    this.in = new BufferedInputStream(socket.getInputStream(), 64 * 1024);
  }

  public static TestSocket connect(Endpoint endpoint) throws IOException {
    return connect(endpoint, new Socket());
  }

  public static TestSocket connect(Endpoint endpoint, Socket socket) throws IOException {
    socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()));
    return new TestSocket(socket);
  }

  public TestSocket write(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
    return this;
  }

  public TestSocket write(byte[] bytes, int from, int to) throws IOException {
    socket.getOutputStream().write(bytes, from, to - from);
    return this;
  }

  /** Reads the next frame, including its length prefix, or returns empty at EOF. */
  public Optional<byte[]> tryReadFrame() throws IOException {
    synchronized (in) {
      return nextFrame();
    }
  }

  private Optional<byte[]> nextFrame() throws IOException {
    var length = in.readNBytes(Integer.BYTES);
    if (length.length < Integer.BYTES) {
      return Optional.empty();
    }
    int bytes = ByteBuffer.wrap(length).getInt();
    var body = in.readNBytes(bytes);
    if (body.length < bytes) {
      return Optional.empty();
    }
    return Optional.of(ByteBuffer.allocate(Integer.BYTES + bytes).put(length).put(body).array());
  }

  public byte[] readFrame() throws IOException {
    return tryReadFrame().orElseThrow(() -> new IOException("EOF instead of a frame"));
  }

  public int read() throws IOException {
    return in.read();
  }

  public byte[] read(int bytes) throws IOException {
    return in.readNBytes(bytes);
  }

  /** Reads until EOF. Throws if the connection is reset. */
  public byte[] readToEnd() throws IOException {
    var out = new ByteArrayOutputStream();
    in.transferTo(out);
    return out.toByteArray();
  }

  public void assertReset() {
    assertThatThrownBy(in::read).isInstanceOf(SocketException.class);
  }

  /** Blocks until data or EOF arrives and returns whether there is data, without consuming it. */
  public boolean awaitData() {
    synchronized (in) { // Keeps frame readers out between mark and reset.
      try {
        in.mark(1);
        boolean hasData = in.read() >= 0;
        in.reset();
        return hasData;
      } catch (IOException e) {
        return false;
      }
    }
  }

  /** Consumes the given bytes if they come next, and returns whether they did. */
  boolean skipIfNext(byte[] bytes) throws IOException {
    in.mark(bytes.length);
    for (byte expected : bytes) {
      if (in.read() != (expected & 0xFF)) {
        in.reset();
        return false;
      }
    }
    return true;
  }

  public TestSocket halfClose() throws IOException {
    socket.shutdownOutput();
    return this;
  }

  /** Closes the socket early, inside a try-with-resources block. */
  public void disconnect() throws IOException {
    socket.close();
  }

  /** Closes with RST. */
  public void reset() throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  public Socket socket() {
    return socket;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
