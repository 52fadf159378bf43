# Starts nodes from an AOT cache, which has the classes and the method profiles of a loaded node; see
# docs/internals/command-line.md#the-aot-cache. Source this file after classdata.sh, beside whose archives the cache is kept.
# shellcheck shell=bash
# shellcheck disable=SC2153,SC2154 # set by read_user_options and class_data_prepare
# shellcheck disable=SC2034 # the launcher uses CLASS_DATA

# Makes the cache if that is asked for. For a node or a server, replaces the class data archive in CLASS_DATA with it.
aot_cache() { # distribution, yes or later to make a cache that is missing or out of date, command
  local directory archive installed
  [[ $2 = yes || $3 = server ]] && class_data_locate "$1" aot || return 0
  [ "$3" != server ] || aot_suits_options || return 0
  [[ $2 = no || $installed = yes ]] || aot_tried "$1" "$archive" || aot_make "$1" "$archive" "$2" || true
  if [ "$3" = server ] && class_data_usable "$1" "$archive" && aot_is_intact "$archive"; then
    # The JVM runs without a cache that does not fit, and reports that as an error.
    CLASS_DATA=(-Xlog:disable '-Xlog:all=warning,cds*=off,aot*=off:stderr' "-XX:AOTCache=$archive")
    # Mapped at another address, the whole cache would be copied into private memory.
    CLASS_DATA+=(-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0)
  fi
}

# Adds the JIT options that suit only a JVM that uses the cache. Call it after yield_to_user.
aot_jit_options() {
  jit_is_paced && [[ " ${options[*]} " == *' -XX:AOTCache='* ]] && aot_is_accepted || return 0
  add_options trained-jit
  yield_to_user
}

# Asks a JVM that exits once it has checked the cache, because many options decide this, such as a heap of 32 GiB. That JVM gets no
# option that opens a log or takes memory.
aot_is_accepted() {
  local option deciding=()
  for option in "${options[@]}" ${user[@]+"${user[@]}"}; do
    [[ $option =~ ^-(Xlog|verbose|Xm[sn]|XX:(MinHeapSize|\+AlwaysPreTouch)) ]] || deciding+=("$option")
  done
  env -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS -u _JAVA_OPTIONS "$JAVA" "${deciding[@]}" -cp "$CLASS_PATH" \
    -XX:AOTMode=on -version </dev/null >/dev/null 2>&1
}

# With these options the JVM would ignore the cache, but can still use most of the class data archive.
aot_suits_options() {
  local unsuited=' -(XX:\+Use(Z|Shenandoah|Epsilon)GC|agent|javaagent|Dcom\.sun\.management|-add-|-patch-module|XX:StartFlightRecording)'
  [[ ! " ${user[*]:-}" =~ $unsuited ]]
}

# Like class_data_tried. A cache is also trained again if it has been deleted or damaged, or its Java was replaced.
aot_tried() { # distribution, cache
  class_data_tried "$1" "$2" && [ -z "$(find -L "$JAVA" -cnewer "$2.tried" 2>/dev/null)" ] && { [ -s "$2.tried" ] || aot_is_intact "$2"; }
}

# A damaged cache would stop the JVM at every start, even with the JVM's own verification.
aot_is_intact() { # cache
  local sum
  read -r sum <"$1.sum" && [ "$(cksum <"$1")" = "$sum" ]
} 2>/dev/null

aot_make() { # distribution, cache, yes or later
  if [ "$3" = later ]; then
    ( (class_data_await_idle && aot_has_room "$2" && aot_make "$1" "$2" yes) </dev/null >/dev/null 2>&1 &)
    return 0
  fi
  class_data_own_directory "$1" "${2%/*}" || return 0
  (
    ! can_lock || lock_descriptor -n 7 || exit 0
    ! aot_tried "$1" "$2" || exit 0
    toolchain_say "training the AOT cache of nodes (once, for about two minutes) ..."
    cd / && aot_train "$1" "$2"
    [ -f "$2" ] || toolchain_say "the training has failed, so nodes start without an AOT cache; see ${2%/*}/aot.log"
  ) 7>"${2%/*}/aot.lock"
}

# Whether the two JVMs of the training and their files fit beside the node. A node may use four fifths of a memory limit, and becomes
# read-only on a disk that is 90 % full.
aot_has_room() { # cache
  local name kib memory_limit
  find_memory_limit && [ "${memory_limit:-8192}" -ge 8192 ] && mkdir -p "${1%/*}" || return 1
  df -Pk "${1%/*}" | awk 'NR == 2 { exit !($4 > 2 ^ 25 || $4 - 2 ^ 20 > 0.15 * ($3 + $4)) }' || return 1
  while read -r name kib _; do
    [[ $name != MemAvailable: || $kib -ge $((2 << 20)) ]] || return 1
  done <"${RINGKV_TOOLCHAIN_ROOT:-}/proc/meminfo"
}

# Records a training run, and writes the cache from the recording. It changes the environment, so call it in a subshell.
aot_train() { # distribution, cache
  local new=$2.$$ result=incomplete jvm client_path create limit=(env) options=()
  # Each is 130 MB: those of an earlier Java or RingKV, and the remains of an interrupted attempt.
  rm -rf "${2%/*}"/*.aot "${2%/*}"/*.aot.*
  class_data_prepare "$1"
  ! command -v timeout >/dev/null 2>&1 || limit=(timeout --foreground 1800)
  add_options node server member
  # The JVM refuses a cache that was made with other options for modules, or another class path.
  jvm=("$JAVA" "${options[@]}" -Xmx512m --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
    "-Dlogback.configurationFile=$1/conf/logback.xml" "-Djava.util.logging.config.file=$1/conf/logging.properties" -cp "$1/lib/*")
  # Adapters are machine code for this CPU. Java 25 loads them on any CPU, and crashes on one with fewer instructions.
  create=(-XX:AOTMode=create -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching)
  {
    mkdir -m 700 "$new.data" \
      && "${limit[@]}" "${jvm[@]}" -XX:TieredStopAtLevel=1 io.ringkv.app.training.Training "$new.data" "$new.recording" "${jvm[@]}" \
      && "${limit[@]}" "${jvm[@]}" "${create[@]}" "-XX:AOTConfiguration=$new.recording" "-XX:AOTCache=$new" \
      && cksum <"$new" >"$2.sum" && mv -f "$new" "$2" && result=''
  } >"${2%/*}/aot.log" 2>&1 </dev/null 7>&- || true
  rm -rf "$new" "$new".*
  printf %s "$result" >"$2.tried"
}
