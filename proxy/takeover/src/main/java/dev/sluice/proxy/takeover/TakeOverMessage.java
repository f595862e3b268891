// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.tls.AppliedCrls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message of the take-over protocol, sent as JSON after a four-byte length. Different releases
 * exchange these messages, so fields may be added, but any other change needs a new {@link
 * #VERSION}.
 *
 * @param token in a request, the management API's token, if the new process has one
 * @param reason in a refusal, a sentence for the operator
 */
record TakeOverMessage(
    int version,
    MessageType type,
    @Nullable String token,
    @Nullable String reason,
    @Nullable Offer offer) {

  static final int VERSION = 1;

  private static final ObjectMapper MAPPER = createMapper();

  /** The messages in the order of a successful take-over. The processes take turns. */
  enum MessageType {
    /** The new process asks for the sockets. */
    REQUEST,
    /** The old process sends its state, the management socket and the other sockets. */
    OFFER,
    /** The new process has prepared all virtual clusters, and has not accepted a connection. */
    PREPARED,
    /** The old process confirms that it is still waiting. */
    PROCEED,
    /** The new process accepts connections on all sockets. */
    SERVING,
    /** The old process has closed its sockets and will drain. */
    DONE,
    /** Replaces any message of the old process, which then keeps its sockets. */
    REFUSED
  }

  /**
   * The state of the old process.
   *
   * @param socketCount the number of descriptors that follow the management socket
   * @param ready whether {@code /readyz} returns 200
   * @param readyClusters the virtual clusters for which {@code /readyz/NAME} returns 200
   * @param connectedClusters the virtual clusters that can reach at least one broker
   * @param drained the virtual clusters that the operator has stopped
   * @param failingClients the clients that have a login problem, by virtual cluster
   * @param runningDigests see {@link ManagementEndpoint#runningDigests}
   */
  record Offer(
      int socketCount,
      boolean ready,
      List<String> readyClusters,
      List<String> connectedClusters,
      List<RoutingSnapshot> routing,
      Map<String, String> clusterIds,
      List<String> drained,
      Map<String, AppliedCrls> crls,
      @Nullable AppliedCrls managementCrls,
      Map<String, String> runningDigests,
      Map<String, List<String>> failingClients) {

    /** Omits the digests, from which a password could be guessed. */
    @Override
    public String toString() {
      return "Offer[" + socketCount + " sockets]";
    }
  }

  static TakeOverMessage of(MessageType type) {
    return new TakeOverMessage(VERSION, type, null, null, null);
  }

  static TakeOverMessage of(Offer offer) {
    return new TakeOverMessage(VERSION, MessageType.OFFER, null, null, offer);
  }

  static TakeOverMessage request(@Nullable String token) {
    return new TakeOverMessage(VERSION, MessageType.REQUEST, token, null, null);
  }

  static TakeOverMessage refused(String reason) {
    return new TakeOverMessage(VERSION, MessageType.REFUSED, null, reason, null);
  }

  static TakeOverMessage parse(String json) throws IOException {
    try {
      return MAPPER.readValue(json, TakeOverMessage.class);
    } catch (JsonProcessingException _) {
      throw new IOException("Invalid message"); // The parser's message may quote the token.
    }
  }

  byte[] serialize() throws IOException {
    return MAPPER.writeValueAsBytes(this);
  }

  /** Ignores the fields that a later release adds, and reads missing collections as empty. */
  private static ObjectMapper createMapper() {
    var mapper = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    var nullAsEmpty = JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY);
    mapper.configOverride(List.class).setSetterInfo(nullAsEmpty);
    mapper.configOverride(Map.class).setSetterInfo(nullAsEmpty);
    return mapper;
  }

  /** Returns this message, and fails if it is of another type. */
  TakeOverMessage expect(MessageType expected) throws IOException {
    if (type != expected) {
      throw new IOException("Expected " + expected + " but received " + type);
    }
    return this;
  }

  /** Omits the token. */
  @Override
  public String toString() {
    return String.valueOf(type);
  }
}
