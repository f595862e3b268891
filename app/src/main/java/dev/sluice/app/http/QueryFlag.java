package dev.sluice.app.http;

import io.javalin.http.Context;

/**
 * A boolean query parameter that defaults to false.
 *
 * <p>All other parameters are rejected, so that a misspelled flag cannot cause an unintended
 * change.
 */
public record QueryFlag(String name) {

  /** Returns the flag's value, or fails with 400 for an invalid value or an unknown parameter. */
  public boolean isSet(Context ctx) {
    for (var parameter : ctx.queryParamMap().keySet()) {
      if (!parameter.equals(name)) {
        throw badRequest(
            "Unknown query parameter '" + parameter + "'; only " + name + " is supported");
      }
    }
    var parameter = ctx.queryParam(name);
    return switch (parameter) {
      case null -> false;
      case "true" -> true;
      case "false" -> false;
      default ->
          throw badRequest(
              "Query parameter " + name + " must be true or false, but is '" + parameter + "'");
    };
  }

  private static ProblemException badRequest(String message) {
    return new ProblemException(400, "Bad Request", message + ". No changes were made.");
  }
}
