# SPDX-License-Identifier: Apache-2.0
# Answers the roller's questions about Kafka's systemd unit. It changes nothing on the host.
#
# The roller pipes this file to `ssh HOST sh -s QUESTION UNIT [ARGUMENT...]`. Each question is a
# function. Answers are key=value lines, after a line that ends the output of the login.

question=$1 unit=$2
shift 2
# Older versions of systemctl lack --timestamp, and print the local time.
export TZ=UTC LC_ALL=C
echo '-- sluice output --'

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi
}

# The properties that list the units to which systemd passes on a stop (UNIT_ATOM_PROPAGATE_STOP).
stops_with=RequiredBy,RequisiteOf,BoundBy,ConsistsOf,PropagatesStopTo
# The properties that list the units which a stop can leave unneeded (UNIT_ATOM_ADD_STOP_WHEN_UNNEEDED_QUEUE).
pulls_in=Requires,Requisite,Wants,BindsTo,Upholds
dependencies=$stops_with,$pulls_in
# The properties that list the units whose start also starts a unit (UNIT_ATOM_PULL_IN_START).
starts_with=RequiredBy,WantedBy,BoundBy,UpheldBy
# A unit is unneeded only after the units that require it have stopped (unit_is_unneeded), so its stop cannot affect those.
dependencies_of_unneeded=ConsistsOf,PropagatesStopTo,$pulls_in

status() {
  properties=$(systemctl show "$unit" -p Id,LoadState,ActiveState,SubState,Result,MainPID,ControlGroup \
    -p ExecMainStartTimestamp,ExecMainStartTimestampMonotonic \
    -p ExecMainExitTimestamp,ExecMainExitTimestampMonotonic,ExecMainCode,ExecMainStatus \
    -p InactiveEnterTimestampMonotonic,TimeoutStopUSec,NRestarts,RemainAfterExit,ExecStart -p "$dependencies") || return
  # A command line can hold a secret.
  printf '%s\n' "$properties" | grep -v '^ExecStart='
  strays=
  if may_detach; then
    echo "processes=$(unit_processes 2>/dev/null | grep -c -v '^0$')"
    echo "kafkaInUnit=$(kafka_in_unit | grep -c .)"
    if sees_all_processes; then
      strays=$(stray_kafka)
      echo "strays=$(echo "$strays" | grep -c .)"
    fi
  fi
  # The stop command leaves a unit alone that is already down.
  case $(property ActiveState) in
    inactive | failed) ;;
    *)
      names=$(dependents) || return
      printf '%s\n' "dependents=$names"
      ;;
  esac
  log_recovery 2>/dev/null
  date +now=%s
  read -r boot_id </proc/sys/kernel/random/boot_id && echo "bootId=$boot_id"
  read -r seconds _ </proc/uptime && echo "uptime=$seconds"
}

property() {
  values "$1" "$properties"
}

# Takes a list of properties and the output of `systemctl show`, and prints the values of those properties.
# It starts no program, because each observation calls it several times.
values() (
  set -f
  IFS='
'
  for line in $2; do
    case ,$1, in *,"${line%%=*}",*) printf '%s\n' "${line#*=}" ;; esac
  done
)

# Prints the running services that a stop of the unit can stop too, directly or through other units.
dependents() (
  set -f
  shown=$properties self=$(property Id) stopped= unneeded=
  while :; do
    new_stopped=$(except "$self $stopped" $(unit_names "$stops_with" "$shown"))
    candidates=$(stopping_when_unneeded $(unit_names "$pulls_in" "$shown")) || exit
    new_unneeded=$(except "$self $unneeded" $candidates)
    [ -n "$new_stopped$new_unneeded" ] || break
    stopped="$stopped $new_stopped" unneeded="$unneeded $new_unneeded"
    shown=$(show "$dependencies" $new_stopped && show "$dependencies_of_unneeded" $new_unneeded) || exit
  done

  running=
  for name in $(except '' $stopped $unneeded); do
    case $name in *.service) ;; *) continue ;; esac
    case $(systemctl is-active -- "$name") in inactive | failed) ;; *) running="$running $name" ;; esac
  done
  printf '%s\n' "$running"
)

