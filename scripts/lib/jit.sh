# The options of the JIT compilers. To be sourced, after options.sh. docs/internals/benchmarks.md explains them.
# shellcheck shell=bash

jit_options() { # command; adds to `options`
  local huge_pages=/sys/kernel/mm/transparent_hugepage/enabled
  case "$1" in server | manager | dev | bench | overload | lab) ;; *) return 0 ;; esac
  if [ "$1" = server ] && [ -r "$huge_pages" ] && [[ $(<"$huge_pages") == *'[madvise]'* ]]; then
    options+=(-XX:+UseTransparentHugePages)
  fi
  case "${RINGKV_JIT:-}" in
    '') add_options paced-jit ;;
    default) ;;
    *) echo "INVALID_CONFIG_VALUE: RINGKV_JIT must be default, or unset." >&2; return 1 ;;
  esac
}

jit_is_paced() { [[ " ${options[*]} " == *' -XX:Tier3DelayOn=0 '* ]]; }

# Lets requests go before the C2 compiler of the JVM that this process is about to become. The JVM's own option would slow C1
# too. With a lower priority, the compiler of a saturated node would not finish within minutes.
lower_c2_priority() {
  local attempt task name
  jit_is_paced || return 0
  (
    for ((attempt = 0; attempt < 25; attempt++)); do
      sleep 0.2 && [ -d "/proc/$$" ] || exit 0
      for task in "/proc/$$/task"/*; do
        if read -r name <"$task/comm" && [[ $name == 'C2 Compiler'* ]]; then exec renice $(($(nice) + 5)) -p "${task##*/}"; fi
      done
    done </dev/null >/dev/null 2>&1 &
  )
}
