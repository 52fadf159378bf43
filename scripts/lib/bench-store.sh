#!/usr/bin/env bash
# Installs and starts the stores for the driver of scripts/bench, which stops them with signals.
# Usage: bench-store.sh PROGRAM HOME COMMAND [ARGUMENTS]
# The driver sets BENCH_DIR, BENCH_PORT, BENCH_SERVERS, BENCH_CLIENT and BENCH_MEMORY for each store, and for some BENCH_CORES.
# Server k, from 0, has the ten ports from BENCH_PORT + 10 k, and the directory BENCH_DIR/sk.
# shellcheck disable=SC2153 # set by the driver and by scripts/bench
set -euo pipefail

program=$1 home=$2 command=$3
shift 3
root=$(cd "${BASH_SOURCE[0]%/*}/../.." && pwd)
libraries=$(<"$root/tests/bench/target/classpath")

fail() { echo "bench: $1" >&2; exit 1; }

address() { echo "127.0.0.1:$((BENCH_PORT + 10 * $1 + ${2:-0}))"; } # server, offset
endpoints() { seq -s , -f '127.0.0.1:%g' "$BENCH_PORT" 10 $((BENCH_PORT + 10 * BENCH_SERVERS - 1)); }

# Prints the home and the version. Installs nothing outside of target/ and Maven's repository.
install() {
  case "$program" in
    ringkv | baseline)
      if [ "$program" = ringkv ]; then
        home=$RINGKV_HOME
      elif [ -x "$home/bin/ringkv" ]; then
        home=$(realpath "$home")
      else
        echo "building the baseline $home, unless that was done before ..." >&2
        home=$("$root/scripts/compat/build-release" "$home")
      fi
      echo "$home"
      # Not in the background, during a measurement.
      RINGKV_CLASS_DATA='make' RINGKV_HOME=$home "$home/bin/ringkv" version | sed -n "1s/^ringkv/RingKV/; 1p"
      ;;
    etcd)
      local directory=$root/target/bench-etcd-3.5
      home=${ETCD:-$directory/usr/bin/etcd}
      if [ -z "${ETCD:-}" ] && [ ! -x "$home" ]; then
        # shellcheck source=scripts/lib/debian.sh
        (. "$root/scripts/lib/debian.sh" && mkdir -p "$directory" && cd "$directory" && unpack_from_debian_13 etcd-server) >&2 \
          || fail "apt-get could not download etcd from Debian 13; set ETCD to an etcd program"
      fi
      echo "$home"
      "$home" --version | sed -n 's/^etcd Version:/etcd/p'
      ;;
    zookeeper) [[ $libraries =~ /zookeeper-([0-9.]+)\.jar ]] && printf '\nZooKeeper %s\n' "${BASH_REMATCH[1]}" ;;
    rheakv) [[ $libraries =~ /jraft-rheakv-core-([0-9a-z.]+)\.jar ]] && printf '\nRheaKV %s\n' "${BASH_REMATCH[1]}" ;;
  esac
}

# Sets `java` to a command line. RingKV and the others need different versions of Netty, gRPC and Protobuf, so no class path has both.
choose_java() {
  local jar path=$BENCH_CLASSES
  java=("$JAVA_HOME/bin/java" -XX:+UseParallelGC -Xms1g -Xmx1g -XX:+ExitOnOutOfMemoryError -XX:+DisplayVMOutputToStderr
    "-Dlogback.configurationFile=$RINGKV_HOME/conf/logback-client.xml")
  if [[ $BENCH_CLIENT == JAVA* ]]; then
    # A baseline has its own client. Only the closed loop comes from the distribution under test.
    path+=":$home/lib/*:$(tr : '\n' <<<"$libraries" | grep /site/ycsb/)"
  else
    path+=:$libraries
    for jar in "$BENCH_CLIENT_JAR" "$RINGKV_HOME"/lib/logback-*.jar; do path+=:$jar; done
    # RheaKV's serializers reach into the JDK, and it would unpack RocksDB's library into the system's temporary directory.
    java+=(--add-opens=java.base/{java.lang,java.nio,java.util,sun.nio.ch}"=ALL-UNNAMED" "-Djava.io.tmpdir=$BENCH_DIR"
      -Dsofa.middleware.log.disable=true)
  fi
  java+=(-cp "$path")
}

