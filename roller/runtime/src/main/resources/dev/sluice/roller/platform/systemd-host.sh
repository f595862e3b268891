# Answers the roller's questions about Kafka's systemd unit. It changes nothing on the host.
#
# The roller pipes this file to `ssh HOST sh -s QUESTION UNIT [ARGUMENT...]`. Each question is a
# function. Answers are key=value lines, which sets them apart from what a login script prints.

question=$1 unit=$2
shift 2
# Older versions of systemctl lack --timestamp, and print the local time.
export TZ=UTC LC_ALL=C

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi
}

status() {
  properties=$(systemctl show "$unit" -p Id,LoadState,ActiveState,SubState,Result,MainPID,ControlGroup \
    -p ExecMainStartTimestamp,ExecMainStartTimestampMonotonic \
    -p ExecMainExitTimestamp,ExecMainExitTimestampMonotonic,ExecMainCode,ExecMainStatus \
    -p InactiveEnterTimestampMonotonic,TimeoutStopUSec,NRestarts) || return
  printf '%s\n' "$properties"
  log_recovery 2>/dev/null
  date +now=%s
  read -r seconds _ </proc/uptime && echo "uptime=$seconds"
}

property() {
  printf '%s\n' "$properties" | sed -n "s/^$1=//p"
}

# The main process may be a shell that has started Kafka.
unit_processes() {
  property MainPID
  group=$(property ControlGroup)
  [ -n "$group" ] || return
  # The first path is for cgroup v2, and the second for v1.
  find "/sys/fs/cgroup$group" "/sys/fs/cgroup/systemd$group" -name cgroup.procs -exec cat {} +
}

# Kafka loads its logs on threads named log-recovery-DIRECTORY-N (KIP-831). Prints their CPU time,
# or nothing if no such thread is visible.
log_recovery() {
  for pid in $(unit_processes | sort -u); do
    cat /proc/"$pid"/task/*/stat
  done | awk '
    /^[0-9]+ [(]log-recovery-/ {
      sub(/.*[)] /, "")   # The name of the thread may contain spaces.
      ticks += $12 + $13  # User and system time, in units of 10 ms; see proc(5).
      found = 1
    }
    END { if (found) printf "recoveryCpuMs=%.0f\n", ticks * 10 }'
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

log() {
  set -- journalctl -u "$unit" -n 50 -o cat --no-pager
  as_root "$@" 2>/dev/null || "$@"
}

"$question" "$@" </dev/null
