# The options of the JIT compilers. To be sourced, after container.sh. docs/internals/benchmarks.md has the measurements.
# shellcheck shell=bash

# Sets JIT to the options for a command.
jit_options() { # command, its arguments
  local cores processes huge_pages=/sys/kernel/mm/transparent_hugepage/enabled
  JIT=()
  case "$1" in server | manager | dev | bench | overload | lab) ;; *) return 0 ;; esac
  if [ "$1" = server ] && [ -r "$huge_pages" ] && [[ $(<"$huge_pages") == *'[madvise]'* ]]; then
    JIT+=(-XX:+UseTransparentHugePages)
  fi
  # Once warm, the JVM's defaults need less CPU time. The options below only get there sooner.
  case "${RINGKV_JIT:-}" in
    '' | quick) ;;
    default) [ "$1" = manager ] || return 0 ;;
    *) echo "INVALID_CONFIG_VALUE: RINGKV_JIT must be default or quick." >&2; return 1 ;;
  esac
  # With more cores, the compilers' threads do not take the CPU from the requests.
  count_cores
  [ "$cores" -le 4 ] || return 0
  count_processes "${@:2}"
  # A server without a second core of its own has none for C2, which would delay its requests for minutes after each start.
  if [ "$1" = manager ] || [[ $1 == server && -z ${RINGKV_JIT:-} && $cores -le $processes ]]; then
    JIT+=(-XX:TieredStopAtLevel=1)
    return 0
  fi
  # Make each C2 compilation cheap, and final: little inlining, few loop passes, no speculation that could fail.
  JIT+=(-XX:MaxInlineLevel=3 -XX:FreqInlineSize=50 -XX:InlineSmallCode=500 -XX:LoopOptsCount=5 -XX:LoopUnrollLimit=0
    -XX:PerMethodTrapLimit=0 -XX:PerBytecodeTrapLimit=0)
  # Leave the interpreter and C1's profiling code early. Much of the write path runs only once per log entry.
  JIT+=(-XX:Tier0InvokeNotifyFreqLog=6 -XX:Tier3InvocationThreshold=60 -XX:Tier3InvokeNotifyFreqLog=8
    -XX:Tier4InvocationThreshold=400 -XX:Tier4MinInvocationThreshold=100 -XX:Tier4CompileThreshold=2000)
  [ "$1" = server ] || return 0
  # Code that collects profiles is several times slower. While C2 has work, a method runs without profiles, and asks again
  # after 2^14 calls. So only few methods are slow at a time, and C2 starts with the busiest.
  JIT+=(-XX:CICompilerCount=2 -XX:Tier3DelayOn=0 -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14
    -XX:Tier2BackedgeNotifyFreqLog=18 -XX:Tier0ProfilingStartPercentage=100000)
}

# Sets `processes` to the number of the cluster's processes that are known to share this machine.
count_processes() { # arguments of the command
  local word previous='' peers=${RINGKV_PEERS:-}
  for word in "$@"; do
    case "$previous $word" in '--peers '* | *' --peers='*) peers=${word#--peers=} ;; esac
    previous=$word
  done
  case "$peers" in 127.* | localhost* | '[::1]'*) peers=${peers//[!,]/} ;; *) peers='' ;; esac
  processes=${RINGKV_CLUSTER_PROCESSES:-$((${#peers} + 1))} # scripts/cluster sets that
}

# Lets requests go before the C2 compiler of the JVM that this process is about to become. The JVM's own option would slow C1
# too. With the lowest priority, the compiler would hold the JVM's locks for too long.
lower_c2_priority() {
  local attempt task name
  [[ " ${JIT[*]:-} " == *' -XX:Tier3DelayOn=0 '* ]] || return 0
  (
    for ((attempt = 0; attempt < 25; attempt++)); do
      sleep 0.2 && [ -d "/proc/$$" ] || exit 0
      for task in "/proc/$$/task"/*; do
        if read -r name <"$task/comm" && [[ $name == 'C2 Compiler'* ]]; then exec renice -n 10 -p "${task##*/}"; fi
      done
    done </dev/null >/dev/null 2>&1 &
  )
}

# For a client that sends only a few requests, Netty's pools, leak detector and channel ids do not repay their setup.
# shellcheck disable=SC2034
SHORT_COMMAND_PROPERTIES=(-Dio.netty.allocator.type=unpooled -Dio.grpc.netty.useCustomAllocator=false
  -Dio.netty.recycler.maxCapacityPerThread=0 -Dio.netty.leakDetection.level=disabled
  -Dio.netty.machineId=02:00:00:00:00:00 -Dio.netty.processId=1)
