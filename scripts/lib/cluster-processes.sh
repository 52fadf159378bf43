# Starts, finds, signals and waits for the processes of a cluster. Source this file after cluster-layout.sh; it uses
# root, dir, ringkv, timeout, say and fail of scripts/cluster.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/cluster

# Sets `found` to the pid of a process, or to nothing, and `found_state` to its state as ps shows it. Both the pid and
# the start time must match the pid file, so that a reused pid is never touched. Avoids forking where there is /proc,
# because it is polled for many processes.
find_pid() { # process
  local pid='' started='' stat fields
  found=''
  { read -r pid started <"$dir/$1/pid"; } 2>/dev/null || return 0
  [ -n "$pid" ] && [ -n "$started" ] || return 0
  if { read -r stat <"/proc/$pid/stat"; } 2>/dev/null; then
    # The command name may hold blanks and parentheses; the start time is the 20th field after it.
    read -r -a fields <<<"${stat##*) }"
    found_state=${fields[0]} stat=${fields[19]}
  elif [ ! -d /proc/self ] && stat=$(LC_ALL=C TZ=UTC ps -o state= -o lstart= -p "$pid" 2>/dev/null); then
    read -r -a fields <<<"$stat"
    found_state=${fields[0]} stat=${fields[*]:1}
  else
    return 0
  fi
  [[ $found_state == Z* ]] || [ "$stat" != "$started" ] || found=$pid
}

is_running() { # process
  find_pid "$1"
  [ -n "$found" ]
}

# Sets `arguments` to the command line of a process.
command_line_of() { # process
  local id=$1 k=${1#?} members server
  read -r -a server <<<"${CLUSTER_SERVER_COMMAND:-server}"
  if [ "$s_instructions" = yes ]; then
    [ "${server[0]}" = lab ] || server=(lab server)
    server+=(--delivery "$dir/$id/delivery")
  fi
  case "$id" in
    m*)
      arguments=(manager --label "$id" --data "$(data_of "$id")" --base-port "$(manager_port "$k")")
      shorten_manager_timeouts
      # The initial managers bootstrap the cluster. Later ones, and those that were wiped, join as standbys.
      if [ "$k" -gt "$s_managers" ] || [ -e "$dir/$id/wiped" ]; then arguments+=(--join "$(endpoints)"); fi
      ;;
    n*)
      if [ "${server[0]}" = lab ]; then server[1]=node; else server[0]=node; fi
      arguments=("${server[@]}" --label "$id" --data "$(data_of "$id")" --base-port "$(server_port "$k")")
      shorten_manager_timeouts
      # Nodes that only join form no cluster, so that a restore can bootstrap them.
      if [ "$k" -gt "$s_servers" ] || [ -n "$restore" ]; then
        arguments+=(--join "$(endpoints)")
      else
        arguments+=(--peers "$(first_addresses n "$s_servers")")
        [ -z "$s_shards" ] || arguments+=(--initial-shards "$s_shards")
        [ -z "$s_auto_split" ] || arguments+=(--initial-auto-split "$s_auto_split")
        [ -z "$s_replication_factor" ] || arguments+=(--initial-replication-factor "$s_replication_factor")
      fi
      ;;
    s*) arguments=("${server[@]}" --label "$id" --data "$(data_of "$id")" --base-port "$(server_port "$k")" --join "$(manager_addresses)") ;;
    p*)
      members=$(members_of "$id" | tr '\n' ',')
      # A process is a zone: where there are enough, none holds two replicas of a shard.
      arguments=(servers --members "${members%,}" --data "$(data_of "$id")" --join "$(manager_addresses)" --zone "$id"
        --base-port "$(port_of "${members%%,*}")")
      ;;
  esac
  [ -z "$s_network" ] || [ "$s_nodes" = yes ] || arguments+=(-D "listen-host=$(host_of "$id")")
  add_tls_settings
  [ "$s_disks" != yes ] || arguments+=(-D "boot-id-file=$dir/$id/boot-id")
  # A server beside others that have zones must not be the only one without.
  case "$id" in s*) [ "$s_per_jvm" = 1 ] || arguments+=(--zone "$id") ;; esac
  [ "$s_servers" -le 8 ] || slow_down_heartbeats "$id"
}

shorten_manager_timeouts() { # adds to `arguments`
  set_default down-after RINGKV_DOWN_AFTER 10s
  set_default member.replace-after RINGKV_MEMBER_REPLACE_AFTER 10s
  # After a cancelled move the manager backs off for ten times this value, by default for the rest of most runs.
  [ "$s_instructions" = no ] || set_default operation.retry-after RINGKV_OPERATION_RETRY_AFTER 2s
}

