package dev.sluice.app.management;

import io.javalin.http.Context;

/**
 * A boolean query parameter that defaults to false.
 *
 * <p>All other parameters are rejected, so that a misspelled flag cannot cause an unintended
 * change.
 */
record QueryFlag(String name) {

  /** Returns the flag's value, or fails with 400 for an invalid value or an unknown parameter. */
  boolean isSet(Context call) {
    for (var given : call.queryParamMap().keySet()) {
      if (!given.equals(name)) {
        throw bad("Expected no parameter but " + name + ", found '" + given + "'");
      }
    }
    var given = call.queryParam(name);
    return switch (given) {
      case null -> false;
      case "true" -> true;
      case "false" -> false;
      default ->
          throw bad("Expected " + name + "=true or " + name + "=false, found '" + given + "'");
    };
  }

  private static ProblemException bad(String what) {
    return new ProblemException(400, "Bad Request", what + "; nothing was done.");
  }
}
