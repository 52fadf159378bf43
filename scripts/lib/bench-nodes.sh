# Compares three nodes with three servers and three managers. To be sourced by scripts/bench.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/bench

IDLE_SECONDS=3

http_ok() { # port, method, path; without a further process, which would take CPU time from the starting ones
  local line=''
  {
    printf '%s %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n' "$2" "$3" >&3
    read -r -t 20 line <&3
  } 2>/dev/null 3<>"/dev/tcp/127.0.0.1/$1" && [[ $line == 'HTTP/1.1 20'* ]]
}

# Runs the commands of docs/operate/install.md, all at once. Appends the milliseconds until a put has succeeded, and the
# resident KiB of the idle processes, to starts.txt.
measure_start() { # nodes or processes
  local k pid begin millis data=$out/data/start list='' offset=0 started=() files=() deadline=$((SECONDS + 120))
  [ "$1" = nodes ] || offset=1000
  for k in 0 10 20; do list+=${list:+,}127.0.0.1:$((base_port + offset + k)); done
  begin=$(date +%s%3N)
  {
    for k in 0 10 20; do
      if [ "$1" = nodes ]; then
        "$here/ringkv" node --data "$data/n$k" --base-port $((base_port + k)) --peers "$list" &
      else
        "$here/ringkv" manager --data "$data/m$k" --base-port $((base_port + offset + k)) &
        started+=($!)
        "$here/ringkv" server --data "$data/s$k" --base-port $((base_port + k)) --join "$list" &
      fi
      started+=($!)
    done
    if [ "$1" != nodes ]; then "$here/ringkv" cluster bootstrap --managers "$list" --servers 3 & fi
  } </dev/null >>"$out/logs/start-$1.log" 2>&1
  until http_ok $((base_port + 3)) GET /readyz && http_ok $((base_port + 3)) PUT /v1/kv/first; do
    [ $SECONDS -lt $deadline ] || fail "the $1 accepted no write; see $out/logs/start-$1.log"
    sleep 0.1
  done
  millis=$(($(date +%s%3N) - begin))
  sleep $IDLE_SECONDS
  for pid in "${started[@]}"; do files+=("/proc/$pid/status"); done
  echo "$1 $millis $(awk '/^VmRSS/ { sum += $2 } END { print sum }' "${files[@]}")" >>"$out/starts.txt"
  { kill -KILL "${started[@]}"; wait "${started[@]}" || true; wait; } 2>/dev/null
  rm -rf "$data"
}

start_row() { # title, column of starts.txt, divisor
  local layout
  for layout in nodes processes; do
    grep "^$layout " "$out/starts.txt" | cut -d ' ' -f "$2" | sort -n | sed -n "$(((rounds + 1) / 2))p"
  done | paste -s - | awk -v title="$1" -v unit="$3" '{ printf "%-28s %9.1f %12.1f %5.0f %%\n", title, $1 / unit, $2 / unit, 100 * $1 / $2 }'
}

nodes() {
  local round
  RINGKV_CLASS_DATA='make' "$here/ringkv" version >/dev/null
  for ((round = 1; round <= rounds; round++)); do
    say "start $round of $rounds"
    measure_start processes
    measure_start nodes
  done
  chosen=ringkv-nodes,ringkv-default compare
  {
    printf '\n%-28s %9s %12s %7s\n' MEDIAN '3 NODES' '6 PROCESSES' RATIO
    start_row 'seconds to the first write' 2 1000
    start_row 'idle resident memory, MiB' 3 1024
  } | tee -a "$out/report.txt"
}
