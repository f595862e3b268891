// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Translates SASL exchanges whose tokens have no Kafka header into SaslAuthenticate requests
 * (KIP-152). Clients send such tokens after SaslHandshake version 0, or for Kerberos without any
 * handshake.
 *
 * <p>Forwarding the tokens unchanged would be unsafe. Only the broker knows when an exchange is
 * complete, so a client could pass off a request as another token in order to bypass the filters
 * and the address rewriting. A translated token is never interpreted as a request, and an
 * untranslated frame is never interpreted as a token.
 *
 * <p>Reserved correlation IDs mark the requests whose responses must be translated back.
 * Thread-safe.
 */
public final class LegacySaslCodec {

  /** The maximum token size, which is the default of {@code sasl.server.max.receive.size}. */
  static final int MAX_TOKEN_BYTES = 512 * 1024;

  static final int TOKEN_CORRELATION_ID = Integer.MIN_VALUE;
  static final int KERBEROS_CORRELATION_ID = Integer.MIN_VALUE + 1;

  private static final int KEY_INDEX = FrameValidator.LENGTH_BYTES;
  private static final int VERSION_INDEX = KEY_INDEX + Short.BYTES;
  private static final short HANDSHAKE_VERSION = 1;
  private static final short AUTHENTICATE_VERSION = 0;

  /** The ASN.1 tag of an initial context token, and the marker of a two-byte length (RFC 2743). */
  private static final short GSSAPI_PREFIX = 0x6082;

  /** The tag, the length and the first two bytes of the Kerberos mechanism's object identifier. */
  private static final int KERBEROS_OID_PREFIX = 0x06092a86;

  private LegacySaslCodec() {}

  /**
   * Returns whether a frame is the first token of a Kerberos exchange.
   *
   * @param index the index of the length prefix
   */
  public static boolean isInitialKerberosToken(ByteBuf in, int index) {
    return in.writerIndex() - index >= KEY_INDEX + FrameValidator.MIN_REQUEST_BYTES
        && in.getShort(index + KEY_INDEX) == GSSAPI_PREFIX
        && in.getInt(index + KEY_INDEX + Integer.BYTES) == KERBEROS_OID_PREFIX;
  }

  /**
   * Returns the length-prefixed SaslHandshake request that a Kerberos client omitted. Its response
   * is translated to nothing. The caller releases the frame.
   */
  public static ByteBuf kerberosHandshake() {
    var header =
        new RequestHeaderData()
            .setRequestApiKey(ApiKeys.SASL_HANDSHAKE.id)
            .setCorrelationId(KERBEROS_CORRELATION_ID);
    return MessageCodec.encode(
        header,
        ApiKeys.SASL_HANDSHAKE.requestHeaderVersion((short) 0),
        new SaslHandshakeRequestData().setMechanism("GSSAPI"),
        (short) 0,
        UnpooledByteBufAllocator.DEFAULT);
  }

  /**
   * Changes a SaslHandshake request from version 0 to version 1 in place. The requests and
   * responses of both versions have the same fields.
   *
   * @param index the index of the length prefix
   */
  public static void upgradeHandshake(ByteBuf in, int index) {
    in.setShort(index + VERSION_INDEX, HANDSHAKE_VERSION);
  }

  /**
   * Writes the start of a SaslAuthenticate request. Appending the token with its length prefix
   * completes the frame.
   *
   * @param token the parser that has just recognized the token
   */
  public static void writeRequestHeader(ByteBuf out, RequestHeaderParser token) {
    int headerBytes = FrameValidator.MIN_REQUEST_BYTES + Short.BYTES;
    out.writeInt(headerBytes + FrameValidator.LENGTH_BYTES + token.frameBytes())
        .writeShort(ApiKeys.SASL_AUTHENTICATE.id)
        .writeShort(AUTHENTICATE_VERSION)
        .writeInt(token.correlationId())
        .writeShort(-1); // client_id
  }

  /** Returns whether the response to a request must be passed to {@link #translateResponse}. */
  public static boolean isTranslated(short apiKey, int correlationId) {
    return (correlationId == TOKEN_CORRELATION_ID || correlationId == KERBEROS_CORRELATION_ID)
        && ApiRegistry.isAuthentication(apiKey);
  }

  /**
   * Returns what a broker would have sent to the client instead of this response: a length-prefixed
   * token, or an empty buffer if there is none. The caller releases the result.
   *
   * @param frame a complete length-prefixed response; neither modified nor released
   * @throws IOException if authentication failed; a client expects to be disconnected in that case
   */
  public static ByteBuf translateResponse(short apiKey, ByteBuf frame) throws IOException {
    DecodedResponse response;
    try {
      response = DecodedResponse.decode(apiKey, AUTHENTICATE_VERSION, frame);
    } catch (MalformedFrameException e) {
      throw new IOException(e.getMessage(), e);
    }
    // The error code is the first field of both responses.
    var error = Errors.forCode(frame.getShort(frame.readerIndex() + KEY_INDEX + Integer.BYTES));
    if (error != Errors.NONE) {
      throw new IOException("the client could not authenticate: " + error.name());
    }
    if (!(response.body() instanceof SaslAuthenticateResponseData body)) {
      return Unpooled.EMPTY_BUFFER;
    }
    var token = body.authBytes();
    // The last Kerberos token has no reply (RFC 4752), whereas PLAIN has an empty one.
    return token.length == 0 && response.header().correlationId() == KERBEROS_CORRELATION_ID
        ? Unpooled.EMPTY_BUFFER
        : Unpooled.buffer(FrameValidator.LENGTH_BYTES + token.length)
            .writeInt(token.length)
            .writeBytes(token);
  }
}
