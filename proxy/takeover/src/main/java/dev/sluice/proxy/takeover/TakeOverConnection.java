// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Errors;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A Unix domain connection between the two processes of a take-over. Its methods block until the
 * deadline set by {@link #setTimeout}. Not thread-safe.
 */
final class TakeOverConnection implements AutoCloseable {

  private static final int SO_PEERCRED = 17;
  private static final int MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
  private static final int POLL_INTERVAL_MS = 50;

  private final Socket socket;
  private final int peerPid;
  private final int peerUid;
  private long deadlineNanos = System.nanoTime();

  /** Takes ownership of a connected, non-blocking socket. */
  TakeOverConnection(Socket socket) throws IOException {
    this.socket = socket;
    var credentials = ByteBuffer.allocate(3 * Integer.BYTES).order(ByteOrder.nativeOrder());
    try {
      socket.getRawOpt(SocketDescriptors.SOL_SOCKET, SO_PEERCRED, credentials);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
    this.peerPid = credentials.getInt(0);
    this.peerUid = credentials.getInt(Integer.BYTES);
  }

  /** Connects without waiting, so it fails if the listener's backlog is full. */
  static TakeOverConnection connect(DomainSocketAddress address) throws IOException {
    var socket = Socket.newSocketDomain();
    try {
      socket.connect(address);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
    return new TakeOverConnection(socket);
  }

  /** Returns the peer's process ID, which is 0 if it is in an unrelated PID namespace. */
  int peerPid() {
    return peerPid;
  }

  int peerUid() {
    return peerUid;
  }

  boolean isSameUser() {
    return peerUid == Libc.geteuid();
  }

  /** Sets the total time for all following calls. */
  void setTimeout(Duration timeout) {
    deadlineNanos = System.nanoTime() + timeout.toNanos();
  }

  void send(TakeOverMessage message) throws IOException {
    var json = message.serialize();
    var frame = ByteBuffer.allocateDirect(Integer.BYTES + json.length);
    frame.putInt(json.length).put(json);
    for (int sent = 0; sent < frame.limit(); ) {
      int count = socket.write(frame, sent, frame.limit());
      if (count == 0) {
        await(Libc.POLLOUT);
      }
      sent += count;
    }
  }

  /** Sends a copy of the descriptor. */
  void send(FileDescriptor descriptor) throws IOException {
    while (socket.sendFd(descriptor.intValue()) < 0) {
      await(Libc.POLLOUT);
    }
  }

  TakeOverMessage receive() throws IOException {
    return receive(() -> {});
  }

  /**
   * Receives a message.
   *
   * @param whileWaiting runs periodically and may throw to end the wait
   */
  TakeOverMessage receive(Runnable whileWaiting) throws IOException {
    int length = read(Integer.BYTES, whileWaiting).getInt();
    if (length <= 0 || length > MAX_MESSAGE_BYTES) {
      throw new IOException("Invalid message length " + length);
    }
    var json = StandardCharsets.UTF_8.decode(read(length, whileWaiting)).toString();
    return TakeOverMessage.parse(json);
  }

  /** Reads no more than requested, because a plain read discards a descriptor that follows. */
  private ByteBuffer read(int length, Runnable whileWaiting) throws IOException {
    var buffer = ByteBuffer.allocateDirect(length);
    for (int received = 0; received < length; ) {
      int count;
      try {
        count = socket.read(buffer, received, length);
      } catch (Errors.NativeIoException e) {
        // A peer that exits without reading a message resets the connection.
        throw e.expectedErr() == Errors.ERRNO_ECONNRESET_NEGATIVE ? new EOFException() : e;
      }
      if (count < 0) {
        throw new EOFException();
      }
      if (count == 0) {
        whileWaiting.run();
        await(Libc.POLLIN);
      }
      received += count;
    }
    return buffer;
  }

  /** Receives a descriptor, which the caller must close. */
  FileDescriptor receiveDescriptor() throws IOException {
    int fd;
    while ((fd = socket.recvFd()) == 0) {
      await(Libc.POLLIN);
    }
    if (fd < 0) {
      throw new EOFException();
    }
    return new FileDescriptor(fd);
  }

  private void await(short event) throws SocketTimeoutException {
    if (System.nanoTime() - deadlineNanos > 0) {
      throw new SocketTimeoutException();
    }
    Libc.poll(socket.intValue(), event, POLL_INTERVAL_MS);
  }

  /** Describes a failure of this class as a sentence about the peer. */
  String describe(IOException failure) {
    return switch (failure) {
      case SocketTimeoutException _ -> "Process " + peerPid + " did not respond in time.";
      case EOFException _ ->
          "Process " + peerPid + " has exited or closed the connection; see its log.";
      default -> "The exchange with process " + peerPid + " failed: " + failure.getMessage() + ".";
    };
  }

  @Override
  public void close() {
    SocketDescriptors.close(socket);
  }
}
