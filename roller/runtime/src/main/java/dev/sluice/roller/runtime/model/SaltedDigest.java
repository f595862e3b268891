// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.model;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * Hashes text that may hold a secret, so that a later run can tell whether the text has changed.
 */
public final class SaltedDigest {
  private static final int DIGEST_BITS = 96;

  private SaltedDigest() {}

  /** Returns a PBKDF2 hash. Digests are stored, so the algorithm must not change. */
  public static String of(String value, String salt, int iterations) {
    var spec =
        new PBEKeySpec(
            value.toCharArray(), salt.getBytes(StandardCharsets.UTF_8), iterations, DIGEST_BITS);
    try {
      return Base64.getEncoder()
          .encodeToString(
              SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512")
                  .generateSecret(spec)
                  .getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("PBKDF2 is not available", e);
    }
  }
}
