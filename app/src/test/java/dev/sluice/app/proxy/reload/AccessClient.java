// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;

/** One client connection through a proxy to {@link AccessStubs}. */
final class AccessClient implements AutoCloseable {

  static final String REFUSED = "refused";
  static final String GROUP = "group";
  static final String MECHANISM = "SCRAM-SHA-256";
  static final String PASSWORD = "of-client";

  private static final int TIMEOUT_MS = 120_000;

  /** By salt. Deriving one for each login would take most of a test's time. */
  private static final Map<String, byte[]> SALTED_PASSWORDS = new ConcurrentHashMap<>();

  private final Socket socket = new Socket();

  /** Connects and logs in. If that fails, {@link #access} says so. */
  AccessClient(int port, String name) throws IOException, GeneralSecurityException {
    try {
      socket.setSoLinger(true, 0); // Leaves no port in TIME_WAIT.
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      socket.setSoTimeout(TIMEOUT_MS);
      if (name.equals(AccessStubs.TOKEN_SUBJECT)) {
        send(new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"));
        authenticate(("n,,\1auth=Bearer " + AccessStubs.TOKEN + "\1\1").getBytes(UTF_8));
      } else {
        logInWithScram(name);
      }
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException _) {
      socket.close();
    }
  }

  private void logInWithScram(String user) throws IOException, GeneralSecurityException {
    send(new SaslHandshakeRequestData().setMechanism(MECHANISM));
    var formatter = new ScramFormatter(ScramMechanism.SCRAM_SHA_256);
    var first = new ClientFirstMessage(user, "nonce", Map.of());
    var challenge = new ServerFirstMessage(authenticate(first.toBytes()));
    var salt = Base64.getEncoder().encodeToString(challenge.salt());
    if (!SALTED_PASSWORDS.containsKey(salt)) {
      SALTED_PASSWORDS.put(
          salt, formatter.saltedPassword(PASSWORD, challenge.salt(), challenge.iterations()));
    }
    var last = new ClientFinalMessage("n,,".getBytes(UTF_8), challenge.nonce());
    last.proof(formatter.clientProof(SALTED_PASSWORDS.get(salt), first, challenge, last));
    authenticate(last.toBytes());
  }

  private byte[] authenticate(byte[] token) throws IOException {
    var response =
        (SaslAuthenticateResponseData) send(new SaslAuthenticateRequestData().setAuthBytes(token));
    if (response.errorCode() != 0) {
      throw new IOException(response.errorMessage());
    }
    return response.authBytes();
  }

  /**
   * Returns the broker user, group name and cluster ID that a request gets, or {@link #REFUSED}.
   */
  String access() throws SocketTimeoutException {
    try {
      var response =
          (DescribeGroupsResponseData)
              send(new DescribeGroupsRequestData().setGroups(List.of(GROUP)));
      return response.groups().getFirst().protocolType();
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException _) {
      return REFUSED;
    }
  }

  private ApiMessage send(ApiMessage request) throws IOException {
    var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) 1, "test", 1);
    AccessStubs.write(
        socket,
        RequestUtils.serialize(
            header.data(), header.headerVersion(), request, header.apiVersion()));
    var in = new DataInputStream(socket.getInputStream());
    var response = new byte[in.readInt()];
    in.readFully(response);
    return AbstractResponse.parseResponse(ByteBuffer.wrap(response), header).data();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
