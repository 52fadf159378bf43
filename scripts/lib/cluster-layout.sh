# The layout of a cluster directory: settings, members, their addresses, and which process runs which member. Source
# this file; it uses dir, settings, say and fail of scripts/cluster.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/cluster
# shellcheck disable=SC2207 # bash 3.2 has no mapfile, and IDs contain no blanks

# The settings file is written once, whole, before the first process starts.
load_settings() {
  [ -f "$settings" ] || fail "no cluster in $dir (start one: ${scripts}cluster up --dir $dir)"
  local key value
  while IFS='=' read -r key value; do
    case "$key" in
      BASE_PORT) s_base_port=$value ;;
      SERVERS) s_servers=$value ;;
      NODES) s_nodes=$value ;;
      MANAGERS) s_managers=$value ;;
      SHARDS) s_shards=$value ;;
      AUTO_SPLIT) s_auto_split=$value ;;
      REPLICATION_FACTOR) s_replication_factor=$value ;;
      PER_JVM) s_per_jvm=$value ;;
      STANDBYS) s_standbys=$value ;;
      SECURE) s_secure=$value ;;
      NETWORK) s_network=$value ;;
      DISKS) s_disks=$value ;;
      CLOCKS) s_clocks=$value ;;
      SYNCS) s_syncs=$value ;;
      INSTRUCTIONS) s_instructions=$value ;;
    esac
  done <"$settings"
  if [ -z "${s_base_port:-}" ] || [ -z "${s_servers:-}" ] || [ -z "${s_managers:-}" ]; then
    fail "$settings is damaged: it must name BASE_PORT, SERVERS and MANAGERS"
  fi
  s_per_jvm=${s_per_jvm:-1} s_standbys=${s_standbys:-0} s_network=${s_network:-} s_secure=${s_secure:-no} s_auto_split=${s_auto_split:-}
  s_nodes=${s_nodes:-no} s_disks=${s_disks:-no} s_clocks=${s_clocks:-no} s_syncs=${s_syncs:-no} s_instructions=${s_instructions:-no}
  default_timeout
}

# Prints the names of the variables that configure the processes. The others concern only this machine or this call.
environment_names() {
  local name
  for name in "${!RINGKV_@}" CLUSTER_SERVER_COMMAND; do
    case "$name" in
      *_TERMINAL | *_PIPE | RINGKV_LOCK_* | RINGKV_ENDPOINTS | RINGKV_PROFILE | RINGKV_HOME | RINGKV_CLASS_DATA | RINGKV_TOOLCHAIN_ROOT) ;;
      RINGKV_TLS_CA | RINGKV_TLS_CERT | RINGKV_TLS_KEY | RINGKV_KEY | RINGKV_DEFAULT_KEY) ;;
      RINGKV_USER | RINGKV_PASSWORD | RINGKV_PASSWORD_FILE | RINGKV_TOKEN | RINGKV_TOKEN_FILE) ;;
      RINGKV_HTTP_PORT | RINGKV_JSON_PORT | RINGKV_RESP_PORT | RINGKV_ETCD_PORT) case "${!name:-}" in '' | *://*) ;; *) echo "$name" ;; esac ;;
      # Of Kubernetes services and Docker links. Every process gets its ports as a flag.
      *_SERVICE_HOST | *_PORT | *_PORT_* | *_NAME | *_ENV_*) ;;
      *) [ -z "${!name:-}" ] || echo "$name" ;;
    esac
  done
}

# Prints the names of the variables that keep_environment would add, change or drop.
changed_variables() {
  local name names variable saved=' '
  names=$(environment_names)
  [ -n "$names" ] || return 0
  if [ -f "$dir/environment" ]; then
    while IFS= read -r -d '' variable; do
      name=${variable%%=*}
      saved+="$name "
      [ "${!name:-}" = "${variable#*=}" ] || echo "$name"
    done <"$dir/environment"
  fi
  for name in $names; do
    case "$saved" in *" $name "*) ;; *) echo "$name" ;; esac
  done
}

# Saves the environment of `up` for processes that start later. A value may contain anything but a zero byte.
keep_environment() {
  local name names
  names=$(environment_names)
  [ -n "$names" ] || [ ! -f "$dir/environment" ] || return 0
  for name in $names; do printf '%s=%s\0' "$name" "${!name}"; done >"$dir/environment.new"
  mv "$dir/environment.new" "$dir/environment"
}

