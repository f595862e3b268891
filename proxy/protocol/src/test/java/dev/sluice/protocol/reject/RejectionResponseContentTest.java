package dev.sluice.protocol.reject;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.protocol.BufferLeakTracker;
import dev.sluice.protocol.RandomStructs;
import dev.sluice.protocol.ReferenceCodec;
import dev.sluice.protocol.rewrite.ThrottleSupport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RejectionResponseContentTest {

  private static final long SEED = Long.getLong("seed", 20_261_129);
  private static final int THROTTLE_TIME_MS = 100;
  private static final int ITERATIONS = 10;
  private static final List<ExpectedRejection> EXPECTED_POLICIES = ExpectedRejection.loadAll();

  /** Values for the fields that Kafka's request classes validate. */
  private static final Map<String, Optional<Object>> VALID_FIELD_VALUES =
      Map.ofEntries(
          Map.entry("records", Optional.of(MemoryRecords.EMPTY)),
          Map.entry("resource_type", Optional.of((byte) 2)),
          Map.entry("resource_type_filter", Optional.of((byte) 2)),
          Map.entry("resource_pattern_type", Optional.of((byte) 3)),
          Map.entry("pattern_type_filter", Optional.of((byte) 3)),
          Map.entry("operation", Optional.of((byte) 3)),
          Map.entry("permission_type", Optional.of((byte) 3)));

  private static final List<String> ACKNOWLEDGEMENTS =
      List.of("topics", "partitions", "acknowledgement_batches");

  private final BufferLeakTracker buffers = new BufferLeakTracker();
  private final SplittableRandom random = new SplittableRandom(SEED);

  private interface TestCase {
    void check(ExpectedRejection expected, short version);
  }

  @AfterEach
  void tearDown() {
    buffers.assertAllReleased();
  }

  @Test
  void shouldSetErrorCodeOnlyInExpectedFields() {
    forEachCase(
        (expected, version) -> {
          if (expected.respondsWithError()) {
            for (var i = 0; i < ITERATIONS; i++) {
              assertErrorResponse(expected, version);
            }
          }
        });
  }

  @Test
  void shouldReturnEmptyFetchResponseWithSessionId() {
    for (var version : ApiKeys.FETCH.allVersions()) {
      var request = request(findExpected(ApiKeys.FETCH, version, RequestTrait.NONE), version);
      var response = rejectAndParse(ApiKeys.FETCH, version, frame(ApiKeys.FETCH, version, request));
      assertThat(response.getInt("throttle_time_ms")).isEqualTo(THROTTLE_TIME_MS);
      assertThat(response.getArray("responses")).isEmpty();
      if (version >= 7) {
        assertThat(response.getShort("error_code")).isZero();
        assertThat(response.getInt("session_id")).isEqualTo(request.getInt("session_id"));
      }
    }
  }

  @Test
  void shouldReturnEmptyResponseForShareFetchWithoutAcknowledgements() {
    for (var version : ApiKeys.SHARE_FETCH.allVersions()) {
      var request = request(findExpected(ApiKeys.SHARE_FETCH, version, RequestTrait.NONE), version);
      var response =
          rejectAndParse(
              ApiKeys.SHARE_FETCH, version, frame(ApiKeys.SHARE_FETCH, version, request));
      assertThat(response.getShort("error_code")).isZero();
      assertThat(response.getInt("throttle_time_ms")).isEqualTo(THROTTLE_TIME_MS);
      assertThat(response.getArray("responses")).isEmpty();
    }
  }

  @Test
  void shouldReturnNullWhenPolicyIsToClose() {
    var closed = new ArrayList<ApiKeys>();
    forEachCase(
        (expected, version) -> {
          if (expected.action().equals("forward, else close")) {
            closed.add(expected.key());
            for (var i = 0; i < ITERATIONS; i++) {
              var frame = frame(expected.key(), version, request(expected, version));
              assertThat(RejectionResponses.create(frame, THROTTLE_TIME_MS, buffers.allocator))
                  .isNull();
            }
          }
        });
    assertThat(closed).contains(ApiKeys.PRODUCE, ApiKeys.SHARE_FETCH, ApiKeys.HEARTBEAT);
  }

  @Test
  void shouldOmitLeaderHintFromProduceResponse() {
    for (var version : ApiKeys.PRODUCE.allVersions()) {
      var expected = findExpected(ApiKeys.PRODUCE, version, RequestTrait.NONE);
      var frame = frame(ApiKeys.PRODUCE, version, request(expected, version));
      var out = reject(frame);
      var response = (ProduceResponseData) ReferenceCodec.parse(ApiKeys.PRODUCE, version, out);
      out.release();
      assertThat(response.nodeEndpoints()).isEmpty();
      for (var topic : response.responses()) {
        for (var partition : topic.partitionResponses()) {
          assertThat(partition.currentLeader().leaderId()).isEqualTo(-1);
          assertThat(partition.currentLeader().leaderEpoch()).isEqualTo(-1);
          assertThat(partition.baseOffset()).isEqualTo(-1);
        }
      }
    }
  }

  @Test
  void shouldReturnNullForMalformedRequest() {
    forEachCase(
        (expected, version) -> {
          var complete = frame(expected.key(), version, request(expected, version));
          for (var i = 0; i < ITERATIONS; i++) {
            var end = random.nextInt(complete.writerIndex());
            var truncated = complete.copy(0, end);
            assertThat(RejectionResponses.create(truncated, THROTTLE_TIME_MS, buffers.allocator))
                .isNull();
            var withMatchingLength = end < 4 ? truncated : truncated.setInt(0, end - 4);
            assertThat(
                    RejectionResponses.create(
                        withMatchingLength, THROTTLE_TIME_MS, buffers.allocator))
                .as("%s v%s truncated at %s", expected.key(), version, end)
                .isNull();
          }
          var withTrailingByte = complete.copy().writeByte(0).setInt(0, complete.writerIndex() - 3);
          assertThat(
                  RejectionResponses.create(withTrailingByte, THROTTLE_TIME_MS, buffers.allocator))
              .isNull();
        });
    var unknown = Unpooled.buffer().writeInt(8).writeShort(4).writeShort(0).writeInt(1);
    assertThat(RejectionResponses.create(unknown, THROTTLE_TIME_MS, buffers.allocator)).isNull();
  }

  @Test
  void shouldNotModifyRequest() {
    var expected = findExpected(ApiKeys.PRODUCE, (short) 11, RequestTrait.NONE);
    var frame = frame(ApiKeys.PRODUCE, (short) 11, request(expected, (short) 11));
    var shifted = Unpooled.buffer().writeZero(3).writeBytes(frame.duplicate()).skipBytes(3);
    var response = reject(shifted);
    assertThat(shifted.readerIndex()).isEqualTo(3);
    assertThat(shifted.refCnt()).isEqualTo(1);
    assertThat(shifted).isEqualTo(frame);
    response.release();
  }

  private void assertErrorResponse(ExpectedRejection expected, short version) {
    var key = expected.key();
    var request = request(expected, version);
    var response = rejectAndParse(key, version, frame(key, version, request));
    var codes = new ArrayList<Short>();
    collectErrorCodes(response, codes);
    assertThat(codes)
        .as(
            "%s v%s %s: %s to %s, -Dseed=%s",
            key, version, expected.trait(), response, request, SEED)
        .filteredOn(code -> code != 0)
        .hasSize(expected.expectedErrorCount(request))
        .containsOnly(
            expected.expectedErrorCount(request) == 0
                ? new Short[0]
                : new Short[] {expected.errorCode()});
    if (ThrottleSupport.hasThrottleTime(key.id, version)) {
      assertThat(response.getInt("throttle_time_ms")).isEqualTo(THROTTLE_TIME_MS);
    }
  }

  /** Validates the response with Kafka's message class, then parses it as a generic struct. */
  private Struct rejectAndParse(ApiKeys key, short version, ByteBuf request) {
    var out = reject(request);
    ReferenceCodec.parse(key, version, out);
    var headerBytes = 8 + (key.responseHeaderVersion(version) >= 1 ? 1 : 0);
    var body = Unpooled.copiedBuffer(out).skipBytes(headerBytes);
    out.release();
    return ReferenceCodec.responseSchema(key, version).read(body.nioBuffer());
  }

  private ByteBuf reject(ByteBuf request) {
    var response = RejectionResponses.create(request, THROTTLE_TIME_MS, buffers.allocator);
    if (response == null) {
      throw new AssertionError("No response was created");
    }
    return response;
  }

  private static void collectErrorCodes(Struct struct, List<Short> codes) {
    for (var field : struct.schema().fields()) {
      if (field.def.type instanceof TaggedFields) {
        continue;
      }
      var value = struct.get(field);
      if (field.def.name.endsWith("error_code")) {
        codes.add((Short) value);
      } else if (value instanceof Struct inner) {
        collectErrorCodes(inner, codes);
      } else if (value instanceof Object[] items) {
        for (var item : items) {
          if (item instanceof Struct inner) {
            collectErrorCodes(inner, codes);
          }
        }
      }
    }
  }

  private Struct request(ExpectedRejection expected, short version) {
    var overrides = new HashMap<>(VALID_FIELD_VALUES);
    var trait = expected.trait();
    overrides.put("acks", Optional.of((short) (trait == RequestTrait.ACKS_ZERO ? 0 : -1)));
    if (expected.key() == ApiKeys.INIT_PRODUCER_ID) {
      overrides.put(
          "transactional_id",
          trait == RequestTrait.TRANSACTIONAL ? Optional.of("tx") : Optional.empty());
    }
    if (trait != RequestTrait.ACKNOWLEDGING) {
      overrides.put("acknowledgement_batches", Optional.of(new Object[0]));
      return struct(expected.key(), version, overrides);
    }
    for (var attempt = 0; attempt < 1_000; attempt++) {
      var request = struct(expected.key(), version, overrides);
      if (ExpectedRejection.count(request, ACKNOWLEDGEMENTS) > 0) {
        return request;
      }
    }
    throw new AssertionError("None of 1000 random requests had acknowledgements");
  }

  private Struct struct(ApiKeys key, short version, Map<String, Optional<Object>> overrides) {
    return new RandomStructs(random, overrides).struct(key.messageType.requestSchemas()[version]);
  }

  private static ByteBuf frame(ApiKeys key, short version, Struct request) {
    return RandomStructs.request(
        key, version, new RequestHeaderData().setClientId("client"), request);
  }

  private static ExpectedRejection findExpected(ApiKeys key, short version, RequestTrait trait) {
    return EXPECTED_POLICIES.stream()
        .filter(expected -> expected.covers(key, version) && expected.trait() == trait)
        .findFirst()
        .orElseThrow();
  }

  private static void forEachCase(TestCase testCase) {
    var keys = Set.copyOf(EXPECTED_POLICIES.stream().map(ExpectedRejection::key).toList());
    assertThat(keys).hasSizeGreaterThan(70);
    for (var expected : EXPECTED_POLICIES) {
      for (var version = expected.minVersion(); version <= expected.maxVersion(); version++) {
        testCase.check(expected, version);
      }
    }
  }
}
