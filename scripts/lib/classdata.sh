# Starts JVMs from a class data sharing archive, which shortens the start of every process; see
# docs/cli.md#start-up-time. Source this file after toolchain_for_running and container.sh.
# shellcheck shell=bash

# Sets CLASS_DATA to the JVM options that use this distribution's archive for this Java, if there is one. The JVM
# verifies the archive and ignores one that does not match. Its warnings are silenced or sent to standard error, because
# standard output is for data.
class_data() { # distribution, yes to make an archive that is missing or out of date
  local directory archive
  CLASS_DATA=(-Xlog:disable '-Xlog:all=warning,cds=off,cds+dynamic=off:stderr')
  [ "${RINGKV_CLASS_DATA:-}" != off ] || return 0
  if [ -f "$1/.built" ]; then
    directory=$1/cds # a build of the source tree, whose archive is deleted with it
  elif [ -n "${XDG_CACHE_HOME:-${HOME:-}}" ]; then
    directory=${XDG_CACHE_HOME:-$HOME/.cache}/ringkv/cds/${1//\//_}
  else
    return 0
  fi
  archive=$directory/${JAVA//\//_}-${JAVA_VERSION_TEXT:-unknown}.jsa
  if [ "$2" = yes ] && ! class_data_tried "$1" "$archive"; then
    class_data_make "$1" "$archive" || true
  fi
  # The archive is code, so one of another user is not used. One that an upgrade has outdated is slower than none.
  if [ -O "$archive" ] && ! [ "$1/lib" -nt "$archive" ]; then
    CLASS_DATA+=(-Xshare:auto "-XX:SharedArchiveFile=$archive")
  fi
}

# Whether the archive was made, or failed, since the libraries were installed. Packages and tar preserve the time of
# modification, so only that of the last status change shows an upgrade. If the cluster did not start, as on an
# overloaded machine, the archive lacks classes and is made again after an hour.
class_data_tried() { # distribution, archive
  [ -f "$2.tried" ] || return 1
  [ ! -s "$2.tried" ] || [ -z "$(find "$2.tried" -mmin +60)" ] || return 1
  [ -f "$1/.built" ] || [ -z "$(find "$1/lib/" -cnewer "$2.tried" 2>/dev/null)" ]
}

# Whether a command may take the time to create the archive by itself: only if a person waits for it, and not in a
# small container, where the additional JVM could get a server killed.
class_data_is_welcome() { # command
  local memory_limit
  case "$1" in '' | help | version | completion | server | servers | small-server | manager | dev | shell) return 1 ;; esac
  [ -t 2 ] && find_memory_limit && [ "${memory_limit:-4096}" -ge 4096 ]
}

# Lists the classes that a small cluster and some commands load, and archives them. Unlike an archive written at exit,
# this one can hold Picocli, whose class files are of an old version. A failure is not fatal.
class_data_make() { # distribution, archive
  local directory=${2%/*}
  mkdir -p "$directory" 2>/dev/null && [ -w "$directory" ] && [ -O "$directory" ] || return 0
  (
    # A second process that gets here at the same time starts without the archive.
    ! can_lock || lock_descriptor -n 7 || exit 0
    ! class_data_tried "$1" "$2" || exit 0
    toolchain_say "creating the class data archive for faster startup (once) ..."
    [ -f "$1/.built" ] || class_data_forget_old "$1" "$directory"
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS # a collector or an agent in them would prevent the archive
    unset RINGKV_ENDPOINTS RINGKV_PROFILE XDG_CONFIG_HOME HOME # nor may the user's profile
    jvm=("$JAVA" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx512m -cp "$1/lib/*")
    ! command -v timeout >/dev/null 2>&1 || jvm=(timeout --foreground 120 "${jvm[@]}")
    # Left over from an interrupted attempt.
    rm -f "$2".[0-9]*
    new=$2.$$ result=''
    commands='help; put a 1; get a -o json; mget a b; incr n; cas b 1 --if-absent; scan; get a --consistency stale; del a; status'
    {
      "${jvm[@]}" "-XX:DumpLoadedClassList=$new.loaded" \
        "-Dlogback.configurationFile=$1/conf/logback-client.xml" \
        "-Djava.util.logging.config.file=$1/conf/logging-client.properties" io.ringkv.cli.Main \
        dev --managers 1 --servers 2 --shards 1 --exec "$commands" || result=incomplete
      # Archiving a lambda links the classes that it refers to, and an old class that is linked is left out.
      awk '!($1 == "@lambda-proxy" && ($4 ~ /[)]Lpicocli/ || $7 ~ /^picocli/))' "$new.loaded" >"$new.classes" \
        && "${jvm[@]}" -Xshare:dump "-XX:SharedClassListFile=$new.classes" "-XX:SharedArchiveFile=$new" \
        && mv -f "$new" "$2"
    } >"$directory/log" 2>&1 </dev/null 7>&- || true
    rm -f "$new" "$new".*
    printf %s "$result" >"$2.tried"
  ) 7>"$directory/lock"
}

# Deletes the cached archives of distributions that no longer exist.
class_data_forget_old() { # distribution, its directory in the cache
  local link
  ln -sfn "$1" "$2/distribution"
  for link in "${2%/*}"/*/distribution; do
    [ ! -L "$link" ] || [ -d "$link/lib" ] || rm -rf "${link%/*}"
  done
}