# Prints how the directories of this run's cgroups begin. With cgroup version 2, only a child of the root may limit memory here.
cgroups() {
  if [ -d /sys/fs/cgroup/memory ]; then
    echo "/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/ringkv-bench-$BENCH_RUN-"
  else
    echo "/sys/fs/cgroup/ringkv-bench-$BENCH_RUN-"
  fi
}

# Moves this process into a cgroup, so that its page cache counts towards the limit too.
limit_memory() { # server
  local cgroup file=memory.max
  cgroup=$(cgroups)$((BENCH_PORT + 10 * $1))
  [ ! -d /sys/fs/cgroup/memory ] || file=memory.limit_in_bytes
  { mkdir -p "$cgroup" && echo "$BENCH_MEMORY" >"$cgroup/$file" && echo $$ >"$cgroup/cgroup.procs"; } \
    || fail "--memory needs the right to create the cgroup $cgroup"
  unset RINGKV_MEMORY # a node fits its heap to the limit
}

# Linux divides the CPU among sessions first, so with setsid a server with many busy threads cannot starve the others.
server() { # its number
  local data=$BENCH_DIR/s$1 k members='' bytes=''
  [ "$BENCH_MEMORY" = off ] || limit_memory "$1"
  case "$program" in
    ringkv | baseline)
      case "$BENCH_CLIENT" in
        REDIS) export RINGKV_RESP_PORT=+4 ;;
        ETCD) export RINGKV_ETCD_PORT=+5 RINGKV_ETCD_KEYSPACE_PORTS=tenant=+8 ;;
        ETCD_BALANCED) export RINGKV_ETCD_PORT=+5 ;;
        *TLS) export RINGKV_KEY=$BENCH_DIR/tls/cluster.key ;;
      esac
      # The launcher divides the memory among the processes that share the machine.
      export RINGKV_HOME=$home RINGKV_CLUSTER_PROCESSES=${RINGKV_CLUSTER_PROCESSES:-$BENCH_SERVERS}
      [ -z "${BENCH_CORES:-}" ] || taskset -cp "0-$((BENCH_CORES - 1))" $$ >/dev/null
      exec setsid "$home/bin/ringkv" node --label "n$1" --data "$data" --base-port $((BENCH_PORT + 10 * $1)) --peers "$(endpoints)"
      ;;
    etcd)
      for ((k = 0; k < BENCH_SERVERS; k++)); do members+=${members:+,}s$k=http://$(address $k); done
      # etcd keeps all revisions, and rejects writes beyond its quota.
      exec setsid "$home" --name "s$1" --data-dir "$data" --initial-cluster "$members" \
        --{listen,advertise}"-client-urls=http://$(address "$1" 5)" --{listen,initial-advertise}"-peer-urls=http://$(address "$1")" \
        --quota-backend-bytes $((8 << 30)) --logger zap --log-level error
      ;;
    zookeeper)
      mkdir -p "$data"
      echo $(($1 + 1)) >"$data/myid"
      {
        printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 forceSync=yes maxClientCnxns=0 admin.enableServer=false \
          "dataDir=$data" clientPortAddress=127.0.0.1 "clientPort=$((BENCH_PORT + 10 * $1))"
        for ((k = 0; k < BENCH_SERVERS; k++)); do echo "server.$((k + 1))=$(address $k 1):$((BENCH_PORT + 10 * k + 2))"; done
      } >"$data/zoo.cfg"
      choose_java
      RINGKV_LOG_LEVEL=WARN exec setsid "${java[@]}" org.apache.zookeeper.server.quorum.QuorumPeerMain "$data/zoo.cfg"
      ;;
    rheakv)
      mkdir -p "$data"
      choose_java
      # Under a limit, half is for its heap, because a third runs out. The rest is for RocksDB and the page cache.
      [ "$BENCH_MEMORY" = off ] || bytes=$(numfmt --from=iec "${BENCH_MEMORY^^}")
      RINGKV_LOG_LEVEL=WARN exec setsid env ${bytes:+MALLOC_ARENA_MAX=2} "${java[@]}" ${bytes:+-Xms64m "-Xmx$((bytes / 2 >> 20))m"} \
        io.ringkv.bench.RheaKvServer "$(address "$1")" "$(endpoints)" "$data" ${bytes:+"$bytes"}
      ;;
  esac
}

