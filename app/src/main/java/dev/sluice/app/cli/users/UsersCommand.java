// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.users;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.console.Terminal;
import dev.sluice.proxy.runtime.login.ScramVerifier;
import dev.sluice.proxy.runtime.login.UsersFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code sluice users} and its subcommands, none of which contacts a proxy. */
@Command(
    name = "users",
    description = "Edit the file with which the proxy checks the passwords of clients.",
    footer = {"", "Example:", "  sluice users add alice --file users.txt"})
public final class UsersCommand implements Runnable {

  @Spec private CommandSpec commandSpec = CommandSpec.create();

  private UsersCommand() {}

  /** Creates this command with its subcommands. */
  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new UsersCommand())
        .addSubcommand(new AddCommand(terminal))
        .addSubcommand(new ListCommand(terminal))
        .addSubcommand(new RemoveCommand(terminal))
        .addSubcommand(new ImportCommand(terminal));
  }

  @Override
  public void run() {
    throw new ParameterException(
        commandSpec.commandLine(), "Missing subcommand: add, list, remove or import.");
  }

  private abstract static class Subcommand implements Callable<Integer> {
    final Terminal terminal;

    @Option(
        names = "--file",
        paramLabel = "FILE",
        required = true,
        description = "The file that authentication.usersFile names.")
    Path file = Path.of("");

    Subcommand(Terminal terminal) {
      this.terminal = terminal;
    }

    /** Edits the file, prints what has changed, and returns the resulting users. */
    Set<String> edit(BiConsumer<UsersFile, Map<String, List<ScramVerifier>>> edit)
        throws IOException, InterruptedException {
      var change = UsersFileEditor.edit(file, edit);
      var out = terminal.out();
      change
          .after()
          .forEach(
              (name, verifiers) -> {
                var previous = change.before().get(name);
                if (!verifiers.equals(previous)) {
                  out.println((previous == null ? "Added user " : "Replaced user ") + name + ".");
                }
              });
      change.before().keySet().stream()
          .filter(name -> !change.after().containsKey(name))
          .forEach(name -> out.println("Removed user " + name + "."));
      out.println(
          change.isEmpty()
              ? file + " is unchanged."
              : "Wrote %s. A proxy applies it when reload.watch notices the change, or on 'sluice reload'."
                  .formatted(file));
      return change.after().keySet();
    }
  }

  @Command(
      name = "add",
      description =
          "Add a user, creating the file if needed. Asks for the password, or reads it from standard input without a terminal. To connect, the user must also be listed in logins.",
      footer = {"", "Example:", "  sluice users add alice --file users.txt"})
  private static final class AddCommand extends Subcommand {
    @Parameters(paramLabel = "NAME", description = "The user name.")
    private String name = "";

    @Option(
        names = "--replace",
        description = "Replace an existing user, which disconnects its clients.")
    private boolean replace;

    AddCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
      // Kafka's SCRAM parser accepts only ASCII.
      if (!StandardCharsets.US_ASCII.newEncoder().canEncode(name)) {
        throw new CommandFailedException(
            "Cannot add user '%s': SCRAM supports only ASCII names."
                .formatted(TableFormatter.untrusted(name)));
      }
      var password = PasswordPrompt.read();
      var verifiers =
          ScramVerifier.MECHANISMS.stream()
              .map(mechanism -> ScramVerifier.generate(mechanism, password))
              .toList();
      edit(
          (_, users) -> {
            if (users.containsKey(name) && !replace) {
              throw new CommandFailedException(
                  "User %s is already in %s. Use --replace, which disconnects its clients, or add the new password under another name."
                      .formatted(name, file));
            }
            users.put(name, verifiers);
          });
      return ExitStatus.SUCCESS;
    }
  }

  @Command(
      name = "list",
      description = "List the users in the file.",
      footer = {"", "Example:", "  sluice users list --file users.txt"})
  private static final class ListCommand extends Subcommand {
    ListCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() throws IOException {
      var rows = new ArrayList<>(List.of(List.of("USER", "MECHANISMS")));
      for (var user : UsersFile.read(file).users().entrySet()) {
        var mechanisms = user.getValue().stream().map(ScramVerifier::mechanism).sorted().toList();
        rows.add(List.of(user.getKey(), String.join(", ", mechanisms)));
      }
      TableFormatter.format(rows).forEach(terminal.out()::println);
      return ExitStatus.SUCCESS;
    }
  }

  @Command(
      name = "remove",
      description = "Remove a user. A proxy disconnects its clients when it applies the file.",
      footer = {"", "Example:", "  sluice users remove alice --file users.txt"})
  private static final class RemoveCommand extends Subcommand {
    @Parameters(paramLabel = "NAME", description = "The user name.")
    private String name = "";

    RemoveCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
      if (Files.notExists(file)) {
        throw new CommandFailedException(file + " does not exist.");
      }
      edit(
          (_, users) -> {
            if (users.remove(name) == null) {
              throw new CommandFailedException(
                  "User %s is not in %s.".formatted(TableFormatter.untrusted(name), file));
            }
          });
      return ExitStatus.SUCCESS;
    }
  }

  @Command(
      name = "import",
      description =
          "Add the SCRAM users of a KRaft cluster, who keep their passwords. Removes nobody, but names the users that the cluster does not have.",
      footer = {"", "Example:", "  sluice users import --file users.txt metadata.dump"})
  private static final class ImportCommand extends Subcommand {
    @Parameters(
        paramLabel = "DUMP",
        arity = "1..*",
        description =
            "The output of 'kafka-dump-log.sh --cluster-metadata-decoder' for the .checkpoint and .log files in the active controller's __cluster_metadata-0, in any order.")
    private List<Path> dumps = new ArrayList<>();

    @Option(
        names = "--replace",
        description =
            "Replace users whose verifiers differ, which disconnects their clients. The exit status is 5 if the file still has a user that the cluster does not have.")
    private boolean replace;

    ImportCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
      var history = ScramHistory.replay(dumps);
      history.requireRecent(Instant.now());
      terminal
          .out()
          .println(
              "The dump has %s as of offset %d (%s). Later changes are not in it."
                  .formatted(
                      Plurals.count(history.users().size(), "user"),
                      history.lastOffset(),
                      history.lastTime()));
      var names = edit((current, users) -> merge(importable(history, current), users));
      var unknown = names.stream().filter(name -> !history.users().containsKey(name)).toList();
      for (var name : unknown) {
        terminal
            .err()
            .println(
                "Warning: user %s stays in %s, but the cluster has removed it or never had it. To end its access, run 'sluice users remove'."
                    .formatted(name, file));
      }
      // The file cannot tell a deleted user from one of 'users add', so an operator must decide.
      return replace && !unknown.isEmpty() ? ExitStatus.WARNING : ExitStatus.SUCCESS;
    }

    private Map<String, List<ScramVerifier>> importable(ScramHistory history, UsersFile current) {
      var users = new TreeMap<String, List<ScramVerifier>>();
      var err = terminal.err();
      for (var user : history.users().entrySet()) {
        var name = user.getKey();
        if (current.wasRemoved(name, user.getValue())) {
          err.println(
              "Skipped user %s, because it or this password was removed from %s. To accept that password again, delete the user's 'removed' lines there and repeat the import."
                  .formatted(name, file));
        } else if (!UsersFile.isValidName(name)) {
          err.println(
              "Skipped user %s, because the file cannot hold that name. Its clients cannot log in."
                  .formatted(TableFormatter.untrusted(name)));
        } else {
          users.put(name, user.getValue());
        }
      }
      return users;
    }

    private void merge(
        Map<String, List<ScramVerifier>> imported, Map<String, List<ScramVerifier>> users) {
      var replaced =
          imported.entrySet().stream()
              .filter(
                  user ->
                      !user.getValue().containsAll(users.getOrDefault(user.getKey(), List.of())))
              .map(Map.Entry::getKey)
              .toList();
      if (!replaced.isEmpty() && !replace) {
        throw new CommandFailedException(
            "Nothing was imported, because %s has other verifiers for %s. If the dump is newer, use --replace, which disconnects their clients."
                .formatted(file, String.join(", ", replaced)));
      }
      users.putAll(imported);
    }
  }
}
