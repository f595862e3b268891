// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * The content of {@code authentication.usersFile}, which has one line for each verifier:
 *
 * <pre>
 * decoy-key 6f1c...
 * alice SCRAM-SHA-512 salt=...,stored_key=...,server_key=...,iterations=4096
 * bob removed SALT
 * end
 * </pre>
 *
 * <p>The key makes all instances show the same salt for a user who does not exist. A removed or
 * replaced verifier keeps a line, so that an import does not restore it. The last line tells a
 * removal from a file that is half written, whose missing users would get an error that clients
 * treat as fatal.
 *
 * <p>Immutable.
 */
public final class UsersFile {

  /**
   * Keeps a PLAIN token, with two names, within {@link
   * SaslServerExchange#MAX_PASSWORD_TOKEN_BYTES}.
   */
  public static final int MAX_PASSWORD_BYTES = 512;

  private static final int MAX_NAME_BYTES = 255;
  private static final String END = "end";
  private static final String REMOVED = "removed";
  private static final Pattern KEY_LINE = Pattern.compile("decoy-key (\\S+)");
  private static final Pattern USER_LINE = Pattern.compile("(.+) (\\S+) (\\S+)");

  private final String decoyKey;
  private final SortedMap<String, List<ScramVerifier>> users = new TreeMap<>();
  private final Set<Salt> removed = new LinkedHashSet<>();

  /** For each list of mechanisms, the verifiers that users would get, by number of iterations. */
  private final Map<List<String>, List<ScramVerifier>> decoyModels = new ConcurrentHashMap<>();

  /** Identifies a verifier, because each password gets a new salt. */
  private record Salt(String user, String base64) {
    Salt(String user, ScramVerifier verifier) {
      this(user, Base64.getEncoder().encodeToString(verifier.salt()));
    }
  }

  private UsersFile(String decoyKey, Map<String, List<ScramVerifier>> users, Set<Salt> known) {
    removed.addAll(known);
    removed.removeAll(saltsOf(users));
    this.decoyKey = decoyKey;
    users.forEach(
        (name, verifiers) -> {
          check(name, verifiers);
          this.users.put(name, List.copyOf(verifiers));
        });
  }

  private static Set<Salt> saltsOf(Map<String, List<ScramVerifier>> users) {
    var salts = new LinkedHashSet<Salt>();
    users.forEach((name, verifiers) -> verifiers.forEach(it -> salts.add(new Salt(name, it))));
    return salts;
  }

  /** Returns the content of a new file. */
  public static UsersFile empty() {
    return new UsersFile(UUID.randomUUID().toString(), Map.of(), Set.of());
  }

