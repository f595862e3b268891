package dev.sluice.roller.platform;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Kafka's systemd unit, and how the system's {@code ssh} client reaches its hosts.
 *
 * @param name the unit name, which may contain placeholders
 * @param user the remote user; empty to leave the choice to ssh
 * @param options values for ssh's {@code -o} option
 */
public record SystemdUnit(String name, Optional<String> user, List<String> options) {

  /** Excludes wildcards, with which systemctl would stop several units. */
  private static final Pattern UNIT = Pattern.compile("[\\w{][\\w:.@\\\\{}-]*");

  private static final List<String> DEFAULT_OPTIONS =
      List.of("ConnectTimeout=5", "ServerAliveInterval=15", "LogLevel=ERROR");
  private static final String SELECT_SUDO = "sudo=\"sudo -n\"; [ \"$(id -u)\" = 0 ] && sudo=; ";

  public SystemdUnit {
    if (!UNIT.matcher(name).matches()) {
      throw new IllegalArgumentException("'" + name + "' is not the name of a systemd unit");
    }
    options = List.copyOf(options);
  }

  /** Returns the status command, to which {@link SystemdPlatform} pipes its script. */
  public CommandTemplate status() {
    return ssh(scriptCall("status", name, List.of()));
  }

  public CommandTemplate stop() {
    return remote(SELECT_SUDO + "$sudo systemctl stop " + quote(name));
  }

  public CommandTemplate start() {
    return remote(SELECT_SUDO + "$sudo systemctl start " + quote(name));
  }

  /** Returns the remote command that runs one function of the script on its standard input. */
  static String scriptCall(String question, String unitName, List<String> arguments) {
    var words = new ArrayList<>(List.of("sh", "-s", question, quote(unitName)));
    arguments.forEach(argument -> words.add(quote(argument)));
    return String.join(" ", words);
  }

  /** Returns a command that runs a shell script on the node's host. */
  private CommandTemplate remote(String script) {
    // The login shell, which parses the remote command, need not be a POSIX shell.
    return ssh("sh -c " + quote(script));
  }

  private CommandTemplate ssh(String remoteCommand) {
    var command = new ArrayList<>(client().arguments());
    command.addAll(List.of("--", "{host}", remoteCommand));
    return new CommandTemplate(command);
  }

  /** Returns {@code ssh} with its options, but without a host. */
  CommandTemplate client() {
    // ssh uses the first value that it finds for an option.
    var command = new ArrayList<>(List.of("ssh", "-T", "-oBatchMode=yes"));
    user.ifPresent(login -> command.addAll(List.of("-l", login)));
    options.forEach(option -> command.addAll(List.of("-o", option)));
    DEFAULT_OPTIONS.forEach(option -> command.add("-o" + option));
    return new CommandTemplate(command);
  }

  /**
   * Runs a hook under a lock and a timeout on the host, because killing the ssh client does not end
   * it. {@code timeout} kills the hook's whole process group.
   */
  public CommandTemplate hook(String script, Duration timeout) {
    // Rounded up, so that the roller times out first and reports the reason.
    long seconds = timeout.toSeconds() + 1;
    return remote(
        "exec 9>\"$HOME/.sluice-hook-{id}.lock\"; flock -n 9 || { echo an earlier hook is still running on the host; exit 1; }; timeout -s KILL "
            + seconds
            + " sh -c "
            + quote(script)
            + " 9>&-; exit $?");
  }

  private static String quote(String word) {
    return word.matches("[\\w:.@-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
