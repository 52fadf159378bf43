# Adapts the JVM's options to the platform: its limits, the sizes that the user sets, and its temporary directory.
# To be sourced. fit_to_platform starts no program, because every command runs it. See docs/operate/configure.md.
# shellcheck shell=bash
# shellcheck disable=SC2154 # read_user_options sets user and early, and the launcher heap_option

# Sets `mib` to a size as the JVM reads it, such as 512m or 2g; fails for anything else.
to_mib() { # size
  local number=${1%[kKmMgGtT]}
  case "$number" in '' | *[!0-9]*) return 1 ;; esac
  case "${1#"$number"}" in
    '') mib=$((10#$number >> 20)) ;;
    [kK]) mib=$((10#$number >> 10)) ;;
    [mM]) mib=$((10#$number)) ;;
    [gG]) mib=$((10#$number << 10)) ;;
    *) mib=$((10#$number << 20)) ;;
  esac
}

# Sets `cgroups` to the directories, of version 1 and 2, of this process's cgroup and its ancestors. Not all exist: a
# container sees its own cgroup at the root of the mount, whatever path /proc names.
find_cgroups() { # controller
  local base=${RINGKV_TOOLCHAIN_ROOT:-} controllers path mount
  cgroups=()
  [ -r "$base/proc/self/cgroup" ] || return 0
  while IFS=: read -r _ controllers path; do
    case ",$controllers," in
      ,,) mount=$base/sys/fs/cgroup ;;
      *,"$1",*) mount=$base/sys/fs/cgroup/$1 ;;
      *) continue ;;
    esac
    while :; do
      cgroups+=("$mount$path")
      [[ $path == */* ]] || break
      path=${path%/*}
    done
  done <"$base/proc/self/cgroup"
}

# Sets `mib` to the machine's memory; fails if that is unknown, as on macOS.
machine_memory() {
  local kib
  { read -r _ kib _ <"${RINGKV_TOOLCHAIN_ROOT:-}/proc/meminfo"; } 2>/dev/null && to_mib "${kib}k"
}

# Sets `memory_limit` to the lowest limit of the cgroups, in MiB; to nothing if there is none below the machine's memory.
find_memory_limit() {
  local cgroups cgroup file value lowest mib
  memory_limit=''
  machine_memory || return 0
  lowest=$mib
  find_cgroups memory
  for cgroup in ${cgroups[@]+"${cgroups[@]}"}; do
    for file in memory.max memory.high memory.limit_in_bytes; do
      if { read -r value <"$cgroup/$file"; } 2>/dev/null && to_mib "$value" && [ "$mib" -lt "$lowest" ]; then
        lowest=$mib memory_limit=$mib
      fi
    done
  done
}

# Sets `cores` to the number of cores, or to the lowest CPU quota of the cgroups, rounded up, if that is less.
count_cores() {
  local cgroups cgroup quota period
  cores=$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN 2>/dev/null || echo 2) # macOS has no nproc
  find_cgroups cpu
  for cgroup in ${cgroups[@]+"${cgroups[@]}"}; do
    {
      read -r quota period <"$cgroup/cpu.max" \
        || { read -r quota <"$cgroup/cpu.cfs_quota_us" && read -r period <"$cgroup/cpu.cfs_period_us"; }
    } 2>/dev/null || continue
    case "$quota" in max | -1) continue ;; esac
    [ "$quota" -ge $((cores * period)) ] || cores=$(((quota + period - 1) / period))
  done
}

# Sets `value` to what follows the prefix in the last of these options that has it; fails if there is none.
last_value() { # prefix, options
  local prefix=$1 option
  shift
  value=''
  for option in "$@"; do
    case "$option" in "$prefix"*) value=${option#"$prefix"} ;; esac
  done
  [ -n "$value" ]
}

# Likewise, and sets `mib` to that size.
last_size() { last_value "$@" && to_mib "$value"; }

# The JVM refuses heap sizes that are out of order, so each of the user's gives way to the later ones. If one had to, this sets
# `heap_sizes` to the options that must follow all others, and adds them to `user`.
order_heap_sizes() {
  # -Xms also sets the minimum, which therefore follows it. Each pair is a size and one that may not be smaller.
  local prefixes=(-Xmx -Xms -XX:MinHeapSize= -XX:SoftMaxHeapSize=) pairs=' 1:0 2:0 2:1 3:0 ' sizes=() mibs=() at size later moved=no mib value
  heap_sizes=()
  for ((at = ${#user[@]} - 1; at >= 0; at--)); do
    for size in 0 1 2 3; do
      if [ -n "${sizes[size]:-}" ] || ! last_size "${prefixes[size]}" "${user[at]}"; then continue; fi
      for later in ${sizes[@]+"${!sizes[@]}"}; do
        if [[ ($pairs == *" $size:$later "* && $mib -gt ${mibs[later]}) || ($pairs == *" $later:$size "* && $mib -lt ${mibs[later]}) ]]; then
          mib=${mibs[later]} value=${sizes[later]} moved=yes
        fi
      done
      mibs[size]=$mib sizes[size]=$value
    done
  done
  [ $moved = yes ] || return 0
  for size in "${!sizes[@]}"; do heap_sizes+=("${prefixes[size]}${sizes[size]}"); done
  user+=("${heap_sizes[@]}")
  # The JVM reads this variable after its command line.
  [ -z "${_JAVA_OPTIONS:-}" ] || _JAVA_OPTIONS+=" ${heap_sizes[*]}"
}

# Likewise for a percentage, which `value` then has in millionths.
last_share() {
  last_value "$@" && [[ $value =~ ^([0-9]+)\.?([0-9]*) ]] || return 1
  value=${BASH_REMATCH[2]}0000
  value=$((10#${BASH_REMATCH[1]}${value:0:4}))
}

# Sets `heap` to the maximum heap that the JVM will have, in MiB. If the user has set none, it raises the launcher's to hold the sizes
# that the user has set.
settle_heap() { # adds to `options`, `heap_sizes` and `user`
  local given=(${user[@]+"${user[@]}"} '') prefix memory=$memory_limit millionths='' size='' initial
  if last_size -Xmx "${given[@]}"; then
    heap=$mib
    return 0
  fi
  if last_share -XX:MaxRAMPercentage= "${given[@]}" && [ "$value" -ge 10000 ]; then millionths=$value; fi
  [[ " ${given[*]} " != *' -XX:+AggressiveHeap '* ]] || millionths=500000
  if last_size -XX:MaxRAM= "${given[@]}"; then memory=$mib millionths=${millionths:-250000}; fi
  last_size -Xmx "${options[@]}" && heap=$mib
  if [ -n "$millionths" ]; then
    [ -z "$memory" ] || heap=$((memory * millionths / 1000000))
    for prefix in -Xms -XX:MinHeapSize= -XX:SoftMaxHeapSize=; do
      if last_size "$prefix" "${given[@]}" && [ "$mib" -ge "$heap" ]; then heap=$mib size=$value; fi
    done
    # The JVM sees neither RINGKV_MEMORY nor a soft limit, and Java 27 ignores the user's MaxRAM.
    [ -n "$memory" ] || return 0
    heap_sizes+=("-Xmx${size:-${heap}m}") user+=("-Xmx${size:-${heap}m}")
    if ! [[ " ${given[*]}" =~ \ -(Xms|Xmn|XX:MinHeapSize=|XX:NewSize=|XX:\+AggressiveHeap) ]]; then
      last_share -XX:InitialRAMPercentage= "${given[@]}" || value=15625 # the JVM's default
      initial=$((memory * value / 1000000))
      options+=("-XX:InitialHeapSize=$((initial < 8 ? 8 : initial > heap ? heap : initial))m")
    fi
    return 0
  fi
  for prefix in -Xms -XX:MinHeapSize= -XX:SoftMaxHeapSize=; do
    if last_size "$prefix" "${given[@]}" && [ "$mib" -ge "$heap" ]; then heap=$mib options+=("-Xmx$value"); fi
  done
  # The old generation needs room too.
  for prefix in -Xmn -XX:NewSize= -XX:MaxNewSize=; do
    if last_size "$prefix" "${given[@]}" && [ $((2 * mib)) -gt "$heap" ]; then heap=$((2 * mib)) options+=("-Xmx$((2 * mib))m"); fi
  done
}

# Divides the memory limit. The JVM itself gets 160 MiB, and threads and the page cache get a fifth of the rest.
fit_memory() { # command; adds to `options`
  local usable heap planned direct mib
  usable=$(((memory_limit - 160) * 4 / 5))
  case "$1" in
    # The log buffers of replicas are in direct memory.
    server | servers | small-server | dev) heap=$((usable / 2)) ;;
    *) heap=$((usable * 3 / 4)) ;;
  esac
  heap=$((heap < 64 ? 64 : heap > 8192 ? 8192 : heap))
  case "$1" in
    server | servers | manager) ;;
    *) if last_size -Xmx "${options[@]}" && [ "$mib" -lt "$heap" ]; then heap=$mib; fi ;;
  esac
  [ -n "$heap_option" ] || options+=("-Xmx${heap}m")
  planned=$heap
  settle_heap
  direct=$((usable - heap))
  direct=$((direct < 64 ? 64 : direct > 8192 ? 8192 : direct))
  options+=("-XX:MaxDirectMemorySize=${direct}m")
  if last_size -XX:MaxDirectMemorySize= ${user[@]+"${user[@]}"}; then direct=$mib planned=$heap; fi
  case "$1" in
    server | servers | small-server | manager)
      if [ $((160 + heap + direct)) -gt "$memory_limit" ]; then
        echo "ringkv: warning: a heap of $heap MiB, $direct MiB of direct memory and the JVM may not fit into the memory limit" \
          "of $memory_limit MiB; the kernel may kill this process" >&2
      elif [[ $1 != manager && $heap -gt $planned && $direct = 64 ]]; then
        echo "ringkv: warning: your heap of $heap MiB leaves only $direct MiB of direct memory, which holds few replicas." \
          "Lower it in JAVA_TOOL_OPTIONS or your other JVM options, or set RINGKV_HEAP=${planned}m" >&2
      fi
      ;;
  esac
}

# Without a limit, the servers on a machine share a quarter of its memory, as a JVM would take by default. Each gets at most 8 GiB,
# and at least 1 GiB or half of the machine's memory, whichever is less.
fit_machine() { # command, number of processes on the machine; adds to `options`
  local heap least mib
  case "$1" in server | servers) ;; *) return 0 ;; esac
  [ -z "${RINGKV_HEAP:-}" ] && machine_memory || return 0
  heap=$((mib / 4 / $2)) least=$((mib < 2048 ? mib / 2 : 1024))
  options+=("-Xmx$((heap < least ? least : heap > 8192 ? 8192 : heap))m")
}

# The JVM refuses to start with an initial heap above the maximum. That of the launcher gives way to a smaller maximum.
# Call it when `options` are otherwise complete.
fit_initial_sizes() { # adds to `options`
  local given=(${early[@]+"${early[@]}"} "${options[@]}") heap mib value
  last_size -Xmx "${options[@]}" ${user[@]+"${user[@]}"} || return 0
  heap=$mib
  if last_size -Xms "${options[@]}" && [ "$mib" -gt "$heap" ]; then options+=("-Xms${heap}m"); fi
  # A young generation that was meant for a larger heap would leave no room for the old one. The user's own pair of sizes stays.
  last_size -Xmn "${given[@]}" && [ "$mib" -gt $((heap / 2)) ] || return 0
  [[ " ${early[*]:-} " == *" -Xmn$value "* ]] && last_size -Xmx "${early[@]}" && [ "$mib" = "$heap" ] || options+=("-Xmn$((heap / 3))m")
}

# Java ignores TMPDIR, and /tmp is not writable on a read-only root file system.
choose_temporary_directory() { # adds to `options`
  [ ! -w "${RINGKV_TOOLCHAIN_ROOT:-}/tmp" ] && [ -w "${TMPDIR:-}" ] || return 0
  options+=("-Djava.io.tmpdir=$TMPDIR")
}

# Changes `options`, which hold the defaults for an unknown machine. Of two options the JVM takes the later one.
fit_to_platform() { # command
  local memory_limit heap mib value
  if [ -z "${RINGKV_MEMORY:-}" ]; then
    find_memory_limit
  elif to_mib "$RINGKV_MEMORY" && [ "$mib" -gt 0 ]; then
    memory_limit=$mib
  else
    echo "INVALID_CONFIG_VALUE: RINGKV_MEMORY must be a size such as 512m or 4g." >&2
    return 1
  fi
  unset RINGKV_MEMORY # it is the memory of this process, not of those that it starts
  if [ -n "$memory_limit" ]; then
    fit_memory "$1"
  else
    fit_machine "$1" "${RINGKV_CLUSTER_PROCESSES:-1}"
    settle_heap
  fi
  unset RINGKV_CLUSTER_PROCESSES # set by scripts/cluster for this process
  choose_temporary_directory
}