# Takes a service, and prints the units whose start also starts it, directly or through other units.
starters() (
  set -f
  found= new=$1
  while [ -n "$new" ]; do
    shown=$(show "$starts_with" $new) || exit
    new=$(except "$found" $(unit_names "$starts_with" "$shown"))
    found="$found $new"
  done
  printf '%s\n' "$found"
)

# Like values, for properties that list units. systemctl quotes a name that has a backslash.
unit_names() {
  values "$1" "$2" | sed 's/"//g; s/\\\\/\\/g'
}

# Takes a list of known units and more units, and prints each unit that is not known, once.
except() (
  known=$1
  shift
  for name; do
    case " $known " in *" $name "*) continue ;; esac
    known="$known $name"
    printf '%s ' "$name"
  done
)

# Takes a list of properties and units. Without a unit, systemctl would show the manager's properties.
show() (
  keys=$1
  shift
  [ $# -eq 0 ] || systemctl show -p "$keys" -- "$@"
)

# Takes units, and prints those with StopWhenUnneeded=yes. It does not ask whether another unit still
# needs them, because Sluice may stop that unit at the same time.
stopping_when_unneeded() {
  settings=$(show Id,StopWhenUnneeded "$@") || return
  case $settings in *StopWhenUnneeded=yes*) ;; *) return 0 ;; esac
  # An empty line separates the units.
  printf '%s\n' "$settings" | awk -v RS= '/StopWhenUnneeded=yes/' | sed -n 's/^Id=//p'
}

# The main process may be a shell that has started Kafka.
unit_processes() {
  property MainPID
  group=$(property ControlGroup)
  [ -n "$group" ] || return
  # The first path is for cgroup v2, and the second for v1.
  find "/sys/fs/cgroup$group" "/sys/fs/cgroup/systemd$group" -name cgroup.procs -exec cat {} +
}

# Matches the main class, or the program of Kafka's native image.
kafka_main='\(.*/\)\{0,1\}kafka[.]Kafka'

kafka_in_unit() {
  for pid in $(unit_processes 2>/dev/null | sort -u); do
    ! grep -q -s -z -x "$kafka_main" /proc/"$pid"/cmdline || echo "$pid"
  done
}

# Prints the Kafka processes that belong to no installed service. A container has a cgroup of its
# own, and if a unit starts Kafka with su, pam_systemd moves Kafka into a session's cgroup.
stray_kafka() {
  for pid in $(grep -l -s -z -x "$kafka_main" /proc/[0-9]*/cmdline | cut -d / -f 3); do
    # The first pattern is for cgroup v2, and the second for v1. The line of v2 comes last, and counts if it is in use.
    leaf=$(sed -n -E 's,^(0:|[0-9]+:name=systemd):.*/,,p' /proc/"$pid"/cgroup 2>/dev/null | grep . | tail -n 1)
    case $leaf in *.service) [ -e "/run/systemd/transient/$leaf" ] || continue ;; esac
    echo "$pid"
  done
}

# With the mount option hidepid, a user sees only its own processes.
sees_all_processes() {
  [ -r /proc/1/cmdline ]
}

runs_container() {
  # The first test needs no process, and rules out most units.
  case $properties in *docker* | *podman* | *nerdctl* | *nspawn*) ;; *) return 1 ;; esac
  property ExecStart | grep -q -E '[/= ]((docker|podman)(-compose)?|nerdctl|systemd-nspawn) '
}

# Succeeds if the state of the unit may say nothing about Kafka's process.
may_detach() {
  case $properties in *RemainAfterExit=yes* | *SubState=exited*) ;; *) runs_container ;; esac
}