# Loads the saved environment, so that a process gets the cluster's settings regardless of the caller.
take_environment() {
  local name variable
  [ -f "$dir/environment" ] || return 0
  for name in $(environment_names); do unset "$name"; done
  while IFS= read -r -d '' variable; do export "${variable?}"; done <"$dir/environment"
}

# Large clusters take longer to start. No command waits for more than 300 s.
default_timeout() {
  [ -n "$timeout" ] || timeout=$((120 + 3 * s_servers))
  [ "$timeout" -le 300 ] || timeout=300
}

# A JVM needs seconds of CPU to start and warm up, so on few cores many servers share a few processes. There are at
# least three, because otherwise one would hold two of a shard's three replicas.
default_per_jvm() {
  local cores
  count_cores
  if [ "$s_servers" -le $((8 * cores)) ]; then
    echo 1
  elif [ "$s_servers" -lt 30 ]; then
    echo $((s_servers / 3))
  else
    echo 10
  fi
}

first_settings() {
  s_base_port=${base_port:-7400} s_servers=${servers:-3} s_managers=${managers:-3}
  s_shards=$shards s_auto_split=$auto_split s_replication_factor=$replication_factor s_standbys=${standbys:-0}
  s_per_jvm=${per_jvm:-$(default_per_jvm)} s_nodes=no
  [ -z "$nodes" ] || s_nodes=yes s_servers=$nodes s_managers=0 s_per_jvm=1
  s_network='' s_secure=$secure s_disks=$disks s_clocks=$clocks s_syncs=$syncs s_instructions=$instructions
  default_timeout
  [ $((s_base_port + 1000 + 10 * (s_managers + s_standbys))) -le 65535 ] || fail "--base-port $s_base_port is too high: manager ports would pass 65535" 2
  [ "$s_servers" -le 100 ] || fail "--servers $s_servers is over the limit of 100 (their ports would run into the managers')" 2
  # Hidden entries and lost+found come with a new volume, and `destroy` keeps them.
  local path
  for path in "$dir"/*; do
    [ ! -e "$path" ] || [ "$path" = "$dir/lost+found" ] || fail "$dir is not empty and holds no cluster: choose another --dir" 2
  done
  [ "$networks$disks$clocks$syncs$instructions" = nonononono ] || [ "$s_per_jvm" = 1 ] \
    || fail "--networks, --disks, --clocks, --syncs and --instructions need one process per server and cannot be combined with --per-jvm" 2
  [ "$disks" = no ] || disks_usable || fail "--disks is not possible here"
  [ "$clocks" = no ] || clocks_usable || fail "--clocks is not possible here"
  [ "$syncs" = no ] || syncs_usable || fail "--syncs is not possible here"
  [ "$networks" = no ] || claim_network
  printf 'BASE_PORT=%s\nSERVERS=%s\nMANAGERS=%s\nSHARDS=%s\nREPLICATION_FACTOR=%s\nPER_JVM=%s\nSTANDBYS=%s\nNETWORK=%s\nDISKS=%s\nCLOCKS=%s\nSYNCS=%s\nINSTRUCTIONS=%s\nSECURE=%s\nAUTO_SPLIT=%s\n' \
    "$s_base_port" "$s_servers" "$s_managers" "$s_shards" "$s_replication_factor" "$s_per_jvm" "$s_standbys" "$s_network" "$s_disks" "$s_clocks" "$s_syncs" "$s_instructions" "$s_secure" "$s_auto_split" >"$settings.new"
  [ "$s_nodes" = no ] || echo NODES=yes >>"$settings.new"
  mv "$settings.new" "$settings"
}

refuse_contradiction() { # flag, wanted, existing
  [ -z "$2" ] || [ "$2" = "$3" ] \
    || fail "$1 $2 contradicts the existing cluster in $dir, which has ${3:-the default} (use another --dir and --base-port, or destroy it first)" 2
}

# Nodes with addresses of their own all use the same ports, as they would on separate hosts.
server_port() {
  if [ "$s_nodes" = yes ] && [ -n "$s_network" ]; then echo "$s_base_port"; else echo $((s_base_port + 10 * ($1 - 1))); fi
}
manager_port() { echo $((s_base_port + 1000 + 10 * ($1 - 1))); }

port_of() { # id of a member
  case "$1" in [sn]*) server_port "${1#?}" ;; m*) manager_port "${1#m}" ;; esac
}

# The letter before the number of a member that stores data.
server_prefix() { if [ "$s_nodes" = yes ]; then echo n; else echo s; fi; }

addresses_of() { # ids
  local id list=''
  for id in "$@"; do list+=${list:+,}$(host_of "$id"):$(port_of "$id"); done
  echo "$list"
}

first_addresses() { # prefix, count
  local k members=()
  for ((k = 1; k <= $2; k++)); do members+=("$1$k"); done
  addresses_of "${members[@]}"
}

manager_addresses() {
  if [ "$s_nodes" = yes ]; then first_addresses n $((s_servers < 3 ? 1 : 3)); else first_addresses m "$s_managers"; fi
}

# Endpoints for clients: the servers first, then all managers, or all nodes; one live one is enough.
endpoints() {
  local managing
  managing=($(all_ids | grep '^[mn]'))
  [ "$s_nodes" = yes ] || printf '%s,' "$(first_addresses s $((s_servers < 3 ? s_servers : 3)))"
  addresses_of "${managing[@]}"
}

# All members: managers, standbys, the initial servers, and the members that joined later (they have a directory).
all_ids() {
  local k path first=$((s_managers + s_standbys)) prefix
  prefix=$(server_prefix)
  for ((k = 1; k <= first; k++)); do echo "m$k"; done
  for path in "$dir"/m[0-9]*; do
    [ -d "$path" ] || continue
    k=${path##*/m}
    [[ $k != *[!0-9]* ]] || continue # a backup copy, such as m2.bak
    [ "$k" -le "$first" ] || echo "m$k"
  done | sort -k 1.2n
  for ((k = 1; k <= s_servers; k++)); do echo "$prefix$k"; done
  for path in "$dir/$prefix"[0-9]*; do
    [ -d "$path" ] || continue
    k=${path##*/"$prefix"}
    [[ $k != *[!0-9]* ]] || continue # a backup copy, such as s2.bak
    [ "$k" -le "$s_servers" ] || echo "$prefix$k"
  done | sort -k 1.2n
}