# Many servers on one machine get little CPU each, so they send heartbeats less often.
slow_down_heartbeats() { # process; adds to `arguments`
  set_default raft.election-timeout-min RINGKV_RAFT_ELECTION_TIMEOUT_MIN 1s
  set_default raft.election-timeout-max RINGKV_RAFT_ELECTION_TIMEOUT_MAX 2s
  case "$1" in
    m*) ;;
    *)
      set_default manager.heartbeat RINGKV_MANAGER_HEARTBEAT 1s
      set_default stale-reads.freshness RINGKV_STALE_READS_FRESHNESS 5s
      ;;
  esac
}

set_default() { # key, variable, value
  [ -n "${!2:-}" ] || arguments+=(-D "$1=$3")
}

# Servers warn of the settings of managers, and vice versa. A name that neither knows is kept, so that both warn of it.
unset_foreign_settings() { # process
  local own=$root/conf/server.yaml other=$root/conf/manager.yaml name line
  case "$1" in n*) return 0 ;; m*) own=$root/conf/manager.yaml other=$root/conf/server.yaml ;; esac
  for name in $(environment_names); do
    line="^# Environment: $name(;|\$)"
    if grep -qsE "$line" "$other" && ! grep -qsE "$line" "$own"; then unset "$name"; fi
  done
}

# Each process would otherwise size its heap as if it were alone on the machine or in the container.
share_memory() {
  local memory_limit count
  count=$(all_processes | wc -l)
  export RINGKV_CLUSTER_PROCESSES=$((count))
  find_memory_limit
  [ -n "$memory_limit" ] && [ -z "${RINGKV_MEMORY:-}" ] || return 0
  export RINGKV_MEMORY=$((memory_limit / count))m
}

