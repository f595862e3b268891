// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies, for every API version, that changing one byte of a valid frame never causes a hang,
 * leak or unexpected exception.
 */
@Tag("integration")
class SingleByteMutationTest {

  private static final long SEED = Long.getLong("seed", 20_261_129);

  private static final byte[] BOUNDARY_VALUES = {0, 1, 0x7F, (byte) 0x80, (byte) 0xFF};

  /** The number of messages per version in the exhaustive test. */
  private static final int MESSAGES = Integer.getInteger("fuzz.messages", 1);

  /** Longer frames are mutated at this many random positions. */
  private static final int MAX_MUTATED_POSITIONS = 400;

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final FrameProcessingHarness harness = new FrameProcessingHarness(random);

  /** Whether to try every boundary value at each position instead of a random one. */
  private boolean exhaustive;

  @AfterEach
  void tearDown() {
    harness.assertAllReleased();
  }

  @Test
  void shouldParseOrRejectMutatedRequest() {
    checkRequests(1);
  }

  @Test
  void shouldParseOrRejectMutatedResponse() {
    checkResponses(1);
  }

  @Test
  @Tag("acceptance")
  void shouldParseOrRejectManyMutatedFrames() {
    exhaustive = true;
    checkRequests(MESSAGES);
    checkResponses(MESSAGES);
  }

  private void checkRequests(int messages) {
    forEachVersion(
        messages,
        (key, version) -> {
          var header = new RequestHeaderData().setClientId("client");
          var schema = key.messageType.requestSchemas()[version];
          forEachMutation(
              RandomStructs.request(key, version, header, new RandomStructs(random).struct(schema)),
              harness::processRequest);
        });
  }

  private void checkResponses(int messages) {
    forEachVersion(
        messages,
        (key, version) -> {
          var schema = key.messageType.responseSchemas()[version];
          forEachMutation(
              RandomStructs.response(key, version, false, new RandomStructs(random).struct(schema)),
              frame -> harness.processResponse(key.id, version, frame));
        });
  }

  private interface TestCase {
    void run(ApiKeys key, short version);
  }

  private interface FrameReader {
    void read(ByteBuf frame);
  }

  private void forEachVersion(int messages, TestCase testCase) {
    System.out.println("SingleByteMutationTest: seed " + SEED);
    for (var key : ApiKeys.clientApis()) {
      for (var version : key.allVersions()) {
        if (ApiRegistry.isDecodable(key.id, version)) {
          for (int i = 0; i < messages; i++) {
            testCase.run(key, version);
          }
        }
      }
    }
    System.out.printf(
        "SingleByteMutationTest: %,d frames accepted, %,d rejected%n",
        harness.acceptedCount(), harness.rejectedCount());
    assertThat(harness.acceptedCount()).isPositive();
    assertThat(harness.rejectedCount()).isPositive();
  }

  private void forEachMutation(ByteBuf frame, FrameReader reader) {
    reader.read(frame);
    int bytes = frame.writerIndex();
    for (int i = 0; i < Math.min(bytes, MAX_MUTATED_POSITIONS); i++) {
      int index = bytes <= MAX_MUTATED_POSITIONS ? i : random.nextInt(bytes);
      byte original = frame.getByte(index);
      if (exhaustive) {
        for (byte value : BOUNDARY_VALUES) {
          mutateAndRead(frame, index, value, reader);
        }
      } else {
        mutateAndRead(
            frame, index, BOUNDARY_VALUES[random.nextInt(BOUNDARY_VALUES.length)], reader);
      }
      mutateAndRead(frame, index, (byte) (original ^ 1 << random.nextInt(Byte.SIZE)), reader);
      frame.setByte(index, original);
    }
  }

  private static void mutateAndRead(ByteBuf frame, int index, byte value, FrameReader reader) {
    frame.setByte(index, value);
    try {
      reader.read(frame);
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          "byte %d changed to %d in %s".formatted(index, value, ByteBufUtil.hexDump(frame)), e);
    }
  }
}
