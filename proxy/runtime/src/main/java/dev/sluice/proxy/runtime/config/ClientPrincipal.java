// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import javax.security.auth.x500.X500Principal;

/**
 * The name under which a client is listed in {@code logins}. Equal names of different types are
 * different clients, so that a token's subject cannot impersonate a user.
 *
 * @param name case-sensitive; for a certificate, its subject in the format of RFC 2253
 */
public record ClientPrincipal(Type type, String name) {

  /** A client without credentials. */
  public static final ClientPrincipal ANONYMOUS = new ClientPrincipal(Type.ANONYMOUS, "");

  /** What proves the name. */
  public enum Type {
    USER,
    TOKEN_SUBJECT,
    CERTIFICATE,
    ANONYMOUS
  }

  public static ClientPrincipal user(String name) {
    return new ClientPrincipal(Type.USER, name);
  }

  public static ClientPrincipal tokenSubject(String name) {
    return new ClientPrincipal(Type.TOKEN_SUBJECT, name);
  }

  /**
   * Normalizes a certificate's subject.
   *
   * @throws IllegalArgumentException if it is not a distinguished name
   */
  public static ClientPrincipal certificate(String subject) {
    return new ClientPrincipal(Type.CERTIFICATE, new X500Principal(subject).getName());
  }

  /** Describes the client in a message, such as "user alice". */
  @Override
  public String toString() {
    return switch (type) {
      case USER -> "user " + name;
      case TOKEN_SUBJECT -> "token subject " + name;
      case CERTIFICATE -> "certificate " + name;
      case ANONYMOUS -> "an anonymous client";
    };
  }
}
