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
  redis-benchmark -p $((base_port + 4)) -t set,get -c "$connections" -P "$depth" -n 60000 -r "$keys" -d 128 --csv \
    | awk -F '"' -v name="$1" -v step="$connections:$depth" \
      '$2 ~ /^[SG]ET$/ { printf "%-16s %-12s %8s %8.0f\n", name, $2 ":" step, "-", $4 }' >>"$out/costs.txt"
}

costs_of() { # system
  local system=$1 servers generator step
  "start_${system%-*}" "$system" "$base_port"
  read -r -a servers <<<"${pids[$system]}"
  start_generator "$system" CostGenerator "$keys" "$out/costs.txt" "$warm_up" "$window"
  generator=$!
  await_generator "$system"
  for step in load ${steps//,/ }; do
    if [[ $step == redis:* ]]; then
      [[ $system != ringkv-* ]] || redis_step "$system" "$step"
      continue
    fi
    # A client of RheaKV starts several thread pools, so it is meant to be shared.
    [[ $system != rheakv-* || $step == load || $step == *:1 ]] || continue
    say "$system: $step"
    echo "$step ${servers[*]}" >&"${requests[$system]}"
    await_generator "$system"
  done

  say "$system: restart"
  kill_now "${servers[@]}"
  echo "$system: $(du -sm "$out/data/$system" | cut -f 1) MiB on the disks of all servers" >>"$out/disks.txt"
  pids["$system"]=$generator
  echo restart >&"${requests[$system]}"
  "start_${system%-*}" "$system" "$base_port"
  await_generator "$system"
  read -r -a servers <<<"${pids[$system]}"
  kill_now "${servers[@]}"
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
    systems+=(ringkv-baseline)
  fi
  for system in "${systems[@]}"; do costs_of "$system"; done
  {
    versions "${systems[*]}"
    echo "3 servers and the client on $(nproc) cores, fsync on; $keys keys of 16 bytes, values of 128 bytes; costs of all servers together"
    cat "$out/costs.txt" "$out/disks.txt"
  } | tee "$out/report.txt"
  awk 'NR > 1 && $8 > 0 { exit 8 }' "$out/costs.txt"
}
