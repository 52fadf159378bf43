# The options of the JIT compilers. To be sourced. docs/internals/benchmarks.md explains them.
# shellcheck shell=bash

# Sets JIT to the options for a command. They only pace the compilers, so the final code is as fast as with the JVM's defaults.
jit_options() { # command
  local huge_pages=/sys/kernel/mm/transparent_hugepage/enabled
  JIT=()
  case "$1" in server | manager | dev | bench | overload | lab) ;; *) return 0 ;; esac
  if [ "$1" = server ] && [ -r "$huge_pages" ] && [[ $(<"$huge_pages") == *'[madvise]'* ]]; then
    JIT+=(-XX:+UseTransparentHugePages)
  fi
  case "${RINGKV_JIT:-}" in
    '' | quick) ;;
    default) return 0 ;;
    *) echo "INVALID_CONFIG_VALUE: RINGKV_JIT must be default or quick." >&2; return 1 ;;
  esac
  # Leave the interpreter early. Much of the write path runs only once per log entry.
  JIT+=(-XX:Tier0InvokeNotifyFreqLog=6 -XX:Tier3InvocationThreshold=60 -XX:Tier3InvokeNotifyFreqLog=8)
  # Code that collects profiles is several times slower. While C2 has work, a method runs without profiles, and asks again
  # after 2^14 calls. So only few methods are slow at a time, and C2 starts with the busiest.
  JIT+=(-XX:CICompilerCount=2 -XX:Tier3DelayOn=0 -XX:Tier3DelayOff=0 -XX:Tier2InvokeNotifyFreqLog=14
    -XX:Tier2BackedgeNotifyFreqLog=18 -XX:Tier0ProfilingStartPercentage=100000)
}

# Lets requests go before the C2 compiler of the JVM that this process is about to become. The JVM's own option would slow C1
# too. With a lower priority, the compiler of a saturated node would not finish within minutes.
lower_c2_priority() {
  local attempt task name
  [[ " ${JIT[*]:-} " == *' -XX:Tier3DelayOn=0 '* ]] || return 0
  (
    for ((attempt = 0; attempt < 25; attempt++)); do
      sleep 0.2 && [ -d "/proc/$$" ] || exit 0
      for task in "/proc/$$/task"/*; do
        if read -r name <"$task/comm" && [[ $name == 'C2 Compiler'* ]]; then exec renice $(($(nice) + 5)) -p "${task##*/}"; fi
      done
    done </dev/null >/dev/null 2>&1 &
  )
}

# For a client that sends only a few requests, Netty's pools, leak detector and channel ids do not repay their setup.
# shellcheck disable=SC2034
SHORT_COMMAND_PROPERTIES=(-Dio.netty.allocator.type=unpooled -Dio.grpc.netty.useCustomAllocator=false
  -Dio.netty.recycler.maxCapacityPerThread=0 -Dio.netty.leakDetection.level=disabled
  -Dio.netty.machineId=02:00:00:00:00:00 -Dio.netty.processId=1)
