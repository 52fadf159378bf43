# Starts JVMs from a class data sharing archive, which shortens the start of every process; see
# docs/reference/cli.md#start-up-time. Source this file after toolchain_for_running, container.sh and options.sh.
# shellcheck shell=bash
# shellcheck disable=SC2034 # the launcher uses CLASS_PATH

# Sets `directory` to the place of this distribution's archives; fails if it has none.
class_data_directory() { # distribution
  [ "${RINGKV_CLASS_DATA:-}" != off ] || return 1
  if [ -f "$1/.built" ]; then
    directory=$1/cds # a build of the source tree, whose archives are deleted with it
  else
    [ -n "${XDG_CACHE_HOME:-${HOME:-}}" ] && directory=${XDG_CACHE_HOME:-$HOME/.cache}/ringkv/cds/${1//\//_}
  fi
}

# Creates that directory; fails unless it belongs to this user.
class_data_own_directory() { # distribution, directory
  mkdir -p "$2" 2>/dev/null && [ -w "$2" ] && [ -O "$2" ] || return 1
  [ -f "$1/.built" ] || class_data_forget_old "$1" "$2" 2>/dev/null || true
}

# Sets `archive` to the path of an archive for this Java, and `installed` to whether it came with the package; fails if it can have none.
class_data_locate() { # distribution, extension
  local name=${JAVA//\//_}-${JAVA_VERSION_TEXT:-unknown}.$2
  [ "${RINGKV_CLASS_DATA:-}" != off ] || return 1
  # The package's postinst or the image's build makes this one. Only root can write there, so every user may use it.
  archive=${1%/usr/lib/ringkv}/var/cache/ringkv/cds/${1//\//_}/$name installed=yes
  if [ -f "$1/PACKAGE" ] && [ -r "$archive" ] && ! [ "$1/lib" -nt "$archive" ]; then return 0; fi
  class_data_directory "$1" && archive=$directory/$name installed=no
}

# Sets CLASS_PATH, and CLASS_DATA to the JVM options that use this distribution's archive for this Java, if there is
# one. The JVM verifies the archive and ignores one that does not match. Its warnings are silenced or sent to standard
# error, because standard output is for data.
class_data() { # distribution, yes, background or later to make archives that are missing or out of date, yes for a short client command
  local directory archive client_path installed
  CLASS_DATA=(-Xlog:disable '-Xlog:all=warning,cds=off,cds+dynamic=off:stderr')
  CLASS_PATH="$1/lib/*"
  class_data_locate "$1" jsa || return 0
  [[ $2 = no || $installed = yes ]] || class_data_tried "$1" "$archive" || class_data_make "$1" "$archive" "$2" || true
  if [ "$3" = yes ] && class_data_usable "$1" "$archive.client"; then
    class_data_client_path "$1" 2>/dev/null # bash complains when it returns to a missing locale
    CLASS_PATH=$client_path archive=$archive.client
    # The archive spares the JVM the verification of all classes but Picocli's, which are of an old version.
    CLASS_DATA+=(-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote "-Dringkv.preload.classes=$archive.classes")
  fi
  ! class_data_usable "$1" "$archive" || CLASS_DATA+=(-Xshare:auto "-XX:SharedArchiveFile=$archive")
}

# An archive is code, so one of another user is not used. One that an upgrade has outdated is slower than none.
class_data_usable() { # distribution, archive
  { [ -O "$2" ] || { [ "$installed" = yes ] && [ -r "$2" ]; }; } && ! [ "$1/lib" -nt "$2" ]
}

# Sets `client_path` to the class path of short commands. It leaves out what they never load, because the JVM reads
# the index of every jar at each start.
class_data_client_path() { # distribution
  local jar LC_ALL=C # the same order in every locale
  client_path=''
  for jar in "$1"/lib/*.jar; do
    case "${jar##*/}" in
      ringkv-cli-* | ringkv-client-* | ringkv-protocol-* | ringkv-support-*) ;;
      ringkv-* | ratis-* | mapdb-* | eclipse-collections-* | kotlin-* | elsa-* | *prometheus-*) continue ;;
      logback-* | proto-google-common-protos-* | *annotations-* | jsr305-* | listenablefuture-*) continue ;;
    esac
    client_path+=${client_path:+:}$jar
  done
}

