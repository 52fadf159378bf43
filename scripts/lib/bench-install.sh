# Builds tests/bench and installs the peers. To be sourced by scripts/bench, after toolchain.sh and build.sh.
# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034 # variables are shared with scripts/bench

project=$root/tests/bench

jar_with() { # class file
  grep -l "$1" "$RINGKV_HOME"/lib/ringkv*.jar || fail "$RINGKV_HOME is too old or no RingKV distribution: it lacks $1"
}

# Builds what is out of date. Sets RINGKV_HOME, and the Java command lines ringkv_java, ycsb_java and peer_java.
build_bench() {
  local marker=$project/target/built log=$root/target/bench-build.log cli load client java libraries jar
  toolchain_for_building
  if [ -z "${RINGKV_HOME:-}" ]; then
    build_if_stale "$root"
    RINGKV_HOME=$BUILT_HOME
  fi
  RINGKV_HOME=$(realpath "$RINGKV_HOME")
  export RINGKV_HOME
  cli=$(jar_with io/ringkv/cli/Main.class)
  load=$(jar_with io/ringkv/cli/bench/Target.class)
  client=$(jar_with io/ringkv/client/RingKvClient.class)
  if [ "$command" = build ] || [ ! -f "$marker" ] \
    || [ -n "$(find "$project/pom.xml" "$project/src" "$cli" "$load" "$client" -newer "$marker" -print -quit)" ]; then
    say "building tests/bench ..."
    mkdir -p "$root/target"
    rm -f "$marker"
    (cd "$root" && "$MVN" -B -ntp -f "$project/pom.xml" "$([ "$command" = build ] && echo test || echo compile)" \
      "-Dringkv.cli.jar=$cli" "-Dringkv.load.jar=$load" "-Dringkv.client.jar=$client") >"$log" 2>&1 </dev/null \
      || { grep -m 30 -E '^.{0,8}\[(ERROR|WARNING)\]' "$log" >&2 || true; fail "the build failed; its output is in $log"; }
    touch "$marker"
  fi

  # RingKV and the peers need different versions of Netty, gRPC and Protobuf, so no class path has both.
  java=("$JAVA_HOME/bin/java" -XX:+UseParallelGC -Xms1g -Xmx1g -XX:+ExitOnOutOfMemoryError
    "-Dlogback.configurationFile=$RINGKV_HOME/conf/logback-client.xml")
  ringkv_java=("${java[@]}" -cp "$project/target/classes:$RINGKV_HOME/lib/*")
  libraries=$(peer_libraries | grep -E '/(site/ycsb|org/apache/htrace|org/codehaus/jackson)/' | paste -sd :)
  ycsb_java=("${java[@]}" -cp "$project/target/classes:$RINGKV_HOME/lib/*:$libraries")
  libraries=$(cat "$project/target/classpath"):$cli:$load:$client
  for jar in "$RINGKV_HOME"/lib/logback-*.jar; do libraries+=:$jar; done
  # RheaKV's serializers reach into the JDK, and it would unpack RocksDB's library into the system's temporary directory.
  peer_java=("${java[@]}" --add-opens=java.base/{java.lang,java.nio,java.util,sun.nio.ch}"=ALL-UNNAMED"
    "-Djava.io.tmpdir=$out/data" -Dsofa.middleware.log.disable=true -cp "$project/target/classes:$libraries")
}

# Sets baseline_home to the distribution that --baseline names, and baseline_java to a Java command line with its client.
build_baseline() {
  local commit tree
  if [ -x "$baseline/bin/cluster" ]; then
    baseline_home=$(realpath "$baseline")
  else
    commit=$(git -C "$root" rev-parse --verify --quiet "$baseline^{commit}") \
      || fail "--baseline '$baseline' is neither a commit nor the directory of a distribution" 2
    baseline=$commit tree=$root/target/bench-baseline/$commit
    if [ ! -d "$tree/target/ringkv/current" ]; then
      say "building $commit in $tree ..."
      mkdir -p "$tree"
      git -C "$root" archive "$commit" | tar -x -C "$tree"
      # The commit's own launcher knows how to build it.
      env -u RINGKV_HOME "$tree/scripts/ringkv" version >&2 || fail "$commit could not be built"
    fi
    baseline_home=$(realpath "$tree/target/ringkv/current")
  fi
  # Only the closed loop comes from the distribution under test.
  baseline_java=("${ringkv_java[@]:0:${#ringkv_java[@]}-1}"
    "$project/target/classes:$(jar_with io/ringkv/cli/bench/Target.class):$(jar_with io/ringkv/cli/Main.class):$baseline_home/lib/*")
}

peer_libraries() { tr : '\n' <"$project/target/classpath"; echo; }

# Sets ETCD. Installs nothing outside of target/, and needs no root.
install_etcd() {
  local home=$root/target/bench-etcd-3.5
  if [ -z "${ETCD:-}" ]; then
    ETCD=$home/usr/bin/etcd
    if [ ! -x "$ETCD" ]; then
      say "installing etcd in $home ..."
      # shellcheck source=scripts/lib/debian.sh
      (. "$here/lib/debian.sh" && mkdir -p "$home" && cd "$home" && unpack_from_debian_13 etcd-server) >"$out/logs/install.log" 2>&1 \
        || fail "apt-get could not download etcd from Debian 13 (see $out/logs/install.log); set ETCD to an etcd program"
    fi
  fi
  "$ETCD" --version >/dev/null || fail "$ETCD does not run"
}

versions() { # names of the other programs
  "$here/ringkv" version | sed -n 1p
  [[ $1 != *etcd* ]] || "$ETCD" --version | sed -n 's/^etcd Version:/etcd/p'
  [[ $1 != *zookeeper* ]] || peer_libraries | sed -n 's|.*/zookeeper-\([0-9].*\)\.jar|ZooKeeper \1 (sync before each read)|p'
  [[ $1 != *rheakv* ]] || peer_libraries | sed -n 's|.*/jraft-rheakv-core-\(.*\)\.jar|RheaKV \1|p'
  [[ $1 != *ycsb* ]] || peer_libraries | sed -n 's|.*/site/ycsb/.*/core-\(.*\)\.jar|YCSB \1|p'
}
