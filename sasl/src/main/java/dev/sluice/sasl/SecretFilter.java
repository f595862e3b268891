// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.config.types.Password;

/** Describes the failures of one Kafka client without its secrets. Immutable. */
public final class SecretFilter {

  private static final Pattern SECRET_KEYS = Pattern.compile("(?i).*(password|secret).*");

  /** Any other option of a login module may be a secret. */
  private static final Set<String> PUBLIC_OPTIONS =
      Set.of("principal", "serviceName", "keyTab", "ticketCache");

  /** A JSON Web Token, or the value of an Authorization header that an endpoint echoes. */
  private static final Pattern TOKENS =
      Pattern.compile("eyJ[\\w.=-]+|(?<=Basic |Bearer )[\\w.~+/=-]{16,}");

  /** A stack trace (LoginContext.invoke), or the body of a response (JwtResponseParser). */
  private static final Pattern APPENDICES = Pattern.compile("(?s)(\\R\\tat | Response: \\().*");

  private static final int MIN_DISTINCT_CHARS = 8;
  private static final int MAX_CHARS = 500;

  private final List<String> secrets = new ArrayList<>();

  /**
   * Collects the secrets.
   *
   * @param config the client's parsed settings, including unknown keys
   */
  public SecretFilter(Map<String, ?> config, List<AppConfigurationEntry> loginModules) {
    config.forEach(
        (key, value) -> {
          if (value instanceof Password password) {
            add(password.value());
          } else if (value != null && SECRET_KEYS.matcher(key).matches()) {
            add(value.toString());
          }
        });
    for (var module : loginModules) {
      for (var option : module.getOptions().entrySet()) {
        if (!PUBLIC_OPTIONS.contains(option.getKey())) {
          add(String.valueOf(option.getValue()));
        }
      }
    }
    secrets.sort(Comparator.comparingInt(String::length).reversed());
  }

  private void add(String value) {
    if (!value.isBlank() && !value.equals("true") && !value.equals("false")) {
      secrets.add(value);
      // An endpoint may echo the secret as it was sent, or in a JSON string.
      secrets.add(value.replace("\\", "\\\\").replace("\"", "\\\""));
      secrets.add(URLEncoder.encode(value, StandardCharsets.UTF_8));
    }
  }

  /** Returns the message of the root cause as one line. */
  public String describe(Throwable failure) {
    var message = APPENDICES.matcher(messageOf(rootCause(failure))).replaceFirst("");
    for (var secret : secrets) {
      // A short user name must not be replaced within other words.
      String word = "(?<!\\p{Alnum})" + Pattern.quote(secret) + "(?!\\p{Alnum})";
      message =
          secret.length() < MIN_DISTINCT_CHARS
              ? message.replaceAll(word, Password.HIDDEN)
              : message.replace(secret, Password.HIDDEN);
    }
    message = TOKENS.matcher(message).replaceAll(Password.HIDDEN);
    message = message.replaceAll("//[^/@\\s]+@", "//" + Password.HIDDEN + "@");
    message = message.replaceAll("[\\s\\p{Cntrl}]+", " ").strip();
    return message.length() > MAX_CHARS ? message.substring(0, MAX_CHARS) + "..." : message;
  }

  /**
   * Returns the root cause, or the JDK's Kerberos exception if there is one. That exception has the
   * KDC's reason, while its own cause only says that the KDC's reply was no ticket (KrbTgsRep).
   */
  public static Throwable rootCause(Throwable failure) {
    var root = failure;
    while (root.getCause() != null && !root.getClass().getName().startsWith("sun.security.krb5.")) {
      root = root.getCause();
    }
    return root;
  }

  private static String messageOf(Throwable root) {
    if (root.getClass().getName().contains(".jackson.")) {
      return "the token or the response is not valid JSON"; // The parser quotes its input.
    }
    return switch (root) {
      case NoSuchFileException _ -> root.getMessage() + " does not exist";
      case UnknownHostException _ -> "cannot resolve " + root.getMessage();
      default -> Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
    };
  }
}
