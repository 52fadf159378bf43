# Starts JVMs from a class data sharing archive, which cuts the startup time of a process by about a third, and that of
# a cluster on one machine by about half. Source this file after toolchain_for_running.
# shellcheck shell=bash

# Sets CLASS_DATA to the JVM options that use this distribution's archive for this Java, if there is one. The JVM
# verifies the archive and ignores one that does not match. Its warnings are silenced or sent to standard error, because
# standard output is for data.
class_data() { # distribution, yes to make an archive that is missing
  local archive=$1/cds/${JAVA//\//_}-${JAVA_VERSION_TEXT:-unknown}.jsa
  CLASS_DATA=(-Xlog:disable '-Xlog:all=warning,cds=off,cds+dynamic=off:stderr')
  [ "${RINGKV_CLASS_DATA:-}" != off ] || return 0
  if [ "$2" = yes ] && [ ! -f "$archive" ] && [ ! -f "$archive.failed" ]; then
    class_data_make "$1" "$archive" || true
  fi
  [ ! -f "$archive" ] || CLASS_DATA+=(-Xshare:auto "-XX:SharedArchiveFile=$archive")
}

# Creates the archive by running a small cluster. A failure is not fatal, and is not retried.
class_data_make() { # distribution, archive
  mkdir -p "$1/cds" 2>/dev/null && [ -w "$1/cds" ] || return 0
  (
    # A second process that gets here at the same time starts without the archive.
    ! can_lock || lock_descriptor -n 7 || exit 0
    [ ! -f "$2" ] || exit 0
    toolchain_say "creating the class data archive for faster startup (once) ..."
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS # a collector or an agent in them would prevent the archive
    limit=()
    ! command -v timeout >/dev/null 2>&1 || limit=(timeout 120)
    # Left over from an interrupted attempt.
    rm -f "$2".[0-9]*
    new=$2.$$
    # shellcheck disable=SC2086
    ${limit[@]+"${limit[@]}"} "$JAVA" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx1g "-XX:ArchiveClassesAtExit=$new" \
      "-Dlogback.configurationFile=$1/conf/logback-client.xml" \
      "-Djava.util.logging.config.file=$1/conf/logging-client.properties" -cp "$1/lib/*" io.ringkv.cli.Main dev \
      --exec 'put a 1; get a; mget a b; incr n; cas b 1 --if-absent; scan; get a --consistency stale; del a; status' \
      >"$1/cds/log" 2>&1 </dev/null 7>&- || true
    if [ -s "$new" ]; then mv -f "$new" "$2"; else rm -f "$new"; : >"$2.failed"; fi
  ) 7>"$1/cds/lock"
}
