// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import dev.sluice.app.http.Json;
import dev.sluice.roller.runtime.status.CertificateStatus;

/**
 * The certificate that one listener of a node serves; see {@link CertificateStatus}.
 *
 * @param renewal {@code new}, {@code unchanged} or {@code not_compared}
 */
public record CertificateJson(
    int nodeId,
    String listener,
    String sha256,
    String expiresAt,
    boolean expiresSoon,
    String renewal) {

  static CertificateJson of(CertificateStatus status) {
    var certificate = status.certificate();
    return new CertificateJson(
        status.nodeId(),
        certificate.listener(),
        certificate.sha256(),
        certificate.expiresAt().toString(),
        status.expiresSoon(),
        Json.label(status.renewal()));
  }
}
