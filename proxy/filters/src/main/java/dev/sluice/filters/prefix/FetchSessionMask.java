package dev.sluice.filters.prefix;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.UUID;

/**
 * Maps a tenant's fetch session IDs through a secret permutation. Brokers let any client change or
 * close a session whose ID it knows; once masked, another tenant's ID is no better than a guess.
 *
 * <p>The permutation is a Feistel network. A constant offset would not stay secret, because brokers
 * draw IDs from known ranges in turn. The key lasts as long as the process, so sessions survive a
 * reload. Immutable.
 */
final class FetchSessionMask {
  private static final String SECRET = UUID.randomUUID().toString();
  private static final int ROUNDS = 8;

  private final byte[] key;

  FetchSessionMask(TenantPrefix prefix) {
    key = sha256().digest((SECRET + prefix.value()).getBytes(StandardCharsets.UTF_8));
  }

  int toBroker(int sessionId) {
    return permute(sessionId, true);
  }

  int toClient(int sessionId) {
    return permute(sessionId, false);
  }

  /** Only positive IDs identify a session, so the network is applied until it yields one. */
  private int permute(int sessionId, boolean inverse) {
    if (sessionId <= 0) {
      return sessionId;
    }
    var digest = sha256();
    var input = ByteBuffer.wrap(Arrays.copyOf(key, key.length + Integer.BYTES));
    int id = sessionId;
    do {
      for (int i = 0; i < ROUNDS; i++) {
        int round = inverse ? ROUNDS - 1 - i : i;
        input.putInt(key.length, (round << 16) | (id & 0xffff));
        int noise = ByteBuffer.wrap(digest.digest(input.array())).getChar();
        id = Integer.rotateLeft(id, 16) ^ noise;
      }
      id = Integer.rotateLeft(id, 16);
    } while (id <= 0);
    return id;
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
