# Gives each process of a cluster its own network namespace and address, so that traffic between them can be dropped.
# Linux, as root. Source this file after cluster-layout.sh; it uses say and fail of scripts/cluster.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/cluster

# Network N has the addresses 10.77.N.0/24, which exist in its namespaces and on its bridge only. Names of links may have
# 15 characters: rk-lab-254-m100.
network() { echo "rk-lab-$s_network"; }
namespace_of() { echo "rk-lab-$s_network-$1"; }

# Address of a member, or of `client`: this machine, as the members see it.
host_of() { # id
  [ -n "${s_network:-}" ] || { echo 127.0.0.1; return 0; }
  case "$1" in
    client) echo "10.77.$s_network.254" ;;
    [sn]*) echo "10.77.$s_network.${1#?}" ;;
    m*) echo "10.77.$s_network.$((120 + ${1#m}))" ;;
  esac
}

# The addresses that present and later members may have, separated by commas.
all_hosts() { seq -s , -f "10.77.$s_network.%g" 253; }

# Fails with the reason if this machine does not support --networks.
networks_usable() {
  local space=rk-lab-try-$$ tool result=0
  [ "$(uname -s)" = Linux ] || { say "--networks needs Linux"; return 1; }
  [ "$(id -u)" = 0 ] || { say "--networks needs root"; return 1; }
  for tool in ip tc iptables nsenter; do
    command -v "$tool" >/dev/null 2>&1 || { say "--networks needs the program $tool ($here/faults/install)"; return 1; }
  done
  ip netns add "$space" 2>/dev/null || { say "this system does not permit network namespaces"; return 1; }
  nsenter --net="/run/netns/$space" iptables -A INPUT -m statistic --mode random --probability 0.5 -j DROP 2>/dev/null \
    || { say "iptables does not work in a network namespace here"; result=1; }
  ip netns delete "$space"
  return $result
}

# Claims an unused network number and stores it in s_network.
claim_network() {
  networks_usable || fail "--networks is not possible here"
  local number
  for ((number = 1; number < 255; number++)); do
    ! ip -4 address show | grep -q " 10\.77\.$number\." || continue
    [ -z "$(ip -4 route show "10.77.$number.0/24")" ] || continue
    if ip link add "rk-lab-$number" type bridge 2>/dev/null; then
      s_network=$number
      return 0
    fi
  done
  fail "there is no free network in 10.77.0.0/16"
}

# Prints the directory of the cluster that owns the network; nothing if it has no owner.
network_owner() {
  local owner
  owner=$(ip link show "$(network)" 2>/dev/null | sed -n 's/^    alias //p') || true
  [ -z "$owner" ] || readlink -m "$owner"
}

# Creates the bridge if it is missing, and assigns it to this cluster. While a cluster is down another may take its
# number. Members keep their addresses, so the first cluster cannot start until the number is free again.
make_network() {
  [ -n "$s_network" ] || return 0
  local owner
  ip link show "$(network)" >/dev/null 2>&1 || ip link add "$(network)" type bridge
  owner=$(network_owner)
  [ -z "$owner" ] || [ "$owner" = "$(readlink -m "$dir")" ] \
    || fail "the network of this cluster is used by the one in $owner: take that one down first"
  ip link set "$(network)" alias "$dir" up
  ip address replace "$(host_of client)/24" dev "$(network)"
}

# Connects a process to the bridge, unless it is connected.
connect() { # id
  [ -n "$s_network" ] || return 0
  local space
  space=$(namespace_of "$1")
  [ ! -e "/run/netns/$space" ] || return 0
  ip netns add "$space"
  ip link add "$space" type veth peer name eth0 netns "$space"
  ip link set "$space" master "$(network)" up
  ip -n "$space" address add "$(host_of "$1")/24" dev eth0
  ip -n "$space" link set eth0 up
  ip -n "$space" link set lo up
}

# Removes the namespaces and the bridge, if they belong to this cluster.
remove_network() {
  [ -n "${s_network:-}" ] || return 0
  local path
  [ "$(network_owner)" = "$(readlink -m "$dir")" ] || return 0
  for path in /run/netns/"$(network)"-*; do
    [ -e "$path" ] || continue
    ip -n "${path##*/}" link delete delay0 2>/dev/null || true # ends the process that delays packets
    # Delete the veth link first; deleting only the namespace would remove it asynchronously.
    ip link delete "${path##*/}" || true
    ip netns delete "${path##*/}" || true
  done
  ip link delete "$(network)" || true
}

