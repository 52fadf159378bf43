# Keeps a node's JVM options from the commands that run beside it. `docker exec` and `kubectl exec` pass on all variables of the
# node's container. To be sourced. See docs/operate/configure.md.
# shellcheck shell=bash

# shellcheck source=scripts/lib/options.sh
. "${BASH_SOURCE[0]%/*}/options.sh"

# Succeeds if the command runs until it is stopped, or starts such processes. Their options are the user's choice.
takes_node_options() { # command, subcommand
  case "$1:$2" in
    node: | server: | manager: | servers:* | dev:* | lab:* | backup:follow) return 0 ;;
    *) return 1 ;;
  esac
}

# Succeeds if a second JVM with this option would take the node's port, files or memory, or print among the command's output.
is_node_option() { # option
  case "$1" in
    -Dcom.sun.management.* | -javaagent:* | -agentlib:* | -agentpath:* | -Xrun*) ;;
    -Xlog:*:* | -Xlog:*gc* | -Xlog:*safepoint* | -Xloggc:* | -verbose* | -XX:+Print* | -XX:+LogVMOutput | -XX:LogFile=*) ;;
    -XX:StartFlightRecording* | -XX:FlightRecorderOptions* | -XX:NativeMemoryTracking=* | -XX:HeapDumpPath=* | -XX:On*Error=*) ;;
    -Dlogback.configurationFile=* | -Djava.util.logging.config.file=*) ;;
    -XX:ErrorFile=* | -XX:ArchiveClassesAtExit=* | -XX:DumpLoadedClassList=* | -XX:AOTCacheOutput=*) ;;
    -Xms* | -Xmn* | -XX:Initial* | -XX:MinHeapSize=* | -XX:SoftMaxHeapSize=* | -XX:*NewSize=* | -XX:+AlwaysPreTouch | -XX:+UseLargePages) ;;
    *) return 1 ;;
  esac
}

# Removes those options, and the files that hold one, from all variables that give the JVM options. Adds RINGKV_CLI_JAVA_OPTS as it is.
drop_node_options() {
  local variable words word expanded option kept
  for variable in RINGKV_JAVA_OPTS JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS; do
    kept=''
    split_options "${!variable:-}"
    for word in ${words[@]+"${words[@]}"}; do
      expanded=()
      expand_options "$word"
      for option in ${expanded[@]+"${expanded[@]}"}; do ! is_node_option "$option" || continue 2; done
      kept+=${kept:+ }$word
    done
    if [ -n "$kept" ]; then export "$variable=$kept"; else unset "$variable"; fi
  done
  [ -z "${RINGKV_CLI_JAVA_OPTS:-}" ] || RINGKV_JAVA_OPTS="${RINGKV_JAVA_OPTS:-} $RINGKV_CLI_JAVA_OPTS"
}