# Whether the archive was made, or failed, since the libraries were installed. Packages and tar preserve the time of
# modification, so only that of the last status change shows an upgrade. If the cluster did not start, as on an
# overloaded machine, the archive lacks classes and is made again after an hour.
class_data_tried() { # distribution, archive
  [ -f "$2.tried" ] || return 1
  [ ! -s "$2.tried" ] || [ -z "$(find "$2.tried" -mmin +60)" ] || return 1
  [ -f "$1/.built" ] || [ -z "$(find "$1/lib/" -cnewer "$2.tried" 2>/dev/null)" ]
}

# Whether a command may take the time to create the archive by itself: only if a person waits for it.
class_data_is_welcome() { # command
  case "$1" in '' | help | version | completion | server | servers | small-server | manager | dev | shell) return 1 ;; esac
  [ -t 2 ] && class_data_has_memory
}

# In a small container, the additional JVM could get a server killed.
class_data_has_memory() {
  local memory_limit
  find_memory_limit && [ "${memory_limit:-4096}" -ge 4096 ]
}

# Makes two archives: of the classes that a small cluster and some commands load, and of those that short client
# commands load. A failure is not fatal.
class_data_make() { # distribution, archive, later or background or yes
  if [ "$3" = later ]; then
    ( (class_data_await_idle && class_data_make "$1" "$2" background) </dev/null >/dev/null 2>&1 &)
    return 0
  fi
  class_data_own_directory "$1" "${2%/*}" || return 0
  (
    # A second process that gets here at the same time starts without the archive.
    ! can_lock || lock_descriptor -n 7 || exit 0
    ! class_data_tried "$1" "$2" || exit 0
    if [ "$3" = yes ]; then
      toolchain_say "creating the class data archive for faster startup (once) ..."
      class_data_make_now "$1" "$2"
    elif class_data_has_memory; then
      # The job keeps the lock, and its own process group keeps the terminal's Ctrl-C away from it.
      set -m
      (trap '' HUP && cd / && class_data_make_now "$1" "$2") </dev/null >/dev/null 2>&1 &
    fi
  ) 7>"${2%/*}/lock"
}

# Prepares a background job that works for a server's next start: it waits until this start is over, and then takes only idle CPU time.
# Fails if the server has ended by then.
class_data_await_idle() {
  local second descriptor
  # This process may outlast the server, and must not keep its sockets or locks. Descriptor 255 is bash's own.
  for descriptor in /dev/fd/*; do
    descriptor=${descriptor##*/}
    case "$descriptor" in [012] | 255 | *[!0-9]*) ;; *) eval "exec $descriptor>&-" ;; esac
  done
  for ((second = 0; second < 120; second++)); do
    sleep 1 && kill -0 $$ || return 1
  done
  sh -c 'renice -n 19 -p "$PPID"' || true
}

class_data_make_now() { # distribution, archive
  local new=$2.$$ lists=$1/classes/list result='' jvm client_path
  rm -rf "$2".[0-9]* "$2.client" # left over from an interrupted attempt, or from before an upgrade
  {
    class_data_prepare "$1"
    # A package brings the lists, so that its installation runs no cluster.
    if [ ! -f "$lists.all" ]; then
      lists=$new
      class_data_list "$1" "$lists" || result=incomplete
    fi
    class_data_dump "$2" "$1/lib/*" "$lists.all" || true
    awk '!/^@|Proxy[0-9]/ { gsub("/", ".", $1); print $1 }' "$lists.client-get" >"$2.client.classes" || true
    class_data_dump "$2.client" "$client_path" "$lists".client-* || true
  } >"${2%/*}/log" 2>&1 </dev/null 7>&-
  rm -f "$new" "$new".*
  printf %s "$result" >"$2.tried"
}