need_network() {
  [ -n "$s_network" ] || fail "$command needs a cluster that was created with --networks" 2
}

need_namespace() { # id
  [ -e "/run/netns/$(namespace_of "$1")" ] || fail "'$1' is not a member that has been started" 2
}

# Drops everything that FROM sends to TO. Packets are dropped at the receiver; those for this machine at the sender.
cut_links() { # FROM:TO ...
  need_network
  [ $# -gt 0 ] || fail "cut needs links, such as s1:s2 for the traffic from s1 to s2" 2
  change_links -A "$@"
}

change_links() { # -A: add a cut, -D: remove one, FROM:TO ...
  local change=$1 link from to place rules=()
  shift
  for link in "$@"; do
    case "$link" in ?*:?*) ;; *) fail "'$link' is not a link; write s1:s2 for the traffic from s1 to s2" 2 ;; esac
    from=${link%%:*} to=${link#*:}
    [ -n "$(host_of "$from")" ] || fail "'$from' is neither a member nor 'client'" 2
    if [ "$to" = client ]; then
      need_namespace "$from"
      rules+=("$from $change OUTPUT -d $(host_of client) -j DROP")
    else
      need_namespace "$to"
      rules+=("$to $change INPUT -s $(host_of "$from") -j DROP")
    fi
  done
  for place in $(printf '%s\n' "${rules[@]%% *}" | sort -u); do
    { echo '*filter'; printf '%s\n' "${rules[@]}" | sed -n "s/^$place //p"; echo COMMIT; } \
      | in_namespace "$place" iptables-restore --noflush
  done
}

in_namespace() { # id, program, arguments
  local space
  space=$(namespace_of "$1")
  shift
  nsenter --net="/run/netns/$space" "$@"
}

# Limits the bandwidth of members in both directions. Packets that are queued for more than a second are dropped.
slow_links() { # rate, ids
  need_network
  local rate=$1 id space
  shift
  for id in "$@"; do
    need_namespace "$id"
    space=$(namespace_of "$id")
    tc -n "$space" qdisc replace dev eth0 root tbf rate "$rate" burst 3200 latency 1s
    tc qdisc replace dev "$space" root tbf rate "$rate" burst 3200 latency 1s
  done
}

# Drops a percentage of the packets in both directions.
lossy_links() { # percent, ids
  need_network
  need_number lossy "$1"
  local percent=$1 id chain
  [ "$percent" -lt 100 ] || fail "lossy needs less than 100 percent, got $percent" 2
  shift
  for id in "$@"; do
    need_namespace "$id"
    for chain in INPUT OUTPUT; do
      in_namespace "$id" iptables -A "$chain" -m statistic --mode random --probability "0.$(printf '%02d' "$percent")" -j DROP
    done
  done
}

# Delays what members send to other members, and so each of their round trips. Traffic with this machine is not delayed.
delay_links() { # milliseconds, ids
  need_network
  need_number delay "$1"
  local millis=$1 id space
  shift
  for id in "$@"; do
    need_namespace "$id"
    space=$(namespace_of "$id")
    ip -n "$space" link delete delay0 2>/dev/null || true
    # Replies arrive on another device than the one that the route names.
    echo 0 | in_namespace "$id" tee /proc/sys/net/ipv4/conf/{all,eth0}/rp_filter >/dev/null
    in_namespace "$id" perl "$here/lib/delay.pl" delay0 "$millis" 9>&- || fail "delay needs perl and /dev/net/tun"
    ip -n "$space" link set delay0 up txqueuelen 10000
    ip -n "$space" route add "10.77.$s_network.0/25" dev delay0 src "$(host_of "$id")"
  done
}

# Removes all faults from all links, or one cut from each named link. A link that was cut twice must be healed twice.
heal_links() { # [FROM:TO ...]
  need_network
  if [ $# -gt 0 ]; then change_links -D "$@"; return; fi
  local path space
  for path in /run/netns/"$(network)"-*; do
    [ -e "$path" ] || continue
    space=${path##*/}
    nsenter --net="$path" iptables -F
    ip -n "$space" link delete delay0 2>/dev/null || true
    tc -n "$space" qdisc delete dev eth0 root 2>/dev/null || true
    tc qdisc delete dev "$space" root 2>/dev/null || true
  done
}