  /**
   * Reads a file. Blocking.
   *
   * @throws IOException with a sentence that names the file, and quotes nothing from it
   */
  public static UsersFile read(Path file) throws IOException {
    try {
      return parse(TextFile.read(file, FileReference.MAX_BYTES));
    } catch (IOException e) {
      var remedy = Files.exists(file) ? "." : ". Create it with 'sluice users add'.";
      throw new IOException(file + " " + e.getMessage() + remedy, e);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "%s is not a complete file from 'sluice users': %s.".formatted(file, e.getMessage()));
    }
  }

  static UsersFile parse(String text) {
    var lines = text.stripTrailing().lines().map(String::strip).toList();
    while (!lines.isEmpty() && (lines.getLast().isEmpty() || lines.getLast().startsWith("#"))) {
      lines = lines.subList(0, lines.size() - 1);
    }
    if (lines.isEmpty() || !lines.getLast().equals(END)) {
      throw new IllegalArgumentException("its last line must be '" + END + "'");
    }
    String decoyKey = null;
    var removed = new LinkedHashSet<Salt>();
    var users = new HashMap<String, List<ScramVerifier>>();
    for (int i = 0; i < lines.size() - 1; i++) {
      var line = lines.get(i);
      var key = KEY_LINE.matcher(line);
      if (key.matches()) {
        decoyKey = key.group(1);
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        try {
          addLine(line, users, removed);
        } catch (IllegalArgumentException e) {
          throw new IllegalArgumentException("in line %d, %s".formatted(i + 1, e.getMessage()));
        }
      }
    }
    if (decoyKey == null) {
      throw new IllegalArgumentException("it has no decoy-key");
    }
    return new UsersFile(decoyKey, users, removed);
  }

  private static void addLine(
      String line, Map<String, List<ScramVerifier>> users, Set<Salt> removed) {
    var fields = USER_LINE.matcher(line);
    if (!fields.matches()) {
      throw new IllegalArgumentException("a name, a mechanism and a verifier are expected");
    }
    if (fields.group(2).equals(REMOVED)) {
      removed.add(new Salt(fields.group(1), fields.group(3)));
      return;
    }
    var verifiers = users.computeIfAbsent(fields.group(1), _ -> new ArrayList<>());
    verifiers.add(ScramVerifier.parse(fields.group(2), fields.group(3)));
    check(fields.group(1), verifiers);
  }

  /** Returns whether the format can hold a user name. */
  public static boolean isValidName(String name) {
    return name.matches("[^#\\p{Z}\\p{C}][ [^\\p{Z}\\p{C}]]*(?<! )")
        && name.getBytes(UTF_8).length <= MAX_NAME_BYTES;
  }

  private static void check(String name, List<ScramVerifier> verifiers) {
    if (!isValidName(name)) {
      throw new IllegalArgumentException(
          "a user name must have 1 to %d bytes of printable text, without a leading # or surrounding spaces"
              .formatted(MAX_NAME_BYTES));
    }
    if (verifiers.isEmpty()
        || verifiers.stream().map(ScramVerifier::mechanism).distinct().count() < verifiers.size()) {
      throw new IllegalArgumentException(
          "a user must have one verifier for each of its mechanisms");
    }
  }

  /** Returns the text of the file, which is a secret. */
  public String format() {
    var text =
        new StringBuilder(
            "# SCRAM verifiers. Keep this file secret, and change it with 'sluice users'.\n");
    text.append("decoy-key ").append(decoyKey).append('\n');
    users.forEach(
        (name, verifiers) ->
            verifiers.forEach(
                it ->
                    text.append(String.join(" ", name, it.mechanism(), it.format())).append('\n')));
    removed.forEach(
        salt -> text.append(String.join(" ", salt.user(), REMOVED, salt.base64())).append('\n'));
    return text.append(END).append('\n').toString();
  }

  /** Returns the verifiers by user name. */
  public SortedMap<String, List<ScramVerifier>> users() {
    return Collections.unmodifiableSortedMap(users);
  }

  /**
   * Returns a copy with only these users.
   *
   * @throws IllegalArgumentException if the format cannot hold a name
   */
  public UsersFile withUsers(Map<String, List<ScramVerifier>> replacement) {
    var known = new LinkedHashSet<>(removed);
    known.addAll(saltsOf(users));
    return new UsersFile(decoyKey, replacement, known);
  }

  /** Returns whether the file has had this user or one of these verifiers, and no longer does. */
  public boolean wasRemoved(String user, List<ScramVerifier> verifiers) {
    return users.containsKey(user)
        ? verifiers.stream().anyMatch(it -> removed.contains(new Salt(user, it)))
        : removed.stream().anyMatch(salt -> salt.user().equals(user));
  }

  List<ScramVerifier> verifiersOf(String user) {
    return users.getOrDefault(user, List.of());
  }

  /**
   * Returns the user's verifier for the first of the mechanisms that has one. Otherwise returns a
   * decoy, so that a client cannot tell an unknown user from a wrong password.
   */
  ScramVerifier verifierOrDecoy(String user, List<String> mechanisms) {
    var model = findDecoyModel(user, mechanisms);
    var decoy =
        ScramVerifier.decoy(
            model.map(ScramVerifier::mechanism).orElse(mechanisms.getFirst()),
            user,
            decoyKey,
            model.map(ScramVerifier::iterations).orElse(ScramVerifier.DEFAULT_ITERATIONS));
    return find(user, mechanisms).orElse(decoy);
  }

  /**
   * Chooses the real verifier whose iteration count the decoy for an unknown name imitates. The
   * choice is a keyed hash of the name, so a decoy can have any count that a real user has.
   */
  private Optional<ScramVerifier> findDecoyModel(String user, List<String> mechanisms) {
    var models =
        decoyModels.computeIfAbsent(
            mechanisms,
            _ ->
                users.keySet().stream()
                    .flatMap(name -> find(name, mechanisms).stream())
                    .sorted(Comparator.comparingInt(ScramVerifier::iterations))
                    .toList());
    // A fraction rather than an index, so that a new user changes few decoys.
    long fraction =
        HexFormat.fromHexDigitsToLong(
            FileReference.digestOf((decoyKey + user).getBytes(UTF_8)), 0, 8);
    return models.isEmpty()
        ? Optional.empty()
        : Optional.of(models.get((int) ((fraction * models.size()) >>> Integer.SIZE)));
  }

  private Optional<ScramVerifier> find(String user, List<String> mechanisms) {
    return mechanisms.stream()
        .flatMap(
            mechanism -> verifiersOf(user).stream().filter(it -> it.mechanism().equals(mechanism)))
        .findFirst();
  }

  /**
   * Explains a failed login to the operator. An unknown name is omitted, as it may be a password.
   */
  String explainFailure(String user, ScramVerifier tried) {
    if (!users.containsKey(user)) {
      return "the user is not in authentication.usersFile";
    }
    return verifiersOf(user).contains(tried)
        ? "wrong password for user " + user
        : "user %s has no verifier for %s".formatted(user, tried.mechanism());
  }
}