launch() { # process: start it unless it runs
  local id=$1 arguments small=${RINGKV_SMALL:-} session=(setsid) within=() preloaded='' process_env=()
  ! is_running "$id" || return 0
  mkdir -p "$dir/$id"
  rm -f "$dir/$id/pid"
  command_line_of "$id"
  connect "$id"
  attach_disk "$id"
  clock_of "$id"
  syncs_of "$id"
  [ -z "$preloaded" ] || process_env=(env "LD_PRELOAD=$preloaded" "${process_env[@]}")
  [ -z "$s_network" ] || within=(nsenter "--net=/run/netns/$(namespace_of "$id")")
  [ $((s_servers / s_per_jvm)) -le 8 ] || small=yes
  # The child writes its pid file before it execs, so that an interrupted `up` leaves no unknown process. Its own
  # session keeps the terminal's Ctrl-C away from it. Without setsid, job control gives it a process group of its own.
  command -v setsid >/dev/null 2>&1 || { session=(); set -m; }
  (
    exec 9>&- # the lock of this script is not inherited
    [ ${#session[@]} -gt 0 ] || trap '' HUP
    unset_foreign_settings "$id"
    unset RINGKV_TLS_CA RINGKV_TLS_CERT RINGKV_TLS_KEY RINGKV_KEY RINGKV_DEFAULT_KEY # of clients, or of another cluster
    share_memory
    [ -z "$small" ] || export RINGKV_SMALL=$small
    # shellcheck disable=SC2016
    exec "${session[@]}" bash -c '
      file=$1; shift
      stat=$(cat /proc/$$/stat 2>/dev/null) && { set -f; fields=(${stat##*) }); started=${fields[19]}; } \
        || { fields=($(LC_ALL=C TZ=UTC ps -o lstart= -p $$)); started=${fields[*]}; }
      echo "$$ $started" >"$file.new" && mv "$file.new" "$file"
      exec "$@"
    ' launch "$dir/$id/pid" "${within[@]}" "${process_env[@]}" "$ringkv" "${arguments[@]}"
  ) </dev/null >>"$dir/$id/log" 2>&1 &
  disown
  set +m
}

# Whether the process has ended because its member is no part of the cluster any more.
was_removed() { # process
  ! is_running "$1" && tail -n 5 "$dir/$1/log" 2>/dev/null | grep -qE '^(SERVER|MANAGER)_REMOVED: '
}

await_pid_file() { # process: until the child has written its pid file, for at most 10 s
  local deadline=$((SECONDS + 10))
  until [ -s "$dir/$1/pid" ]; do
    [ $SECONDS -lt $deadline ] || { show_end_of_log "$1"; fail "$1 did not start"; }
    sleep 0.05
  done
}

show_end_of_log() {
  [ -s "$dir/$1/log" ] || return 0
  say "--- last lines of $dir/$1/log"
  tail -n 12 "$dir/$1/log" >&2
}

signal() { # name, process
  is_running "$2" || { say "$2 is not running"; return 1; }
  kill "-$1" "$found"
}

await_end() { # process
  local deadline=$((SECONDS + timeout))
  while is_running "$1"; do
    if [ $SECONDS -ge $deadline ]; then
      signal QUIT "$1" || true
      say "$1 did not stop within $timeout s, and dumps its threads into its log (kill -9 it: ${scripts}cluster kill $1)"
      return 1
    fi
    sleep 0.05
  done
}

stop_processes() { # processes: gracefully, all at once, then wait
  local id result=0 signalled=()
  for id in "$@"; do
    if is_running "$id"; then
      # A paused process cannot handle SIGTERM.
      signal CONT "$id" || true
      signal TERM "$id" && signalled+=("$id")
    fi
  done
  for id in "${signalled[@]}"; do await_end "$id" || result=1; done
  return $result
}

# Limits processes to a percentage of their running time for some seconds, by pausing them for the rest of every 200 ms.
starve() { # percent, seconds, processes
  need_number starve "$1"
  need_number starve "$2"
  [ "$1" -lt 100 ] || fail "starve needs less than 100 percent, got $1" 2
  local run pause end=$((SECONDS + $2)) id pids=()
  run=$(printf '0.%03d' $((2 * $1))) pause=$(printf '0.%03d' $((200 - 2 * $1)))
  shift 2
  for id in "$@"; do
    is_running "$id" || fail "$id is not running"
    pids+=("$found")
  done
  # Resume them however this script ends.
  # shellcheck disable=SC2064
  trap "kill -CONT ${pids[*]} 2>/dev/null || true" EXIT
  while [ $SECONDS -lt $end ]; do
    kill -STOP "${pids[@]}"
    sleep "$pause"
    kill -CONT "${pids[@]}"
    sleep "$run"
  done
}

# Sets the delivery mode of the manager's instructions. Servers read it before each heartbeat.
set_delivery() { # how, processes
  [ "$s_instructions" = yes ] || fail "deliver needs a cluster that was created with --instructions" 2
  local how=$1 id
  shift
  case "$how" in
    prompt | held | late | repeated) ;;
    *) fail "deliver needs prompt, held, late or repeated, got '$how'" 2 ;;
  esac
  for id in "$@"; do
    printf '%s\n' "$how" >"$dir/$id/delivery.new"
    mv "$dir/$id/delivery.new" "$dir/$id/delivery"
  done
}

# Runs a program that waits for processes, and ends it as soon as one of them exits, because it could wait indefinitely.
unless_dead() { # processes, --, program, arguments
  local id waiting watched=()
  while [ "$1" != -- ]; do watched+=("$1"); shift; done
  shift
  "$@" <&0 &
  waiting=$!
  # A background process does not receive Ctrl-C.
  trap 'kill "$waiting" 2>/dev/null; exit 130' INT TERM
  while kill -0 "$waiting" 2>/dev/null; do
    for id in "${watched[@]}"; do
      # A member that was removed while it was down learns that only now, which is no failure of `up`.
      if ! is_running "$id" && ! { [ "$command" = up ] && was_removed "$id"; }; then
        kill "$waiting" 2>/dev/null || true
        wait "$waiting" 2>/dev/null || true
        trap - INT TERM
        return 1
      fi
    done
    sleep 0.2
  done
  trap - INT TERM
  wait "$waiting"
}

report_dead() { # processes: after a failed wait: names those that exited, and shows the end of their logs
  local id
  for id in "$@"; do
    if ! is_running "$id"; then
      say "$id is not running"
      show_end_of_log "$id"
    fi
  done
}

# Whether enough managers run for a majority of the initial group size. Only the cluster knows the current members.
majority_of_managers_runs() {
  local id running=0
  for id in $(all_ids | grep '^[mn]'); do ! is_running "$id" || running=$((running + 1)); done
  if [ "$s_nodes" = yes ]; then [ "$running" -ge $((s_servers < 3 ? 1 : 2)) ]; else [ $((2 * running)) -gt "$s_managers" ]; fi
}