# The process that runs a member: one of its own, unless the first servers share processes.
process_of() { # id
  local k=${1#?}
  case "$1" in
    s*) if [ "$s_per_jvm" -gt 1 ] && [ "$k" -le "$s_servers" ]; then echo "p$(((k - 1) / s_per_jvm + 1))"; else echo "$1"; fi ;;
    *) echo "$1" ;;
  esac
}

members_of() { # process -> the members it runs, a line each
  local k=${1#?} first last
  case "$1" in
    p*)
      first=$(((k - 1) * s_per_jvm + 1)) last=$((k * s_per_jvm))
      for ((k = first; k <= last && k <= s_servers; k++)); do echo "s$k"; done
      ;;
    *) echo "$1" ;;
  esac
}

# Describes the members of a process, such as "s1 to s10".
describe_members() { # process
  local members
  members=($(members_of "$1"))
  if [ ${#members[@]} -gt 1 ]; then echo "${members[0]} to ${members[${#members[@]} - 1]}"; else echo "${members[0]}"; fi
}

all_processes() {
  local id
  all_ids | while read -r id; do process_of "$id"; done | uniq
}

# Sets `named` to the members that the command is about.
name_members() {
  local id
  [ ${#ids[@]} -gt 0 ] || fail "$command needs an ID: s1, s2, ..., m1, m2, ..., servers, managers, or all" 2
  named=()
  for id in "${ids[@]}"; do
    case "$s_nodes:$id" in
      yes:n[0-9]*) named+=("$id"); continue ;;
      yes:all | yes:nodes | yes:servers | yes:managers) id=all ;;
      yes:*) fail "'$id' is not a valid ID in a cluster of nodes (expected n1, n2, ..., or all)" 2 ;;
    esac
    case "$id" in
      all) named+=($(all_ids)) ;;
      servers) named+=($(all_ids | grep '^s')) ;;
      managers) named+=($(all_ids | grep '^m')) ;;
      s[0-9]* | m[0-9]*) named+=("$id") ;;
      p[0-9]*) named+=($(members_of "$id")) ;;
      *) fail "'$id' is not a valid ID (expected s1, s2, ..., m1, m2, ..., servers, managers, or all)" 2 ;;
    esac
  done
}

# Sets `chosen` to the processes of the named members, each once. Warns if a process also runs other members, because
# the command affects them all.
choose_processes() {
  local id process member others
  name_members
  chosen=()
  for id in "${named[@]}"; do
    process=$(process_of "$id")
    case " ${chosen[*]-} " in *" $process "*) continue ;; esac
    chosen+=("$process")
    others=''
    for member in $(members_of "$process"); do
      case " ${named[*]} " in *" $member "*) ;; *) others=yes ;; esac
    done
    [ -z "$others" ] || say "$id shares its process with other servers: this affects $(describe_members "$process")"
  done
}
