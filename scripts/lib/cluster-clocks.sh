# Gives each process of a cluster its own adjustable wall clock, using libfaketime. Source this file after
# cluster-layout.sh; it uses dir, say and fail of scripts/cluster.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/cluster

# Prints the library, or nothing.
clock_library() {
  local path
  for path in /usr/lib/*/faketime/libfaketime.so.1 /usr/lib64/faketime/libfaketime.so.1 /usr/lib/faketime/libfaketime.so.1; do
    [ ! -f "$path" ] || { echo "$path"; return 0; }
  done
}

# Fails with the reason if this machine does not support --clocks.
clocks_usable() {
  [ -n "$(clock_library)" ] || { say "--clocks needs libfaketime ($here/faults/install)"; return 1; }
}

# Adds to `preloaded` and `process_env` what gives a process its own wall clock. The monotonic clock stays correct.
# Without the last variable libfaketime mistakes the clock of the JVM's timed waits, and they return immediately.
clock_of() { # process
  [ "$s_clocks" = yes ] || return 0
  [ -f "$dir/$1/clock" ] || echo +0 >"$dir/$1/clock"
  preloaded+=${preloaded:+:}$(clock_library)
  process_env+=("FAKETIME_TIMESTAMP_FILE=$dir/$1/clock" FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1
    FAKETIME_FORCE_MONOTONIC_FIX=0)
}

# Shifts clocks by a number of seconds, such as +3600 or -60, or runs them at another rate, such as x2.
set_clocks() { # how, processes
  [ "$s_clocks" = yes ] || fail "$command needs a cluster that was created with --clocks" 2
  local how=$1 id rate=''
  shift
  case "$how" in
    [+-][0-9]*) ;;
    x[0-9]*) rate=${how#x} ;;
    *) fail "clock needs seconds such as +3600 or -60, or a rate such as x2, got '$how'" 2 ;;
  esac
  for id in "$@"; do
    end_rate "$id"
    if [ -z "$rate" ]; then
      write_clock "$id" "$how"
    else
      is_running "$id" || fail "$id is not running"
      : >"$dir/$id/clock.rate"
      (run_at "$id" "$rate") >/dev/null 2>&1 </dev/null 9>&- &
      echo $! >"$dir/$id/clock.rate"
    fi
  done
}

write_clock() { # process, seconds
  printf '%s\n' "$2" >"$dir/$1/clock.new"
  mv "$dir/$1/clock.new" "$dir/$1/clock"
}

# Emulates a rate by shifting the clock in small steps, until the rate is reset or the process exits. With libfaketime's
# own rates some JVM threads wait for minutes, because it treats the clock of their timed waits as a faked one.
run_at() { # process, rate
  local whole=${2%%.*} part=${2#"${2%%.*}"} begin more sign
  part=${part#.}000
  begin=$(date +%s%3N)
  while [ -e "$dir/$1/clock.rate" ] && is_running "$1"; do
    more=$((($(date +%s%3N) - begin) * (10#$whole * 1000 + 10#${part:0:3} - 1000) / 1000))
    sign=+
    [ $more -ge 0 ] || { sign=-; more=$((-more)); }
    write_clock "$1" "$(printf '%s%d.%03d' "$sign" $((more / 1000)) $((more % 1000)))"
    sleep 0.2
  done
}

end_rate() { # process
  local pid tries
  { read -r pid <"$dir/$1/clock.rate"; } 2>/dev/null || return 0
  rm -f "$dir/$1/clock.rate"
  # Wait for the background loop, whose last write could overwrite the next setting.
  for ((tries = 0; tries < 100; tries++)); do
    kill -0 "$pid" 2>/dev/null || return 0
    sleep 0.05
  done
}
