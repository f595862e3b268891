// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Instant;

/**
 * The certificate that a node's listener presented in a TLS handshake. It is only reported to the
 * operator, and no decision of the planner depends on it.
 *
 * @param sha256 the fingerprint of the server's own certificate, in lowercase hexadecimal
 * @param expiresAt the earliest expiry in the presented chain, which includes any intermediate CA
 */
public record ServedCertificate(String listener, String sha256, Instant expiresAt) {}
