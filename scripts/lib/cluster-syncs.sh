# Delays or skips the fsync calls of a cluster's processes, using a preloaded library. Source this file after
# cluster-layout.sh; it uses dir, here, say and fail of scripts/cluster.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/cluster

make_syncs_library() { # file
  cc -shared -fPIC -O -o "$1.new" "$here/lib/syncs.c" && mv "$1.new" "$1"
}

# Fails with the reason if this machine does not support --syncs.
syncs_usable() {
  local place result=0
  [ "$(uname -s)" = Linux ] || { say "--syncs needs Linux"; return 1; }
  command -v cc >/dev/null 2>&1 || { say "--syncs needs a C compiler, cc ($here/faults/install)"; return 1; }
  place=$(mktemp -d)
  make_syncs_library "$place/syncs.so" 2>/dev/null || { say "the C compiler cannot build the fsync library; check that the libc headers are installed"; result=1; }
  rm -rf "$place"
  return $result
}

# Adds the library and its control file to `preloaded` and `process_env`.
syncs_of() { # process
  [ "$s_syncs" = yes ] || return 0
  [ -f "$dir/syncs.so" ] || make_syncs_library "$dir/syncs.so"
  [ -f "$dir/$1/syncs" ] || echo 0 >"$dir/$1/syncs"
  preloaded+=${preloaded:+:}$dir/syncs.so
  process_env+=("SYNCS_FILE=$dir/$1/syncs")
}

# From now on each fsync is delayed by this many milliseconds, or skipped ("never").
set_syncs() { # how, processes
  [ "$s_syncs" = yes ] || fail "$command needs a cluster that was created with --syncs" 2
  local how=$1 id
  shift
  case "$how" in
    never) sync ;; # flush the existing data, so that the cluster can restart after a power loss
    '' | *[!0-9]* | ??????*) fail "sync needs milliseconds up to 99999, or never, got '$how'" 2 ;;
  esac
  for id in "$@"; do
    printf '%s\n' "$how" >"$dir/$id/syncs.new"
    mv "$dir/$id/syncs.new" "$dir/$id/syncs"
  done
}
