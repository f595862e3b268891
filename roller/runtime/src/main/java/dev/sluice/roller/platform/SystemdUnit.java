package dev.sluice.roller.platform;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Builds the commands that manage a systemd unit through the system's {@code ssh} client.
 *
 * @param unit the unit name, which may contain placeholders
 * @param user the remote user; empty to leave the choice to ssh
 * @param options values for ssh's {@code -o} option
 */
public record SystemdUnit(String unit, Optional<String> user, List<String> options) {

  /** Excludes wildcards, with which systemctl would stop several units. */
  private static final Pattern UNIT = Pattern.compile("[\\w{][\\w:.@\\\\{}-]*");

  private static final Pattern SYSTEMCTL_CALL =
      Pattern.compile("systemctl (?:show|start|restart) ['\\\\]*(" + UNIT.pattern() + ")");

  private static final List<String> DEFAULT_OPTIONS =
      List.of("ConnectTimeout=5", "ServerAliveInterval=15", "LogLevel=ERROR");
  private static final String SELECT_SUDO = "sudo=\"sudo -n\"; [ \"$(id -u)\" = 0 ] && sudo=; ";
  private static final String SHOW_UNIT = "TZ=UTC LC_ALL=C systemctl show ";

  public SystemdUnit {
    if (!UNIT.matcher(unit).matches()) {
      throw new IllegalArgumentException("'" + unit + "' is not the name of a systemd unit");
    }
    options = List.copyOf(options);
  }

  /** Returns the unit that a command passes to systemctl, if any. Use it only in messages. */
  static Optional<String> findUnit(List<String> command) {
    return SYSTEMCTL_CALL
        .matcher(String.join(" ", command))
        .results()
        .map(match -> match.group(1))
        .findFirst();
  }

  /** Sets the time zone because older versions of systemctl lack {@code --timestamp}. */
  public CommandTemplate status() {
    return remote(
        SHOW_UNIT
            + quote(unit)
            + " -p Id,LoadState,ActiveState,SubState,Result,MainPID,ExecMainStartTimestamp,"
            + "ExecMainStartTimestampMonotonic,ExecMainExitTimestamp,ExecMainCode,ExecMainStatus"
            + " && date +now=%s && read -r seconds idle < /proc/uptime && echo uptime=$seconds");
  }

  public CommandTemplate stop() {
    return remote(SELECT_SUDO + "$sudo systemctl stop " + quote(unit));
  }

  public CommandTemplate start() {
    return remote(SELECT_SUDO + "$sudo systemctl start " + quote(unit));
  }

  /** Falls back to the user's own permissions, because sudo may be limited to systemctl. */
  public CommandTemplate log() {
    String journalctl = "journalctl -u " + quote(unit) + " -n 50 -o cat --no-pager";
    return remote(SELECT_SUDO + "$sudo " + journalctl + " 2>/dev/null || " + journalctl);
  }

  /**
   * Returns a command that prints {@code INDEX=DIRECTORY_ID} for each log directory, with an empty
   * ID if it cannot be read. It logs in as the status command does, and uses sudo only if it must.
   *
   * @param status a node's expanded status command
   * @return empty unless the status command came from {@link #status()}
   */
  static Optional<List<String>> directoryIds(List<String> status, List<String> logDirs) {
    if (!status.getLast().startsWith("sh -c '" + SHOW_UNIT)
        || !status.contains("-oBatchMode=yes")) {
      return Optional.empty();
    }
    var script =
        new StringBuilder(SELECT_SUDO)
            .append("directory_id() { { cat \"$1\" || $sudo cat \"$1\"; } 2>/dev/null")
            .append(" | sed -n \"s/^directory[.]id=//p\"; }");
    for (int i = 0; i < logDirs.size(); i++) {
      script.append(
          "; echo \"%d=$(directory_id %s)\""
              .formatted(i, quote(logDirs.get(i) + "/meta.properties")));
    }
    var command = new ArrayList<>(status);
    command.set(command.size() - 1, "sh -c " + quote(script.toString()));
    return Optional.of(command);
  }

  /** Returns a command that runs a shell script on the node's host. */
  private CommandTemplate remote(String script) {
    // ssh uses the first value that it finds for an option.
    var command = new ArrayList<>(List.of("ssh", "-T", "-oBatchMode=yes"));
    user.ifPresent(name -> command.addAll(List.of("-l", name)));
    options.forEach(option -> command.addAll(List.of("-o", option)));
    DEFAULT_OPTIONS.forEach(option -> command.add("-o" + option));
    // The login shell, which parses the remote command, need not be a POSIX shell.
    command.addAll(List.of("--", "{host}", "sh -c " + quote(script)));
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
