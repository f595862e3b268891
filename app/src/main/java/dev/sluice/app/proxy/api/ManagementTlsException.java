// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.runtime.tls.TlsMaterialException;

/** Thrown when the keys or certificates in {@code management.tls} are unusable. */
public final class ManagementTlsException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  ManagementTlsException(TlsMaterialException cause) {
    super("management: " + cause.message(), cause);
  }
}
