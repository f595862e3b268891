// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class FrameValidatorTest {

  private static final int MAX_FRAME_BYTES = 100 << 20;

  @Test
  void shouldSuggestSecurityProtocolForTlsClient() {
    assertThat(describeRequest(hex(0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3)))
        .isEqualTo(
            "Invalid Kafka request: received a TLS handshake on a plaintext gateway. Configure tls on the gateway, or set the client's security.protocol to PLAINTEXT or SASL_PLAINTEXT.");
    assertThat(describeRequest(hex(0x16, 3, 1))).contains("TLS handshake");
  }

  @Test
  void shouldIdentifyOtherClientProtocols() {
    assertThat(describeRequest(text("GET /metrics HTTP/1.1\r\n"))).contains("an HTTP request");
    assertThat(describeRequest(text("PRI * HTTP/2.0\r\n\r\n"))).contains("an HTTP request");
    assertThat(describeRequest(text("DELE"))).contains("an HTTP request");
    assertThat(describeRequest(text("SSH-2.0-OpenSSH_9.6\r\n"))).contains("an SSH banner");
    assertThat(describeRequest(text("PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n")))
        .contains("PROXY protocol header (version 1)");
    assertThat(describeRequest(hex(0x0d, 0x0a, 0x0d, 0x0a, 0, 0x0d, 0x0a)))
        .contains("PROXY protocol header (version 2)");
  }

  @Test
  void shouldSuggestRemedyForProxyHeaderAndTlsAlert() {
    assertThat(describeRequest(text("PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n")))
        .endsWith(
            "Set the gateway's proxyProtocol to required or allowed, or disable the PROXY protocol on the load balancer.");
    assertThat(describeResponse(hex(0x15, 3, 3, 0, 2, 2, 70)))
        .endsWith("configure targetCluster.tls.");
  }

  @Test
  void shouldReportInvalidLengthWithLimit() {
    assertThat(describeRequest(Unpooled.buffer().writeInt(-2)))
        .contains("a negative frame length (0xfffffffe)");
    assertThat(describeRequest(Unpooled.buffer().writeInt(0)))
        .contains("a frame of 0 bytes, shorter than the 8-byte header");
    assertThat(describeRequest(Unpooled.buffer().writeInt(MAX_FRAME_BYTES + 1)))
        .contains(
            "a frame of 104857601 bytes (0x06400001), which exceeds maxFrameSize of 104857600");
  }

  @Test
  void shouldReportUnsupportedApiOrVersion() {
    assertThat(describeRequest(requestHeader(52, 0))).contains("unsupported API key 52");
    assertThat(describeRequest(requestHeader(0, 20)))
        .contains("Produce version 20, but only versions 0 to 13 are supported");
    assertThat(describeRequest(requestHeader(0, 9)))
        .contains("Produce version 9 with a malformed header");
  }

  @Test
  void shouldIdentifyNonKafkaUpstream() {
    assertThat(describeResponse(hex(0x15, 3, 3, 0, 2, 2, 70)))
        .startsWith(
            "Invalid Kafka response: received a TLS alert. The broker's listener requires TLS");
    assertThat(describeResponse(text("HTTP/1.1 400 Bad Request\r\n"))).contains("an HTTP response");
    assertThat(describeResponse(text("SSH-2.0-x\r\n"))).contains("an SSH banner");
    assertThat(describeResponse(Unpooled.buffer().writeInt(3)))
        .contains("a frame of 3 bytes, shorter than the 4-byte header");
    assertThat(describeResponse(Unpooled.buffer().writeInt(-1)))
        .contains("a negative frame length");
  }

  @Test
  void shouldNotEchoPayload() {
    var secret = "GET /?password=hunter2 HTTP/1.1";
    assertThat(describeRequest(text(secret))).doesNotContain("hunter2");
    assertThat(describeRequest(text("hunter2hunter2hunter2"))).doesNotContain("hunter2");
  }

  @Test
  void shouldDescribeTruncatedInput() {
    for (var bytes :
        new ByteBuf[] {
          text("GET / HTTP"), hex(0x16, 3, 1, 2, 0), requestHeader(0, 9), text("PROXY TCP4")
        }) {
      for (var available = 0; available <= bytes.writerIndex(); available++) {
        assertThat(FrameValidator.describeInvalidRequest(bytes, 0, available, MAX_FRAME_BYTES))
            .isNotBlank();
        assertThat(FrameValidator.describeInvalidResponse(bytes, 0, available, MAX_FRAME_BYTES))
            .isNotBlank();
      }
    }
  }

  private static String describeRequest(ByteBuf in) {
    return FrameValidator.describeInvalidRequest(in, 0, in.writerIndex(), MAX_FRAME_BYTES);
  }

  private static String describeResponse(ByteBuf in) {
    return FrameValidator.describeInvalidResponse(in, 0, in.writerIndex(), MAX_FRAME_BYTES);
  }

  private static ByteBuf requestHeader(int key, int version) {
    return Unpooled.buffer().writeInt(100).writeShort(key).writeShort(version).writeInt(1);
  }

  private static ByteBuf text(String text) {
    return Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII);
  }

  private static ByteBuf hex(int... bytes) {
    var in = Unpooled.buffer();
    for (var b : bytes) {
      in.writeByte(b);
    }
    return in;
  }
}