# Kafka loads its logs on threads named log-recovery-DIRECTORY-N (KIP-831). Prints their CPU time,
# or nothing if no such thread is visible. Linux keeps 15 characters of a name: the first ones, or
# from JDK 26 both ends, as in log-rec..data-0 (JDK-8368124).
log_recovery() {
  for pid in $({ unit_processes; echo "$strays"; } | sort -u); do
    cat /proc/"$pid"/task/*/stat
  done | awk '
    /^[0-9]+ [(]log-rec(overy-|[.][.])/ {
      sub(/.*[)] /, "")   # The name of the thread may contain spaces.
      ticks += $12 + $13  # User and system time, in units of 10 ms; see proc(5).
      found = 1
    }
    END { if (found) printf "recoveryCpuMs=%.0f\n", ticks * 10 }'
}

# Takes what the roll needs: "reboot", "boot" for a reboot by another command, and "hook".
preflight() {
  node_id
  case " $* " in *boot\ *) boot_jobs ;; esac
  case " $* " in *\ hook\ *) hook_lock ;; esac
  case " $* " in *\ reboot\ *) permissions reboot ;; *) permissions ;; esac
}

# Prints the node ID of the unit's Kafka process, if the user can read that process's properties file.
node_id() {
  properties=$(systemctl show "$unit" -p MainPID,ControlGroup)
  arguments=$(process_arguments)
  path=$(properties_path "$arguments")
  {
    case $path in /*) read_file "$path" 2>/dev/null ;; esac
    # --override replaces the file's value.
    printf '\n%s\n' "$arguments" | sed 's/^--override=//'
  } | awk -F '[ \t\r=:]+' '
    { sub(/^[ \t]+/, "") }
    $1 ~ /^(node|broker)[.]id$/ { id[$1] = $2 }
    END { value = "node.id" in id ? id["node.id"] : id["broker.id"]; if (value ~ /^[0-9]+$/) print "nodeId=" value }'
}

# Prints why a hook could not take its lock, if that is so. SystemdUnit.hook names the file.
hook_lock() {
  for program in flock timeout; do
    command -v "$program" >/dev/null || echo "hookLock=$program is not installed"
  done
  [ -d "$HOME" ] && [ -w "$HOME" ] || printf '%s\n' "hookLock=$HOME is not a writable directory"
  for lock in "$HOME"/.sluice-hook-*.lock; do
    [ ! -e "$lock" ] || [ -w "$lock" ] || printf '%s\n' "hookLock=$lock is not writable"
  done
}

# Describes the unit and the properties file that the node will start with. Takes the file of the
# node's last process, which may be empty, and the services whose state to print.
inspect() {
  last_path=$1
  shift
  properties=$(systemctl show "$unit" -p Id,ActiveState,MainPID,ControlGroup,NeedDaemonReload \
    -p ExecStart,ExecStop,RootDirectory,RootImage -p "$dependencies") || return
  echo "user=$(id -un)"
  unit_files
  # Without one of these options, that script signals every Kafka process of its user.
  if ! runs_container && property ExecStop | grep kafka-server-stop | grep -q -v -E -e '--(node-id|process-role)='; then
    echo stopsEveryNode=yes
  fi
  case $(property ActiveState) in
    inactive | failed) ;;
    *) describe_dependents || return ;;
  esac
  for name; do
    states=$(show ActiveState,SubState "$name") || return
    printf '%s\n' "service:$name=$(echo "$states" | cut -d = -f 2 | tr '\n' ' ')"
  done
  startup_file
}

unit_files() {
  if [ "$(property NeedDaemonReload)" != yes ]; then
    echo unitFiles=loaded
  # Newer versions of systemd set NeedDaemonReload for every unit once any unit has been enabled.
  # init.scope has no file, so it needs a reload only in that case.
  elif [ "$(show NeedDaemonReload init.scope)" = NeedDaemonReload=yes ]; then
    echo unitFiles=unknown
  else
    echo unitFiles=edited
  fi
}

describe_dependents() (
  set -f
  names=$(dependents) || exit
  for name in $names; do
    [ "$(show Type "$name")" != Type=oneshot ] || continue
    units=$(starters "$name") || exit
    printf '%s\n' "dependent:$name=$units"
  done
)

# Prints the arguments of the unit's Kafka process, one in each line.
process_arguments() {
  pid=$(kafka_in_unit | head -n 1)
  [ -z "$pid" ] || tr '\0' '\n' 2>/dev/null </proc/"$pid"/cmdline
}

# Takes the lines of a command, and prints the first argument of Kafka (Kafka.getPropsFromArgs).
properties_path() {
  printf '%s\n' "$1" | awk '
    found && $0 != "-daemon" { print; exit }
    /(^|\/)kafka-server-start([.]sh)?$|^kafka[.]Kafka$/ { found = 1 }'
}

startup_file() {
  running=$(process_arguments)
  if runs_container || [ -n "$(property RootDirectory)$(property RootImage)" ] ||
    { [ -z "$running" ] && [ "$(property ActiveState)" = active ] && [ -n "$(stray_kafka)" ]; }; then
    echo file=container
    return
  fi
  # systemctl shows the arguments unquoted, and one of them may be a shell's script.
  configured=$(property ExecStart | sed 's/.*argv\[\]=//; s/ ; ignore_errors=.*//' | tr -s " ;<>&|)\"'"  '\n')
  path=$(properties_path "$configured")
  running_path=$(properties_path "$running")
  running_path=${running_path:-$last_path}
  # Only the process shows what a shell or systemd has made of a variable, a pattern or a tilde.
  case $path in '' | [!/]* | *[\$\`*?]*) path=$running_path ;; esac
  case $running_path in "$path "*) path=$running_path ;; esac
  case $path in
    /*) printf '%s\n' "path=$path" ;;
    *) echo file=unknown; return ;;
  esac
  printf '%s\n' "$configured" "$running" | awk '
    previous ~ /^--?override$/ || sub(/^--?override=/, "") { key = $0; sub(/=.*/, "", key); keys = keys " " key }
    { previous = $0 }
    END { print "overrides=" keys }'

  # Keeps the errors apart from the content, which goes to the script's own output.
  { errors=$({ { read_file "$path" 2>&3 || echo failed >&3; } | base64 | sed 's/^/content=/' >&4; } 3>&1); } 4>&1
  case $errors in
    *'No such file'*failed) missing_file ;;
    *'Permission denied'*failed) needs denied cat "$path"; echo file=denied ;;
    *failed) printf '%s\n' "$errors"; return 1 ;;
    *) echo file=read ;;
  esac
}

read_file() {
  # If sudo wants a password after all, the plain attempt says that the permission is missing.
  { [ ! -r "$1" ] && [ "$(id -u)" != 0 ] && sudo_allows cat "$1" && sudo -n cat "$1"; } || cat "$1"
}

missing_file() {
  case $(systemctl is-system-running) in
    # sshd can be up before the file's disk is mounted.
    initializing | starting) echo 'the host has not finished booting'; return 1 ;;
  esac
  # systemd deletes a RuntimeDirectory= and a PrivateTmp= when their unit stops.
  case $path in /run/* | /var/run/* | /tmp/* | /var/tmp/*) echo file=generated ;; *) echo file=missing ;; esac
}

# Takes log directories, and prints INDEX=DIRECTORY_ID for each one whose meta.properties it can read.
directory_ids() {
  index=0
  for directory; do
    file=$directory/meta.properties
    if properties=$(cat "$file" 2>/dev/null || as_root cat "$file" 2>/dev/null); then
      echo "$index=$(printf '%s\n' "$properties" | sed -n 's/^directory[.]id=//p')"
    fi
    index=$((index + 1))
  done
}

# Prints the jobs that keep the boot from finishing, or nothing if it has finished.
boot_jobs() {
  case $(systemctl is-system-running) in
    running | degraded) ;;
    *) echo "jobs=$(systemctl list-jobs --no-legend | awk '$4 == "running" { printf "%s ", $2 }')" ;;
  esac
}

# Takes log directories, and prints INDEX=temporary for each one that is under /tmp or in memory.
temporary_directories() {
  index=0
  for directory; do
    case $directory/ in /tmp/*) echo "$index=temporary" ;; esac # It may be a link to a disk.
    # The mount table needs no access to the directory. Of two mounts on one path, the later one counts.
    path=$(readlink -m "$directory") awk -v key="$index" '
      { mount = $2; gsub(/\\040/, " ", mount); sub(/\/?$/, "/", mount) }
      index(ENVIRON["path"] "/", mount) == 1 && length(mount) >= longest { longest = length(mount); type = $3 }
      END { if (type ~ /^(tmpfs|ramfs)$/ || index(ENVIRON["path"] "/", "/tmp/") == 1) print key "=temporary" }
    ' /proc/self/mounts || return
    index=$((index + 1))
  done
}

# The guide's sudoers example allows exactly this command. One start of Kafka logs about 1,000 lines.
journal_options='-n 2000 -o cat --no-pager'

# Without the permission, journalctl may succeed and print nothing.
user_can_read_journal() {
  [ "$(id -u)" = 0 ] || [ -n "$(journalctl --system -q -n 1 2>/dev/null)" ]
}

# Prints the last errors in the unit's journal, and its last lines.
log() {
  if user_can_read_journal; then
    journal=$(journalctl -u "$unit" $journal_options) || return
  elif ! journal=$(sudo -n journalctl -u "$unit" $journal_options 2>/dev/null); then
    needs journal journalctl -u "$unit" $journal_options
    return
  fi
  # Stack frames, the lines of a shutdown, the renewals of Sluice's lock and its Kerberos logins would push the error
  # out of a plain tail.
  journal=$(printf '%s\n' "$journal" |
    grep -v -E '^[[:space:]]|sluice-roll-(lock|mark)|Quota types enabled|Successfully authenticated client')
  errors='(^|[^A-Z_])(ERROR|FATAL)[^A-Z_]|^(Caused by|Error|Exception|Invalid|Unrecognized)'
  {
    printf '%s\n' "$journal" | grep -n -A 1 -E "$errors" | grep -v '^--' | tail -n 9
    printf '%s\n' "$journal" | grep -n '' | tail -n 5
  } | sort -n -u | sed 's/^[0-9]*./log=/' | cut -c 1-1000
}

# Prints each command that a roll needs, but that the user may not run. Takes "reboot" if the roll
# reboots the host.
permissions() {
  [ "$(id -u)" != 0 ] || return 0
  if sudo -n -l 2>&1 >/dev/null | grep -q 'must have a tty'; then
    echo "tty=Defaults:$(id -un) !requiretty"
    return
  fi
  sudo_allows systemctl stop "$unit" || needs stop systemctl stop "$unit"
  sudo_allows systemctl start "$unit" || needs start systemctl start "$unit"
  [ "${1:-}" != reboot ] || sudo_allows systemctl reboot || needs reboot systemctl reboot
  user_can_read_journal || sudo_allows journalctl -u "$unit" $journal_options ||
    needs journal journalctl -u "$unit" $journal_options
}

sudo_allows() {
  sudo -n -l "$@" >/dev/null 2>&1 || return
  # That test also passes for a command that needs a password. So a rule without a password must
  # name the command, or be a general one: ALL, a directory, the bare program, or a pattern.
  rules=$(sudo -n -l | grep -E 'NOPASSWD:|!authenticate|exempt_group')
  printf '%s\n' "$rules" | grep -q -E "$1 $2|( ALL|/|$1)(,|\$)|[*?^[]|!authenticate|exempt_group"
}

# Takes a key and a command, and prints the command as a sudoers file must name it.
needs() {
  key=$1 program=$(command -v "$2" || echo "$2")
  shift 2
  printf '%s\n' "$key=$program $*"
}

"$question" "$@" </dev/null
