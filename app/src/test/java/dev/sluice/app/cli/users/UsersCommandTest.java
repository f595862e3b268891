// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.users;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.Terminal;
import dev.sluice.proxy.runtime.login.ScramVerifier;
import dev.sluice.proxy.runtime.login.UsersFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The dumps are output of {@code kafka-dump-log.sh}, in which only the times are replaced. In each
 * cluster, admin was created by the format command, and three other users afterwards. Then alice
 * got a new password for SCRAM-SHA-512 and lost SCRAM-SHA-256, and bob was removed.
 */
@Tag("integration")
class UsersCommandTest {

  private final StringWriter output = new StringWriter();
  private final Instant now = Instant.now();
  private final Path dir;
  private final Path file;

  UsersCommandTest(@TempDir Path dir) {
    this.dir = dir;
    this.file = dir.resolve("users.txt");
  }

  @Test
  void shouldAddReplaceListAndRemoveUser() throws Exception {
    assertThat(run("remove", "alice")).contains("exit 1", "does not exist");
    assertThat(add(" hunter2 \r\n", "alice")).contains("exit 0").doesNotContain("hunter2");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(run("list")).contains("alice  SCRAM-SHA-256, SCRAM-SHA-512\n");

    assertThat(add("other", "alice")).contains("exit 1", "--replace");
    assertPassword("alice", " hunter2 ");
    assertThat(add("other", "alice", "--replace")).contains("exit 0", "Replaced user alice");
    assertPassword("alice", "other");

    assertThat(run("remove", "Alice")).contains("exit 1", "is not in");
    assertThat(run("remove", "alice")).contains("exit 0", "Removed user alice");
    assertThat(UsersFile.read(file).users()).isEmpty();
  }

  @Test
  void shouldReadPasswordInEncodingOfItsByteOrderMark() throws Exception {
    for (var charset : List.of(UTF_8, StandardCharsets.UTF_16LE)) {
      String name = charset.name();
      assertThat(add("\ufeffhunter2\r\n".getBytes(charset), name)).contains("exit 0");
      assertPassword(name, "hunter2");
    }
  }

  @Test
  void shouldWriteNothingForInvalidPasswordNameOrFile() throws IOException {
    for (var password : List.of("", "\n", "a\nb", "a\0b", "é".repeat(257), "x".repeat(5000))) {
      assertThat(add(password, "alice")).contains("exit 1", "The password must");
    }
    assertThat(add("secret", "a\nend")).contains("exit 1", "a user name must");
    assertThat(add("secret", "zoë")).contains("exit 1", "only ASCII");
    assertThat(dir).isEmptyDirectory();

    Files.writeString(file, "something else");
    assertThat(add("secret", "alice")).contains("exit 1", "not a complete file");
    assertThat(file).hasContent("something else");
  }

  @Test
  void shouldKeepLinkOwnerAndPermissions() throws IOException {
    var target = dir.resolve("target");
    Files.createSymbolicLink(file, target.getFileName());
    add("secret", "alice");
    Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("r--r-----"));
    if (Files.getAttribute(target, "unix:uid").equals(0)) {
      Files.setAttribute(target, "unix:uid", 1);
      Files.setAttribute(target, "unix:gid", 2);
    }
    var access = Files.readAttributes(target, "unix:uid,gid,mode");

    add("secret", "bob");