# Sets `jvm` and `client_path`. It changes the environment, so call it in a subshell.
class_data_prepare() { # distribution
  local name
  # The caller's JVM options, settings, profile and socket of systemd are for another process.
  for name in $(compgen -e); do
    case "$name" in PATH | LD_LIBRARY_PATH | TMPDIR | LANG | LC_*) ;; *) export -n "${name?}" ;; esac
  done
  jvm=("$JAVA" -XX:TieredStopAtLevel=1 -Xmx512m "-Dlogback.configurationFile=$1/conf/logback-client.xml"
    "-Djava.util.logging.config.file=$1/conf/logging-client.properties")
  ! command -v timeout >/dev/null 2>&1 || jvm=(timeout --foreground 120 "${jvm[@]}")
  class_data_client_path "$1" 2>/dev/null
}

# Runs a small cluster and some commands, and writes the classes that they load to PREFIX.all and PREFIX.client-*.
class_data_list() { # distribution, prefix
  local status=0
  mkfifo "$2.input" \
    && "${jvm[@]}" -XX:+UseSerialGC -cp "$1/lib/*" "-XX:DumpLoadedClassList=$2.all" io.ringkv.cli.Main \
      dev --managers 1 --servers 2 --shards 1 <"$2.input" 2>&1 | class_data_exercise "$2" || status=1
  rm -f "$2.input"
  class_data_list_node "$1" "$2.node" || status=1
  cat "$2.node/list" >>"$2.all" || status=1
  rm -rf "$2.node"
  return "$status"
}

# Starts a node with all ports, and stops it when it has warmed them up.
class_data_list_node() { # distribution, temporary directory
  local line node status=1
  mkdir "$2" && mkfifo "$2/log" || return 1
  RINGKV_ETCD_PORT=0 RINGKV_RESP_PORT=0 "${jvm[@]}" -XX:+UseSerialGC -cp "$1/lib/*" "-XX:DumpLoadedClassList=$2/list" \
    "-Dlogback.configurationFile=$1/conf/logback.xml" io.ringkv.cli.Main node --data "$2/data" --base-port 0 >"$2/log" 2>&1 &
  node=$!
  while IFS= read -r line; do
    echo "$line"
    if [[ $line == *'event=gateway-listening protocol=etcd'* ]]; then kill "$node" && status=0; fi
  done <"$2/log"
  return "$status"
}

# Reads the output of `dev`. Once the cluster is ready, runs commands in JVMs of their own, and then at its prompt.
class_data_exercise() { # prefix of the temporary files
  local line command status=0
  exec 6>"$1.input"
  while IFS= read -r line; do
    echo "$line"
    [[ $line == *'export RINGKV_ENDPOINTS='* ]] || continue
    for command in 'put k 1' 'get k' status; do
      # shellcheck disable=SC2086
      "${jvm[@]}" -cp "$client_path" "-XX:DumpLoadedClassList=$1.client-${command%% *}" "@$ARGUMENT_FILES/few-requests.args" \
        -Dringkv.preload=true -Dio.netty.jfr.enabled=false -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider \
        io.ringkv.cli.Main $command --endpoints "${line#*=}" --timeout 30s </dev/null 6>&- || status=1
    done
    printf '%s\n' help 'put a 1' 'get a -o json' 'mget a b' 'incr n' 'cas b 1 --if-absent' scan \
      'get a --consistency stale' 'del a' status >&6
    exec 6>&-
  done
  return "$status"
}

# Unlike an archive written at exit, one made from lists can hold Picocli, whose class files are of an old version.
class_data_dump() { # archive, class path, lists of classes
  # Archiving a lambda or a resolved constant (@cp) links the classes that it refers to, and an old class that is linked is left out.
  awk '$1 == "@cp" || $1 == "@lambda-proxy" && ($4 ~ /[)]Lpicocli/ || $7 ~ /^picocli/) || / source: / { next }
    { sub(/ id: [0-9]+$/, "") } !seen[$0]++' "${@:3}" >"$new.classes" \
    && "${jvm[@]}" -XX:+UseG1GC -cp "$2" -Xshare:dump "-XX:SharedClassListFile=$new.classes" "-XX:SharedArchiveFile=$new" \
    && mv -f "$new" "$1"
}

# Deletes the cached archives of distributions that no longer exist.
class_data_forget_old() { # distribution, its directory in the cache
  local link
  ln -sfn "$1" "$2/distribution"
  for link in "${2%/*}"/*/distribution; do
    [ ! -L "$link" ] || [ -d "$link/lib" ] || rm -rf "${link%/*}"
  done
}
