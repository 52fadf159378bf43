# Starts and stops the systems that scripts/bench measures. To be sourced by it, after bench-install.sh.
# Each start_ function takes the name of the system and its first port, and sets `endpoints`.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/bench and bench-install.sh

# The processes of each system, each after a blank.
declare -A pids

cluster_of() { # system, arguments of scripts/cluster
  if [ "$1" = ringkv-baseline ]; then
    RINGKV_HOME=$baseline_home "$baseline_home/bin/cluster" "${@:2}"
  else
    "$here/cluster" "${@:2}"
  fi
}

start_ringkv() {
  local directory=$out/data/$1 layout=--servers shards=() file pid
  [ -z "$memory" ] || { start_limited_nodes "$1"; return; }
  local -x RINGKV_CLASS_DATA=${RINGKV_CLASS_DATA:-make} # not in the background, during a measurement
  case "$1" in
    ringkv-default) ;;
    ringkv-nodes) layout=--nodes ;;
    ringkv-etcd) layout=--nodes; local -x RINGKV_ETCD_PORT=+5 ;;
    ringkv-baseline)
      shards=(--shards 2) # the first release has no --auto-split
      if [[ $chosen == *ringkv-nodes* ]] && grep -q -e --nodes "$baseline_home/bin/cluster"; then layout=--nodes; fi
      ;;
    ringkv-history) shards=(--shards 2 --auto-split off) ;;
    ringkv-[0-9]*) shards=(--shards "${1#*-}" --auto-split off) ;;
    *) shards=(--shards 6 --auto-split off) ;;
  esac
  endpoints=$(cluster_of "$1" up "$layout" 3 "${shards[@]}" --dir "$directory" --base-port "$2" 2>"$out/logs/$1-up.log") \
    || { tail -n 20 "$out/logs/$1-up.log" >&2; fail "$1 did not start"; }
  if [ "$1" = ringkv-etcd ]; then
    "$here/ringkv" keyspace set default --quota 64GiB --endpoints "$endpoints" >/dev/null
    endpoints=$(seq -s , -f '127.0.0.1:%g' $(($2 + 5)) 10 $(($2 + 25)))
  fi
  for file in "$directory"/*/pid; do
    read -r pid _ <"$file"
    pids[$1]+=" $pid"
  done
}

# Server k of a peer listens for clients on the first port + 10 k, and for the other servers on the next two.
claim_ports() { # first port
  local k
  endpoints=''
  for k in 1 2 3; do
    # Otherwise the load would go to whatever listens there.
    ! (: <"/dev/tcp/127.0.0.1/$(($1 + 10 * k))") 2>/dev/null || fail "port $(($1 + 10 * k)) is in use: choose another --base-port"
    endpoints+=${endpoints:+,}127.0.0.1:$(($1 + 10 * k))
  done
}

launch() { # system, number of the server, command
  (
    [ -z "$memory" ] || limit_memory "$2"
    # As in scripts/cluster: Linux divides the CPU among sessions first, so a server with many busy threads cannot starve the others.
    RINGKV_LOG_LEVEL=WARN exec setsid "${@:3}"
  ) </dev/null >>"$out/logs/$1-s$2.log" 2>&1 &
  pids[$1]+=" $!"
}

start_rheakv() {
  local k bytes=''
  [ -z "$memory" ] || bytes=$(numfmt --from=iec "${memory^^}")
  claim_ports "$2"
  for k in 1 2 3; do
    mkdir -p "$out/data/$1/s$k"
    # Under a limit, half is for its heap, because a third runs out. The rest is for RocksDB and the page cache.
    launch "$1" $k env ${bytes:+MALLOC_ARENA_MAX=2} "${peer_java[@]}" ${bytes:+-Xms64m "-Xmx$((bytes / 2 >> 20))m"} io.ringkv.bench.RheaKvServer \
      "127.0.0.1:$(($2 + 10 * k))" "$endpoints" "$out/data/$1/s$k" "${1#*-}" "$keys" ${bytes:+"$bytes"}
  done
}

start_zookeeper() {
  local k member directory
  claim_ports "$2"
  for k in 1 2 3; do
    directory=$out/data/$1/s$k
    mkdir -p "$directory"
    echo $k >"$directory/myid"
    {
      printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 forceSync=yes maxClientCnxns=0 admin.enableServer=false \
        "dataDir=$directory" clientPortAddress=127.0.0.1 "clientPort=$(($2 + 10 * k))"
      for member in 1 2 3; do echo "server.$member=127.0.0.1:$(($2 + 10 * member + 1)):$(($2 + 10 * member + 2))"; done
    } >"$directory/zoo.cfg"
    launch "$1" $k "${peer_java[@]}" org.apache.zookeeper.server.quorum.QuorumPeerMain "$directory/zoo.cfg"
  done
}

start_etcd() {
  local k members='' clients servers
  claim_ports "$2"
  for k in 1 2 3; do members+=${members:+,}s$k=http://127.0.0.1:$(($2 + 10 * k + 1)); done
  for k in 1 2 3; do
    clients=http://127.0.0.1:$(($2 + 10 * k)) servers=http://127.0.0.1:$(($2 + 10 * k + 1))
    # etcd keeps all revisions, and rejects writes beyond its quota.
    launch "$1" $k "$ETCD" --name "s$k" --data-dir "$out/data/$1/s$k" --initial-cluster "$members" \
      --listen-client-urls "$clients" --advertise-client-urls "$clients" \
      --listen-peer-urls "$servers" --initial-advertise-peer-urls "$servers" \
      --quota-backend-bytes $((8 << 30)) --logger zap --log-level error
  done
}

# Kills this script's own children and its RingKV clusters, keeps their logs, and deletes their data.
stop_all() {
  local pid file directory kept=no
  trap '' INT TERM HUP PIPE
  {
    for pid in $(jobs -pr); do kill -KILL "$pid" || true; done
    wait
  } 2>/dev/null
  for file in "$out"/data/*/cluster.env; do
    [ -f "$file" ] || continue
    directory=${file%/*}
    tail -n +1 "$directory"/*/log >"$out/logs/${directory##*/}-servers.log" || true
    cluster_of "${directory##*/}" destroy --yes --dir "$directory" || kept=yes
  done
  [ -z "$memory" ] || remove_cgroups
  [ "$kept" = yes ] || rm -rf "$out/data"
}
