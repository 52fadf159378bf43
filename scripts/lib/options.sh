# Reads the launcher's JVM options and the user's, and lets the user's win. To be sourced. It starts no program, because every
# command runs it. See docs/operate/configure.md.
# shellcheck shell=bash

ARGUMENT_FILES=${BASH_SOURCE[0]%/*}/jvm
COLLECTOR='^-XX:\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC$'

# Adds the options of argument files to `options`. The JVM could read the files, but then none of their options could be left out.
add_options() { # names of files in jvm/
  local name line
  for name in "$@"; do
    while read -r line; do
      [[ $line != -* ]] || options+=("$line")
    done <"$ARGUMENT_FILES/$name.args"
  done
}

# Sets `words` to the options in a text, with their quotes, within which they may have spaces.
split_options() { split_bytes "$1" 2>/dev/null; } # bash complains when it returns to a missing locale

# In another locale, a pattern would stop at a byte that is no character.
split_bytes() { # text
  local LC_ALL=C pattern="^[[:space:]]*((\"[^\"]*\"|'[^']*'|[^[:space:]])+)" rest=$1
  words=()
  while [[ $rest =~ $pattern ]]; do
    words+=("${BASH_REMATCH[1]}")
    rest=${rest#"${BASH_REMATCH[0]}"}
  done
}

# Like split_options, and removes the quotes as the JVM does in its own variables. One without a partner stays.
unquote_options() { unquote_bytes "$1" 2>/dev/null; }

unquote_bytes() { # text
  local LC_ALL=C at rest quoted="^([^\"']*)(\"([^\"]*)\"|'([^']*)')"
  split_bytes "$1"
  for ((at = 0; at < ${#words[@]}; at++)); do
    rest=${words[at]} words[at]=''
    while [[ $rest =~ $quoted ]]; do
      words[at]+=${BASH_REMATCH[1]}${BASH_REMATCH[3]}${BASH_REMATCH[4]}
      rest=${rest#"${BASH_REMATCH[0]}"}
    done
    words[at]+=$rest
  done
}

# Adds the options in a text to `expanded`, without quotes, and with the contents of the files that they name. It is only for
# inspection: the JVM gets the text as it is.
expand_options() { # text, depth of files, prefix of each option
  local words word line file prefix
  split_options "$1"
  for word in ${words[@]+"${words[@]}"}; do
    word=${3:-}${word//[\"\']/} prefix=''
    case "$word" in
      \#*) return 0 ;;
      @*) file=${word#@} ;;
      -XX:VMOptionsFile=*) file=${word#*=} ;;
      -XX:Flags=*) file=${word#*=} prefix=-XX: ;;
      -XX:MaxHeapSize=*) expanded+=("-Xmx${word#*=}"); continue ;;
      -Xms*) expanded+=("$word" "-XX:MinHeapSize=${word#-Xms}"); continue ;;
      -XX:InitialHeapSize=*) expanded+=("-Xms${word#*=}"); continue ;;
      *) expanded+=("$word"); continue ;;
    esac
    # Reading a pipe would take its content from the JVM.
    [[ ${2:-0} -lt 3 && -f $file && -r $file ]] || continue
    while read -r line || [ -n "$line" ]; do
      [[ $line == \#* ]] || expand_options "$line" $((${2:-0} + 1)) "$prefix"
    done <"$file"
  done
}

# Sets `user` to the user's options, in the order in which the JVM reads them, and `early` to those before the launcher's.
read_user_options() { # the option for RINGKV_HEAP, if any
  local expanded=()
  expand_options "${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}"
  early=(${expanded[@]+"${expanded[@]}"})
  expand_options "$* ${RINGKV_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}"
  user=(${expanded[@]+"${expanded[@]}"})
}

# Sets `name` to what an option sets, such as UseG1GC, Xmx or Dfile.encoding.
name_option() { # option
  case "$1" in
    -XX:*) name=${1#-XX:} name=${name#[+-]} name=${name%%=*} ;;
    -Xm[xsn]*) name=${1:1:3} ;;
    -Xminf* | -Xmaxf*) name=${1:1:5} ;;
    -X*) name=${1#-} name=${name%%[:=]*} ;;
    *) name=${1#-} name=${name%%=*} ;;
  esac
}

# Sets `rivals` to the names of the options that one of the launcher's would override or contradict.
find_rivals() { # its name
  local shares='MaxRAM MaxRAMPercentage AggressiveHeap' young='Xmn NewSize MaxNewSize NewRatio G1NewSizePercent G1MaxNewSizePercent'
  local archives='ArchiveClassesAtExit AutoCreateSharedArchive AOTCache AOTCacheOutput AOTMode AOTConfiguration'
  case "$1" in
    Use*GC) rivals='collector AggressiveHeap' ;;
    Xmx) rivals=$shares ;;
    Xms) rivals="MinHeapSize InitialRAMPercentage $shares $young" ;;
    Xmn) rivals="Xms $shares $young" ;;
    MinHeapFreeRatio) rivals='MaxHeapFreeRatio Xminf Xmaxf' ;;
    MaxTenuringThreshold) rivals='InitialTenuringThreshold AlwaysTenure NeverTenure' ;;
    MaxGCPauseMillis) rivals=GCPauseIntervalMillis ;;
    TieredStopAtLevel) rivals='TieredCompilation CompilationMode' ;;
    CICompilerCount) rivals=CICompilerCountPerCPU ;;
    ReservedCodeCacheSize) rivals='Xmaxjitcodesize InitialCodeCacheSize NonNMethodCodeHeapSize ProfiledCodeHeapSize NonProfiledCodeHeapSize' ;;
    UseTransparentHugePages) rivals=UseLargePages ;;
    DisplayVMOutputToStderr) rivals=DisplayVMOutputToStdout ;;
    BytecodeVerificationRemote) rivals='Xverify BytecodeVerificationLocal' ;;
    Xshare | SharedArchiveFile) rivals=$archives ;;
    AOTCache) rivals="$archives Xshare SharedArchiveFile SharedClassListFile DumpLoadedClassList" ;;
    *) rivals='' ;;
  esac
  case "$1" in
    UnlockDiagnosticVMOptions | -enable-native-access | Xlog) ;; # they add to the user's
    *) rivals+=" $1" ;;
  esac
}

# Removes from `options` each one that the user has decided otherwise.
yield_to_user() {
  local names=' ' kept=() option name rivals rival
  [ ${#user[@]} != 0 ] || return 0
  for option in "${user[@]}"; do
    name_option "$option"
    names+="$name "
    [[ ! $option =~ $COLLECTOR ]] || names+='collector '
  done
  for option in "${options[@]}"; do
    name_option "$option"
    find_rivals "$name"
    for rival in $rivals; do [[ $names != *" $rival "* ]] || continue 2; done
    kept+=("$option")
  done
  options=("${kept[@]}")
}

# Moves the launcher's -Xlog options ahead of the user's, because -Xlog:disable ends the logs that come before it.
precede_user_logs() {
  local kept=() option logs='' first=JDK_JAVA_OPTIONS
  [[ " ${early[*]:-}" =~ \ -(Xlog|verbose) ]] || return 0
  for option in "${options[@]}"; do
    if [[ $option == -Xlog:* ]]; then logs+="$option "; else kept+=("$option"); fi
  done
  options=("${kept[@]}")
  [ -z "${JAVA_TOOL_OPTIONS:-}" ] || first=JAVA_TOOL_OPTIONS
  export "$first=$logs${!first}"
}

# Turns off all of the user's collectors but the last, because the JVM refuses two. `words` are the options that follow `options`.
keep_last_collector() {
  local at option chosen='' earlier=()
  for option in ${user[@]+"${user[@]}"}; do
    [[ ! $option =~ $COLLECTOR ]] || earlier+=("$chosen") chosen=$option
  done
  for option in ${earlier[@]+"${earlier[@]}"}; do
    [[ -n $option && $option != "$chosen" ]] || continue
    options+=("${option/+/-}")
    for ((at = 0; at < ${#words[@]}; at++)); do [ "${words[at]}" != "$option" ] || words[at]=${option/+/-}; done
  done
}
