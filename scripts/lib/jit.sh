# The options of the JIT compilers. To be sourced, after container.sh. docs/internals/benchmarks.md has the measurements.
# shellcheck shell=bash

# Sets JIT to the options for a command.
jit_options() { # command, not empty for a server of the lab
  local cores huge_pages=/sys/kernel/mm/transparent_hugepage/enabled
  JIT=()
  case "$1" in server | manager | dev | bench | overload | lab) ;; *) return 0 ;; esac
  if [ "$1" = server ] && [ -r "$huge_pages" ] && [[ $(<"$huge_pages") == *'[madvise]'* ]]; then
    JIT+=(-XX:+UseTransparentHugePages)
  fi
  # Once warm, the JVM's defaults need less CPU time. The options below only get there sooner.
  case "${RINGKV_JIT:-}" in
    '') [ "$1" != server ] || [ -n "$2${RINGKV_CLUSTER_PROCESSES:-}" ] || return 0 ;; # scripts/cluster sets that
    default) [ "$1" = manager ] || return 0 ;;
    quick) ;;
    *) echo "INVALID_CONFIG_VALUE: RINGKV_JIT must be default or quick." >&2; return 1 ;;
  esac
  # With more cores, the compilers' threads do not take the CPU from the requests.
  count_cores
  [ "$cores" -le 4 ] || return 0
  if [ "$1" = manager ]; then
    JIT+=(-XX:TieredStopAtLevel=1)
    return 0
  fi
  # Make each C2 compilation cheap, and final: little inlining, few loop passes, no speculation that could fail.
  JIT+=(-XX:MaxInlineLevel=3 -XX:FreqInlineSize=50 -XX:InlineSmallCode=500 -XX:LoopOptsCount=5 -XX:LoopUnrollLimit=0
    -XX:PerMethodTrapLimit=0 -XX:PerBytecodeTrapLimit=0)
  # Leave the interpreter and C1's profiling code early. Much of the write path runs only once per log entry.
  JIT+=(-XX:Tier0InvokeNotifyFreqLog=6 -XX:Tier3InvocationThreshold=60 -XX:Tier3InvokeNotifyFreqLog=8
    -XX:Tier4InvocationThreshold=400 -XX:Tier4MinInvocationThreshold=100 -XX:Tier4CompileThreshold=2000)
}

# For a client that sends only a few requests, Netty's pools, leak detector and channel ids do not repay their setup.
# shellcheck disable=SC2034
SHORT_COMMAND_PROPERTIES=(-Dio.netty.allocator.type=unpooled -Dio.grpc.netty.useCustomAllocator=false
  -Dio.netty.recycler.maxCapacityPerThread=0 -Dio.netty.leakDetection.level=disabled
  -Dio.netty.machineId=02:00:00:00:00:00 -Dio.netty.processId=1)
