// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import java.time.Instant;

/** A client's identity, with the evidence that a later configuration checks again. */
public sealed interface VerifiedClient {

  ClientPrincipal principal();

  /** Has logged in with SCRAM or PLAIN. */
  record ByPassword(ClientPrincipal principal, ScramVerifier verifier) implements VerifiedClient {}

  /** Has presented a JWT. */
  record ByToken(ClientPrincipal principal, AuthenticationConfig.OAuth issuer, Instant expiresAt)
      implements VerifiedClient {}

  /** Has a certificate, which the gateway's trust settings check, or needs no credential. */
  record ByGateway(ClientPrincipal principal) implements VerifiedClient {}
}
