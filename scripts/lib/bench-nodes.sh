# Measures starts and idle processes, and compares three nodes with three servers and three managers. To be sourced by scripts/bench.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/bench

idle_seconds=3

http_ok() { # port, method, path, body; without a further process, which would take CPU time from the starting ones
  local line='' body=${4:-}
  {
    printf '%s %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %s\r\n\r\n%s' "$2" "$3" ${#body} "$body" >&3
    read -r -t 20 line <&3
  } 2>/dev/null 3<>"/dev/tcp/127.0.0.1/$1" && [[ $line == 'HTTP/1.1 20'* ]]
}

# Runs the commands of docs/operate/install.md, all at once. Uses and sets the variables of measure_start.
launch_layout() {
  local k list offset=0 url=http://127.0.0.1:$base_port
  [ "$1" != processes ] || offset=1000
  list=$(seq -s , -f '127.0.0.1:%g' $((base_port + offset)) 10 $((base_port + offset + 20)))
  [ "$1" != baseline-nodes ] || local -x RINGKV_HOME=$baseline_home
  local ringkv=$RINGKV_HOME/bin/ringkv
  for k in 0 10 20; do
    case "$1,$k" in
      one-etcd,0) "$ETCD" --data-dir "$data" --{listen,advertise}"-client-urls=$url" --listen-peer-urls "http://127.0.0.1:$((base_port + 1))" & ;;
      one-node,0) "$ringkv" node --data "$data" --base-port "$base_port" & ;;
      one-*) break ;;
      *nodes,*) "$ringkv" node --data "$data/n$k" --base-port $((base_port + k)) --peers "$list" & ;;
      *)
        "$ringkv" manager --data "$data/m$k" --base-port $((base_port + offset + k)) &
        started+=($!)
        "$ringkv" server --data "$data/s$k" --base-port $((base_port + k)) --join "$list" &
        ;;
    esac
    started+=($!)
  done
  if [ "$1" = processes ]; then "$ringkv" cluster bootstrap --managers "$list" --servers 3 & fi
}

accepts_write() { # layout
  if [ "$1" = one-etcd ]; then
    http_ok "$base_port" POST /v3/kv/put '{"key": "YQ=="}'
  else
    http_ok $((base_port + 3)) GET /readyz && http_ok $((base_port + 3)) PUT /v1/kv/first
  fi
}

sum_over_started() { # file in /proc/PID, awk statement that adds to sum
  local pid
  for pid in "${started[@]}"; do cat "/proc/$pid/$1"; done | awk "$2"' END { print sum }'
}

# Appends to starts.txt: the milliseconds until a put has succeeded, and of all processes when they are idle, the resident KiB
# and the CPU milliseconds per second in the last third of idle_seconds.
# shellcheck disable=SC2016 # awk's fields
measure_start() { # layout
  local begin millis ticks cpu=(stat '{ sum += $14 + $15 }') data=$out/data/start started=() deadline=$((SECONDS + 120))
  begin=$(date +%s%3N)
  launch_layout "$1" </dev/null >>"$out/logs/start-$1.log" 2>&1
  until accepts_write "$1"; do
    [ $SECONDS -lt $deadline ] || fail "$1 accepted no write; see $out/logs/start-$1.log"
    sleep 0.05
  done
  millis=$(($(date +%s%3N) - begin))
  sleep $((idle_seconds * 2 / 3))
  ticks=$(sum_over_started "${cpu[@]}")
  sleep $((idle_seconds / 3))
  ticks=$(($(sum_over_started "${cpu[@]}") - ticks))
  echo "$1 $millis $(sum_over_started status '/^VmRSS/ { sum += $2 }') $((ticks * 3000 / $(getconf CLK_TCK) / idle_seconds))" >>"$out/starts.txt"
  { kill -KILL "${started[@]}"; wait "${started[@]}" || true; wait; } 2>/dev/null
  rm -rf "$data"
}

median_of() { # layout, column of starts.txt
  grep "^$1 " "$out/starts.txt" | cut -d ' ' -f "$2" | sort -n | sed -n "$(((rounds + 1) / 2))p"
}

starts() {
  local round layout layouts=(one-etcd one-node nodes)
  install_etcd
  RINGKV_CLASS_DATA='make' "$here/ringkv" version >/dev/null
  if [ -n "$baseline" ]; then
    build_baseline
    RINGKV_CLASS_DATA='make' ringkv_of ringkv-baseline version >/dev/null
    layouts+=(baseline-nodes)
  fi
  for ((round = 1; round <= rounds; round++)); do
    say "start $round of $rounds"
    for layout in "${layouts[@]}"; do
      idle_seconds=3
      [[ $round != "$rounds" || $layout != *nodes ]] || idle_seconds=60
      measure_start "$layout"
    done
  done
  {
    versions etcd
    for layout in "${layouts[@]}"; do echo "$layout: first write after $(median_of "$layout" 2) ms"; done
    tail -n $((${#layouts[@]} - 2)) "$out/starts.txt" \
      | awk '{ printf "%s: an idle node has %.0f MiB resident, and uses %.1f %% of a core\n", $1, $3 / 3072, $4 / 30 }'
  } | tee "$out/report.txt"
}

start_row() { # title, column of starts.txt, divisor
  local layout
  for layout in nodes processes; do
    median_of "$layout" "$2"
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
