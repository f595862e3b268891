// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.Optional;

/** The class of an exception that reached the application, and the class of its direct cause. */
public record ExceptionType(
    Class<? extends Throwable> type, Optional<Class<? extends Throwable>> cause) {

  public static ExceptionType of(Throwable error) {
    Throwable cause = error.getCause();
    if (cause == null) {
      return new ExceptionType(error.getClass(), Optional.empty());
    }
    return new ExceptionType(error.getClass(), Optional.of(cause.getClass()));
  }

  /** Returns a text such as "RetriableCommitFailedException (DisconnectException)". */
  public String label() {
    if (cause.isEmpty()) {
      return type.getSimpleName();
    }
    return type.getSimpleName() + " (" + cause.get().getSimpleName() + ")";
  }
}
