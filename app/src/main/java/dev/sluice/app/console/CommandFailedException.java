// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import org.jspecify.annotations.Nullable;

/** Thrown when a command fails for a reason that the user can fix. The message is printed as is. */
public final class CommandFailedException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String problem;

  public CommandFailedException(String message) {
    this(message, message, null);
  }

  public CommandFailedException(String message, Throwable cause) {
    this(message, message, cause);
  }

  /** Creates an exception whose {@link #problem} is shorter than its message. */
  public CommandFailedException(String message, String problem, @Nullable Throwable cause) {
    super(message, cause);
    this.problem = problem;
  }

  /** Creates an exception whose message is the problem followed by the remedy. */
  public static CommandFailedException withRemedy(
      String problem, String remedy, @Nullable Throwable cause) {
    return new CommandFailedException(problem + " " + remedy, problem, cause);
  }

  /** Returns what went wrong, without any remedy that was given separately. */
  public String problem() {
    return problem;
  }
}