    assertThat(file).isSymbolicLink();
    assertThat(UsersFile.read(target).users()).containsOnlyKeys("alice", "bob");
    assertThat(Files.readAttributes(target, "unix:uid,gid,mode")).isEqualTo(access);
  }

  @Test
  void shouldKeepEveryConcurrentChange() throws Exception {
    var verifiers = List.of(ScramVerifier.generate("SCRAM-SHA-256", "secret"));
    try (var executor = Executors.newCachedThreadPool()) {
      for (int i = 0; i < 8; i++) {
        var name = "user" + i;
        var _ =
            executor.submit(
                () -> UsersFileEditor.edit(file, (_, users) -> users.put(name, verifiers)));
      }
    }

    assertThat(UsersFile.read(file).users()).hasSize(8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.9", "4.4"})
  void shouldImportSameUsersFromAnyCompleteHistory(String version) throws Exception {
    var logs = logs(version);
    var segments = segments(version);

    assertThat(run("import", write(logs))).contains("exit 0", "3 users as of offset");

    assertThat(UsersFile.read(file).users()).containsOnlyKeys("admin", "alice", "zoë \"z\"");
    assertPassword("admin", "admin");
    assertPassword("alice", "new");
    assertPassword("zoë \"z\"", "zoe");
    assertThat(run("import", write(segments.reversed()), write(segments))).contains("is unchanged");
    logs.remove(segments.getFirst());
    assertThat(run("import", write(logs.reversed()))).contains("is unchanged");
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.9", "4.4"})
  void shouldRefuseDumpThatHasLostAnyLineOrItsEnd(String version) throws IOException {
    var lines = String.join("", logs(version)).lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      var damaged = new ArrayList<>(lines);
      var lost = damaged.remove(i);
      var dump = List.of(Files.write(dir.resolve("dump"), damaged));
      assertThatThrownBy(() -> ScramHistory.replay(dump), "%s", lost)
          .isInstanceOf(CommandFailedException.class);
      if (lost.contains("payload")) {
        damaged.add(i, lost.substring(0, lost.length() - 1));
        Files.write(dump.getFirst(), damaged);
        assertThatThrownBy(() -> ScramHistory.replay(dump))
            .hasMessageContaining("incomplete")
            .hasMessageNotContaining("salt");
      }
    }
  }

  @Test
  void shouldRefuseIncompleteOrContradictoryHistory() throws IOException {
    var segments = segments("4.4");
    var snapshots = logs("4.4");
    snapshots.removeAll(segments);
    var text = String.join("", segments);

    assertThat(run("import", write(snapshots))).contains("exit 1", "lacks the log");
    assertThat(run("import", write(segments.subList(1, segments.size()))))
        .contains("lacks offsets 0 to");
    assertThat(run("import", write(List.of(segments.getFirst(), segments.getLast()))))
        .contains("lacks offsets");
    assertThat(run("import", write(segments), write(segments("3.9")))).contains("disagree");
    assertThat(run("import", write(segments), write(List.of())))
        .contains("not the start of a dump");
    assertThat(importText(text.replace("isvalid: true", "isvalid: false")))
        .contains("not an intact");
    assertThat(importText(text.replace("USER_SCRAM", "OTHER"))).contains("no SCRAM users");
    assertThat(importText(text.replace("END_TRANSACTION", "NO_OP"))).contains("transaction");
    assertThat(file).doesNotExist();

    assertThat(importText(text.replace("END_TRANSACTION", "ABORT_TRANSACTION")))
        .contains("exit 0")
        .doesNotContain("admin");
  }

  @Test
  void shouldRefuseDumpThatEndsLongAgo() throws IOException {
    var dump = writtenAt(now.minus(Duration.ofHours(2)), String.join("", logs("4.4")));

    assertThat(importText(dump)).contains("exit 1", "Make a new dump");
    assertThat(file).doesNotExist();
  }

  @Test
  void shouldNeitherReplaceNorKeepUserSilently() throws Exception {
    add("mine", "alice");
    add("mine", "bob");
    var dump = write(logs("4.4"));

    assertThat(run("import", dump)).contains("exit 1", "other verifiers for alice.");
    assertPassword("alice", "mine");

    assertThat(run("import", "--replace", dump)).contains("exit 5", "Warning: user bob stays");
    assertPassword("alice", "new");
  }

  @Test
  void shouldNotImportUserOrPasswordThatWasRemoved() throws Exception {
    var dump = write(logs("4.4"));
    run("import", dump);
    run("remove", "alice");
    add("secret", "carol");

    assertThat(run("import", "--replace", dump)).contains("Skipped user alice");
    assertThat(UsersFile.read(file).users()).doesNotContainKey("alice");

    add("newer", "alice");
    add("newer", "admin", "--replace");
    assertThat(run("import", "--replace", dump))
        .contains("Skipped user alice", "Skipped user admin");
    assertPassword("alice", "newer");
    assertPassword("admin", "newer");

    run("remove", "alice");
    Files.writeString(file, Files.readString(file).replaceAll("alice removed .*\n", ""));
    assertThat(run("import", dump)).contains("Added user alice");
  }

  @Test
  void shouldImportOtherUsersIfFileCannotHoldOneName() throws Exception {
    assertThat(importText(String.join("", logs("4.4")).replace("\"alice\"", "\"#c\"")))
        .contains("exit 0", "Skipped user #c", "Added user admin");
  }

  private void assertPassword(String user, String password) throws Exception {
    for (var verifier : Objects.requireNonNull(UsersFile.read(file).users().get(user))) {
      var formatter = new ScramFormatter(ScramMechanism.forMechanismName(verifier.mechanism()));
      var salted = formatter.saltedPassword(password, verifier.salt(), verifier.iterations());
      assertThat(verifier)
          .isEqualTo(
              ScramVerifier.of(
                  verifier.mechanism(),
                  verifier.salt(),
                  formatter.storedKey(formatter.clientKey(salted)),
                  formatter.serverKey(salted),
                  verifier.iterations()));
    }
  }

  private List<String> logs(String version) throws IOException {
    var text = Files.readString(Path.of("src/test/resources/metadata-" + version + ".dump"));
    return new ArrayList<>(List.of(writtenAt(now, text).split("(?m)^(?=Dumping )", -1)));
  }

  private static String writtenAt(Instant time, String dump) {
    return dump.replaceAll("CreateTime: \\d+", "CreateTime: " + time.toEpochMilli());
  }

  private List<String> segments(String version) throws IOException {
    return logs(version).stream().filter(log -> log.contains("Log starting offset")).toList();
  }

  private String write(List<String> logs) throws IOException {
    return Files.writeString(Files.createTempFile(dir, "dump", ""), String.join("", logs))
        .toString();
  }

  private String importText(String text) throws IOException {
    return run("import", write(List.of(text)));
  }

  private String add(String password, String... args) {
    return add(password.getBytes(UTF_8), args);
  }

  private String add(byte[] input, String... args) {
    var original = System.in;
    System.setIn(new ByteArrayInputStream(input));
    try {
      return run("add", args);
    } finally {
      System.setIn(original);
    }
  }

  /** Returns the output and the exit status. */
  private String run(String command, String... args) {
    output.getBuffer().setLength(0);
    var writer = new PrintWriter(output, true);
    var words =
        Stream.concat(Stream.of("users", command, "--file", file.toString()), Stream.of(args));
    int status =
        CommandLineFactory.create(new Terminal(writer, writer, false))
            .execute(words.toArray(String[]::new));
    return output + "exit " + status;
  }
}
