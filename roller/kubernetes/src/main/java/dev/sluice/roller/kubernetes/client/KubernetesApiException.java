// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.client;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when a request to the API server fails or gets no response. */
public final class KubernetesApiException extends IOException {
  private static final long serialVersionUID = 1L;

  public static final int UNAUTHORIZED = 401;
  public static final int FORBIDDEN = 403;
  public static final int NOT_FOUND = 404;
  public static final int CONFLICT = 409;
  public static final int GONE = 410;
  public static final int TOO_MANY_REQUESTS = 429;

  private final int statusCode;

  KubernetesApiException(String message, int statusCode, @Nullable Throwable cause) {
    super(message, cause);
    this.statusCode = statusCode;
  }

  /** Returns the HTTP status code, or 0 if there was no response. */
  public int statusCode() {
    return statusCode;
  }
}
