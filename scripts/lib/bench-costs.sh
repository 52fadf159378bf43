# shellcheck shell=bash
# shellcheck disable=SC2154 # the options and the other functions come from scripts/bench
# scripts/bench costs: measures one system at a time, so that the CPU time and the writes of its servers are its own.

kill_now() { # pids
  local pid
  kill -KILL "$@"
  for pid; do wait "$pid" || tail --pid="$pid" -s 0.05 -f /dev/null; done 2>/dev/null
}

# Appends the rates of redis-benchmark against the first server.
redis_step() { # system, redis:CONNECTIONS:DEPTH
  local connections depth
  IFS=: read -r _ connections depth <<<"$2"
  redis-benchmark -p $((base_port + 4)) -t set,get -c "$connections" -P "$depth" -n 60000 -r "$keys" -d "$value_bytes" --csv \
    | awk -F '"' -v name="$1" -v step="$connections:$depth" \
      '$2 ~ /^[SG]ET$/ { printf "%-16s %-12s %8s %8.0f\n", name, $2 ":" step, "-", $4 }' >>"$out/costs.txt"
}

# Kills all servers and starts them again. Uses and sets the variables of costs_of.
restart_step() {
  kill_now "${servers[@]}"
  pids["$system"]=''
  echo restart >&"${requests[$system]}"
  "start_${system%-*}" "$system" "$base_port"
  read -r -a servers <<<"${pids[$system]}"
  pids["$system"]+=" $generator"
}

# Kills the leader, and appends the time until another member has accepted a put. Uses and sets the variables of costs_of.
failover_step() {
  local members k began
  IFS=, read -r -a members <<<"$endpoints"
  for k in 0 1 2 ''; do
    [ -n "$k" ] || fail "$system has no leader"
    ! curl -s "${members[k]}/v3/maintenance/status" -d '{}' | grep -qP '"member_id":\s*"(\d+)".*"leader":\s*"\1"' || break
  done
  began=$(date +%s%3N)
  kill -KILL "${servers[k]}"
  unset 'servers[k]'
  until curl -sf -m 0.3 -o /dev/null "${members[k - 1]}/v3/kv/put" -d '{"key": "YQ=="}'; do
    [ $(($(date +%s%3N) - began)) -lt 60000 ] || fail "$system accepted no put after the failover"
  done
  echo "$system: a put succeeded $(($(date +%s%3N) - began)) ms after the leader was killed" >>"$out/disks.txt"
}

# Prints the MiB of a system's data every two seconds, for as long as a process runs.
sample_disk() { # system, pid
  while kill -0 "$2" 2>/dev/null; do
    du -sm "$out/data/$1" 2>/dev/null || true # files come and go
    sleep 2
  done
}

# Passes steps to the load generator. Uses the variables of costs_of.
generator_steps() { # steps
  local step
  for step; do
    # A client of RheaKV starts several thread pools, so it is meant to be shared.
    [[ $system != rheakv-* || $step == load || $step == fill || $step == *:1 ]] || continue
    echo "$step ${servers[*]}" >&"${requests[$system]}"
    await_generator "$system"
  done
}

warm_step() { # the later steps
  local began=$SECONDS loads
  mapfile -t loads < <(tr , '\n' <<<"$1" | awk '!/^(put|get):/ { exit } !seen[$0]++')
  [ ${#loads[@]} -gt 0 ] || fail "a put or get step must follow the step warm" 2
  warm_until_compiled "$system" generator_steps "${loads[@]}"
  printf '%-16s %-12s %8s\n' "$system" warm $((SECONDS - began)) >>"$out/costs.txt"
}

# Splits each shard once before any is split again.
split_step() { # number of shards
  local count shard began=$SECONDS
  count=$("$here/ringkv" shard list --endpoints "$endpoints" | grep -c '^ *[0-9]')
  for ((; count < $1; count *= 2)); do
    for ((shard = 1; shard <= count && count + shard <= $1; shard++)); do echo "shard split $shard --wait"; done
  done | "$here/ringkv" shell --endpoints "$endpoints" >>"$out/logs/$system-split.log" 2>&1 || fail "a split failed; logs are in $out/logs"
  printf '%-16s %-12s %8s\n' "$system" "split:$1" $((SECONDS - began)) >>"$out/costs.txt"
}

costs_of() { # system
  local system=$1 servers generator sampler step device later=$steps,
  [[ $steps != *warm* || $system == ringkv-baseline ]] || local -x RINGKV_JIT=${RINGKV_JIT:-default}
  device=/sys/dev/block/$(findmnt -rno MAJ:MIN -T "$out/data" | tail -n 1)/stat
  "start_${system%-*}" "$system" "$base_port"
  read -r -a servers <<<"${pids[$system]}"
  start_generator "$system" CostGenerator "$keys" "$out/costs.txt" "$warm_up" "$window" "$value_bytes" \
    "$device" "${memory:+random}"
  generator=$!
  sample_disk "$system" "$generator" >"$out/logs/$system-disk.log" &
  sampler=$!
  await_generator "$system"
  for step in ${steps//,/ }; do
    say "$system: $step"
    later=${later#*,}
    case "$system,$step" in
      ringkv-*,redis:*) redis_step "$system" "$step"; continue ;;
      ringkv-*,restart) restart_step ;;
      *etcd,failover) failover_step; break ;;
      *,settle) settle_step; continue ;;
      *,warm) warm_step "$later"; continue ;;
      ringkv-*,split:*) split_step "${step#*:}"; continue ;;
      *,split:*) break ;;
      ringkv-baseline,wipe | ringkv-baseline,backup) continue ;;
      ringkv-*,wipe) wipe_step ;;
      ringkv-*,backup) backup_step; continue ;;
      ringkv-*,queue) generator_steps queue; continue ;;
      *,failover | *,redis:* | *,restart | *,wipe | *,backup | *,queue) continue ;;
      *) generator_steps "$step"; continue ;;
    esac
    await_generator "$system"
  done
  kill_now "$generator" "${servers[@]}"
  wait "$sampler"
  echo "$system: at most $(cut -f 1 "$out/logs/$system-disk.log" | sort -n | tail -n 1) MiB on the disks of all servers" >>"$out/disks.txt"
  [ -z "$memory" ] || rm -rf "${out:?}/data/$system" # the next one needs the space
  sync -f "$out/data" # or the next system would be charged for these writes
}

costs() {
  local systems system
  IFS=, read -r -a systems <<<"${chosen:-ringkv-default,${peers/rheakv/rheakv-6}}"
  [[ ${systems[*]} != *etcd* ]] || install_etcd
  if [[ $steps == *redis:* ]]; then
    command -v redis-benchmark >/dev/null || fail "a redis step needs the program redis-benchmark" 2
    export RINGKV_RESP_PORT=+4
  fi
  if [ -n "$baseline" ]; then
    build_baseline
    [[ ${systems[*]} == *baseline* ]] || systems+=(ringkv-baseline)
  fi
  for system in "${systems[@]}"; do costs_of "$system"; done
  {
    versions "${systems[*]}"
    echo "3 servers and the client on $(nproc) cores, fsync on${memory:+, $memory of memory each}; $keys keys of 16 bytes, values of $value_bytes bytes; costs of all servers together"
    cat "$out/costs.txt" "$out/disks.txt"
  } | tee "$out/report.txt"
  awk 'NR > 1 && $8 > 0 { exit 8 }' "$out/costs.txt"
}
