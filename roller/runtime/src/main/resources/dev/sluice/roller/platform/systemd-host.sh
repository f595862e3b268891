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
  systemctl show "$unit" -p Id,LoadState,ActiveState,SubState,Result,MainPID \
    -p ExecMainStartTimestamp,ExecMainStartTimestampMonotonic \
    -p ExecMainExitTimestamp,ExecMainCode,ExecMainStatus || return
  date +now=%s
  read -r seconds _ </proc/uptime && echo "uptime=$seconds"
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
