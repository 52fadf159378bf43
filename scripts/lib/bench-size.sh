# shellcheck shell=bash
# shellcheck disable=SC2154 # the options and the other functions come from scripts/bench
# scripts/bench costs --memory: servers in memory cgroups, and the steps that only matter with much data.

# Prints the directory of the cgroup of one server. With cgroup version 2, only a child of the root may limit memory here.
cgroup_of() { # number of the server
  if [ -d /sys/fs/cgroup/memory ]; then
    echo "/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/ringkv-bench-$$-$1"
  else
    echo "/sys/fs/cgroup/ringkv-bench-$$-$1"
  fi
}

# Moves this subshell into the cgroup of a server, so that its page cache counts towards the limit too.
limit_memory() { # number of the server
  local cgroup file=memory.max
  cgroup=$(cgroup_of "$1")
  [ ! -d /sys/fs/cgroup/memory ] || file=memory.limit_in_bytes
  { mkdir -p "$cgroup" && echo "$memory" >"$cgroup/$file" && echo "$BASHPID" >"$cgroup/cgroup.procs"; } \
    || fail "--memory needs the right to create the cgroup $cgroup"
}

remove_cgroups() {
  local k
  for k in 1 2 3; do rmdir "$(cgroup_of $k)" 2>/dev/null || true; done
}

home_of() { if [ "$1" = ringkv-baseline ]; then echo "$baseline_home"; else echo "$RINGKV_HOME"; fi; }
ringkv_of() { RINGKV_HOME=$(home_of "$1") "$(home_of "$1")/bin/ringkv" "${@:2}"; } # system, arguments

# RINGKV_CLUSTER_PROCESSES tells the launcher that the nodes share the cores, as scripts/cluster does.
launch_node() { # system, number
  launch "$1" "$2" env "RINGKV_HOME=$(home_of "$1")" RINGKV_LOG_LEVEL=INFO RINGKV_CLUSTER_PROCESSES=3 "$(home_of "$1")/bin/ringkv" node \
    --label "n$2" --data "$out/data/$1/n$2" --base-port $((base_port + 10 * $2)) --peers "$endpoints"
}

# scripts/cluster would start all nodes in one cgroup.
start_limited_nodes() { # system
  local k
  claim_ports "$base_port"
  for k in 1 2 3; do launch_node "$1" $k; done
}

# Waits until merges and snapshots have ended: the servers' disk gets less than 1 MiB in three seconds.
settle_step() {
  local before=-4096 now began=$SECONDS
  while read -r _ _ _ _ _ _ now _ <"$device" && [ $((now - before)) -gt 2048 ] && [ $((SECONDS - began)) -lt 300 ]; do
    before=$now
    sleep 3
  done
  echo "$system: $(du -sm "$out/data/$system" | cut -f 1) MiB on the disks of all servers, settled after $((SECONDS - began)) s" >>"$out/disks.txt"
}

# Kills the third node, and starts it again. Uses and sets the variables of costs_of.
restart_third() { # command to run in between
  kill_now "${servers[2]}"
  pids["$system"]=${pids[$system]/ ${servers[2]}/}
  "$@"
  launch_node "$system" 3
  servers[2]=$!
}

holds_mib() { [ "$(du -sm "$out/data/$system/n3" 2>/dev/null | cut -f 1)" -ge "$1" ] 2>/dev/null; }

# Empties a node under writes, and kills it again when it has a third of its data back. The row ends when it is whole.
wipe_step() {
  echo "paced ${servers[*]:0:2}" >&"${requests[$system]}"
  sleep 8
  restart_third rm -rf "$out/data/$system/n3"
  until holds_mib $((keys * value_bytes / 3 >> 20)); do sleep 2; done
  restart_third true
  until holds_mib $((keys * value_bytes >> 20)); do sleep 2; done
  ringkv_of "$system" wait --for replicated --endpoints "$endpoints" --timeout 30m --quiet
  touch "$out/costs.txt.stop"
}

# Makes a full backup, overwrites 1 % of the keys, and makes an incremental one.
backup_step() {
  local backups=$out/data/backups began=$SECONDS full
  ringkv_of "$system" backup create "$backups/full" --endpoints "$endpoints" >&2
  full="$(du -sm "$backups/full" | cut -f 1) MiB in $((SECONDS - began)) s"
  generator_steps change
  began=$SECONDS
  ringkv_of "$system" backup create "$backups/changes" --base "$backups/full" --endpoints "$endpoints" >&2
  echo "$system: full backup $full; after 1 % of the keys changed $(du -sm "$backups/changes" | cut -f 1) MiB in $((SECONDS - began)) s" >>"$out/disks.txt"
  rm -rf "$backups"
}
