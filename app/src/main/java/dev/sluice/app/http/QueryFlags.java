package dev.sluice.app.http;

import io.javalin.http.Context;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Parses boolean query parameters that default to false. */
public final class QueryFlags {

  private QueryFlags() {}

  /**
   * Returns the flags that are true. Fails with 400 for an invalid value or any other parameter, so
   * that a misspelled flag cannot cause an unintended change.
   */
  public static Set<String> parse(Context ctx, String... supported) {
    var enabled = new HashSet<String>();
    ctx.queryParamMap()
        .forEach(
            (name, values) -> {
              if (!List.of(supported).contains(name)) {
                throw badRequest("Unknown query parameter '" + name + "'; " + describe(supported));
              }
              var value = String.join(",", values);
              if (value.equals("true")) {
                enabled.add(name);
              } else if (!value.equals("false")) {
                throw badRequest(
                    "Query parameter " + name + " must be true or false, but is '" + value + "'");
              }
            });
    return enabled;
  }

  private static String describe(String... supported) {
    return switch (supported.length) {
      case 0 -> "none is supported";
      case 1 -> "only " + supported[0] + " is supported";
      default -> "only " + String.join(" and ", supported) + " are supported";
    };
  }

  private static ProblemException badRequest(String message) {
    return new ProblemException(400, "Bad Request", message + ". No changes were made.");
  }
}