ringkv() { # arguments
  local -x RINGKV_TLS_CA=off RINGKV_ENDPOINTS
  RINGKV_ENDPOINTS=$(endpoints)
  [[ $BENCH_CLIENT != *TLS ]] \
    || local -x RINGKV_TLS_CA=$BENCH_DIR/tls/ca.crt RINGKV_TLS_CERT=$BENCH_DIR/tls/cluster.key RINGKV_TLS_KEY=$BENCH_DIR/tls/cluster.key
  RINGKV_HOME=$home "$home/bin/ringkv" "$@"
}

# What needs a running cluster of RingKV.
configure() {
  ringkv status --wait ready --timeout 5m >/dev/null
  case "$BENCH_CLIENT" in
    ETCD) ringkv keyspace set default --quota 64GiB ;;
    *TLS)
      ringkv role add app
      ringkv role grant app readwrite --all-keys
      ringkv user add app --role app --no-password
      ringkv user token app bench >"$BENCH_DIR/tls/token"
      ;;
  esac
}

# Creates the keyspace of the second port, and others whose root has the password "secret". Prints the number of those.
add_tenants() {
  # shellcheck disable=SC2016 # at the lowest cost of bcrypt
  local count=1000 hash='$2a$04$jPNk8K7NqqOdbrU3w3ARweakvnd6LW0QC6Qyn3ic/Ag5sZY3TDFg2'
  ringkv keyspace create tenant >&2
  curl --no-progress-meter --fail --retry 3 --noproxy '*' --parallel --request PUT --data "{\"rootPasswordHash\": \"$hash\"}" \
    "http://$(address 0 3)/v1/keyspaces/tenant[1-$count]" >/dev/null
  echo $count
}

case "$command" in
  install | server | ringkv | configure) "$command" "$@" ;;
  prepare)
    [[ $BENCH_CLIENT != *TLS ]] || RINGKV_HOME=$home "$home/bin/ringkv" init --dir "$BENCH_DIR/tls" >/dev/null
    ;;
  generator) choose_java; exec "${java[@]}" io.ringkv.bench.Generator "$@" ;;
  add-tenants) add_tenants ;;
  follow)
    RINGKV_HOME=$home setsid "$home/bin/ringkv" backup follow "$BENCH_DIR-backups/archive" --endpoints "$(endpoints)" >&2 </dev/null &
    echo $! >"$BENCH_DIR/follow.pid"
    ;;
  unfollow) kill -9 "$(<"$BENCH_DIR/follow.pid")" && rm "$BENCH_DIR/follow.pid" ;; # fails if it has ended
  disk-bytes) { du -sB1 "$1" 2>/dev/null || true; } | awk '{ bytes = $1 } END { printf "%.0f\n", bytes }' ;; # files come and go
  wipe) rm -rf "${BENCH_DIR:?}/s$1" ;;
  remove)
    [ ! -f "$BENCH_DIR/follow.pid" ] || kill -9 "$(<"$BENCH_DIR/follow.pid")" || true
    rm -rf "${BENCH_DIR:?}" "$BENCH_DIR-backups"
    rmdir "$(cgroups)"* 2>/dev/null || true # one that is in use stays
    sync -f "${BENCH_DIR%/*}" # or the next store would be charged for these writes
    ;;
  *) fail "unknown command $command" ;;
esac
