// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

/** What identifies the clients of a gateway. A client that lacks it gets no other identity. */
public enum IdentitySource {
  /** The target has no {@code logins}, so the broker authenticates the client. */
  BROKER,
  /** The proxy terminates SASL. */
  SASL,
  /** The client's TLS certificate. */
  CERTIFICATE,
  /** Nothing: everyone who can connect is {@link ClientPrincipal#ANONYMOUS}. */
  NONE
}
