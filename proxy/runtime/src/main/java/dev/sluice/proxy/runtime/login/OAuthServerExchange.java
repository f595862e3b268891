// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import java.time.Clock;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerClientInitialResponse;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwt.MalformedClaimException;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.keys.resolvers.JwksVerificationKeyResolver;
import org.jose4j.lang.UnresolvableKeyException;

/**
 * Checks the JWT of an OAUTHBEARER login (RFC 7628, KIP-768).
 *
 * <p>It uses jose4j as Kafka's {@code BrokerJwtValidator} does. That class reports a token as wrong
 * while the keys are unavailable or outdated, and does not accept another source of keys.
 */
record OAuthServerExchange(AuthenticationConfig.OAuth config, SigningKeys keys, Clock clock)
    implements SaslServerExchange {

  /** The default of Kafka's {@code sasl.oauthbearer.clock.skew.seconds}. */
  private static final int CLOCK_SKEW_SECONDS = 30;

  private static final Outcome UNKNOWN_KEY =
      new Outcome.Rejected("the token is not signed with a key from authentication.oauth.jwksUrl");

  @Override
  public CompletableFuture<Outcome> evaluate(byte[] token, Executor executor) {
    return keys.current(token.length)
        .thenApplyAsync(known -> check(token, known), executor)
        .thenCompose(
            outcome ->
                outcome.equals(UNKNOWN_KEY)
                    ? checkWithFreshKeys(token, executor)
                    : CompletableFuture.completedFuture(outcome));
  }

  /** The provider may have just rotated its keys. */
  private CompletableFuture<Outcome> checkWithFreshKeys(byte[] token, Executor executor) {
    return keys.refresh(token.length)
        .thenApplyAsync(
            fresh ->
                fresh.error().isPresent()
                    ? new Outcome.Unavailable(fresh.error().get())
                    : check(token, fresh),
            executor);
  }

  private Outcome check(byte[] token, SigningKeys.Fetched known) {
    var resolver = new JwksVerificationKeyResolver(known.keys());
    resolver.setDisambiguateWithVerifySignature(true);
    var consumer =
        new JwtConsumerBuilder()
            .setJwsAlgorithmConstraints(AlgorithmConstraints.DISALLOW_NONE)
            .setVerificationKeyResolver(resolver)
            .setExpectedIssuer(config.issuer())
            .setExpectedAudience(config.audience())
            .setRequireSubject()
            .setRequireExpirationTime()
            .setEvaluationTime(NumericDate.fromMilliseconds(clock.millis()))
            .setAllowedClockSkewInSeconds(CLOCK_SKEW_SECONDS)
            .build();
    try {
      var message = new OAuthBearerClientInitialResponse(token);
      var claims = consumer.processToClaims(message.tokenValue());
      if (!message.authorizationId().isEmpty()
          && !message.authorizationId().equals(claims.getSubject())) {
        return new Outcome.Rejected("the authorization ID differs from the token's subject");
      }
      var expiresAt = Instant.ofEpochMilli(claims.getExpirationTime().getValueInMillis());
      if (!expiresAt.isAfter(clock.instant())) {
        return new Outcome.Unavailable("the token has just expired, or the proxy's clock is ahead");
      }
      return new Outcome.Accepted(
          new VerifiedClient.ByToken(
              ClientPrincipal.tokenSubject(claims.getSubject()), config, expiresAt),
          "");
    } catch (InvalidJwtException e) {
      return explain(e);
    } catch (SaslException | MalformedClaimException | RuntimeException | StackOverflowError _) {
      // Kafka's parser recurses, and throws unchecked exceptions for some input.
      return Outcome.MALFORMED;
    }
  }

  /** The exception's own message quotes the token. */
  private static Outcome explain(InvalidJwtException e) {
    if (e.getCause() instanceof UnresolvableKeyException
        || e.hasErrorCode(ErrorCodes.SIGNATURE_INVALID)) {
      return UNKNOWN_KEY;
    }
    return new Outcome.Rejected(
        switch (e.getErrorDetails().getFirst().getErrorCode()) {
          case ErrorCodes.EXPIRED -> "the token has expired";
          case ErrorCodes.NOT_YET_VALID -> "the token is not valid yet";
          case ErrorCodes.AUDIENCE_INVALID, ErrorCodes.AUDIENCE_MISSING ->
              "the token is not for authentication.oauth.audience";
          case ErrorCodes.ISSUER_INVALID, ErrorCodes.ISSUER_MISSING ->
              "the token is not from authentication.oauth.issuer";
          default -> "the token is not a signed JWT with the claims sub and exp";
        });
  }
}
