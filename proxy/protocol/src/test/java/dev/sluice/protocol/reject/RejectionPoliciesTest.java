package dev.sluice.protocol.reject;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.reject.RejectionPolicy.ForwardOrClose;
import dev.sluice.protocol.reject.RejectionPolicy.ForwardOrError;
import dev.sluice.protocol.reject.RejectionPolicy.RespondEmpty;
import dev.sluice.protocol.reject.RejectionPolicy.RespondWithError;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class RejectionPoliciesTest {

  private static final List<ExpectedRejection> EXPECTED_POLICIES = ExpectedRejection.loadAll();

  private interface TestCase {
    void check(ExpectedRejection expected, short version);
  }

  @Test
  void shouldReturnExpectedPolicyForEveryApiVersion() {
    forEachCase(
        (expected, version) ->
            assertThat(
                    describe(
                        RejectionResponses.policyFor(expected.key().id, version, expected.trait())))
                .as("%s v%s %s", expected.key(), version, expected.trait())
                .isEqualTo(expected.action()));
  }

  @Test
  void shouldListEachSupportedVersionExactlyOnce() {
    for (var key : ApiKeys.values()) {
      for (var version = (short) 0; version < 32; version++) {
        var expected = new ArrayList<RequestTrait>();
        for (var line : EXPECTED_POLICIES) {
          if (line.covers(key, version)) {
            expected.add(line.trait());
          }
        }
        if (ApiRegistry.isDecodable(key.id, version)) {
          assertThat(expected).as(key + " v" + version).doesNotHaveDuplicates();
          assertThat(expected).as(key + " v" + version).contains(RequestTrait.NONE);
        } else {
          assertThat(expected).as(key + " v" + version).isEmpty();
        }
      }
    }
  }

  @Test
  void shouldIgnoreIrrelevantTraits() {
    forEachCase(
        (expected, version) -> {
          for (var trait : RequestTrait.values()) {
            if (EXPECTED_POLICIES.stream()
                .noneMatch(l -> l.covers(expected.key(), version) && l.trait() == trait)) {
              assertThat(RejectionResponses.policyFor(expected.key().id, version, trait))
                  .isEqualTo(
                      RejectionResponses.policyFor(expected.key().id, version, RequestTrait.NONE));
            }
          }
        });
  }

  @Test
  void shouldGiveReasonForEveryPolicy() {
    forEachCase(
        (expected, version) ->
            assertThat(
                    RejectionResponses.policyFor(expected.key().id, version, expected.trait())
                        .reason())
                .isNotBlank());
  }

  @Test
  void shouldForwardOrCloseForUnsupportedApi() {
    assertThat(describe(RejectionResponses.policyFor((short) 4, (short) 0, RequestTrait.NONE)))
        .isEqualTo("forward, else close");
    assertThat(
            describe(
                RejectionResponses.policyFor(ApiKeys.PRODUCE.id, (short) 99, RequestTrait.NONE)))
        .isEqualTo("forward, else close");
    assertThat(describe(RejectionResponses.policyFor((short) -1, (short) -1, RequestTrait.NONE)))
        .isEqualTo("forward, else close");
  }

  @Test
  void shouldNotUseFatalOrAmbiguousErrorCodes() {
    forEachCase(
        (expected, version) -> {
          for (var trait : RequestTrait.values()) {
            var code = errorCode(RejectionResponses.policyFor(expected.key().id, version, trait));
            assertThat(code).isNotIn((short) 8, (short) -1);
            if (expected.key() == ApiKeys.PRODUCE) {
              assertThat(code).isNotIn((short) 13, (short) 7);
            }
          }
        });
  }

  private static String describe(RejectionPolicy policy) {
    return switch (policy) {
      case RespondWithError(var code, _) -> "error " + code;
      case RespondEmpty _ -> "nothing";
      case ForwardOrError(var code, _) -> "forward, else error " + code;
      case ForwardOrClose _ -> "forward, else close";
    };
  }

  private static short errorCode(RejectionPolicy policy) {
    return switch (policy) {
      case RespondWithError(var code, _) -> code;
      case ForwardOrError(var code, _) -> code;
      case RespondEmpty _, ForwardOrClose _ -> 0;
    };
  }

  private static void forEachCase(TestCase testCase) {
    var keys = Set.copyOf(EXPECTED_POLICIES.stream().map(ExpectedRejection::key).toList());
    assertThat(keys).hasSizeGreaterThan(70);
    for (var line : EXPECTED_POLICIES) {
      for (var version = line.minVersion(); version <= line.maxVersion(); version++) {
        testCase.check(line, version);
      }
    }
  }
}
