# Shared by the scripts in scripts/faults that inject their own faults: a temporary cluster, and a lab in the background
# that runs the load and checks the history. Both are stopped however the script ends. Their directory is deleted,
# unless the script ends with exit code 8 (a violation). Source this file; it uses here.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by the script

place=$(mktemp -d)
lab=''
# Other background processes of the script, which are killed at its end.
others=()

cluster() { "$here/cluster" "$@" --dir "$place/cluster"; }
ringkv() { "$here/ringkv" "$@" --endpoints "$(cluster endpoints)"; }
pid_of() { cut -d ' ' -f 1 "$place/cluster/$1/pid"; }

fail() { echo "${0##*/}: $1" >&2; exit 8; }

# Sets `bytes`, and `patience` to the seconds that a copy of that many may take.
# shellcheck disable=SC2034 # used by the script
use_size() { # the value of --size
  [[ $1 =~ ^[1-9][0-9]*[MG]iB$ ]] || { echo "${0##*/}: --size '$1' (expected: such as 256MiB or 2GiB)" >&2; exit 2; }
  bytes=$(numfmt --from=iec-i "${1%B}")
  patience=$((180 + bytes / (2 << 20)))
}

digest() { grep -oP '"digest":"\K[0-9a-f]+'; }

# Imports random values, and prints their digest.
import_random() { # bytes of a value, flags of import
  head -c $((bytes * 3 / 4)) /dev/urandom | base64 -w "$1" | awk '{ printf "imported/%012d\t%s\n", NR, $0 }' \
    | ringkv import - --format tsv -o jsonl "${@:2}" | digest
}

expect_imported() { # digest
  local exported
  exported=$(ringkv export --prefix imported/ --digest-only -o jsonl | digest)
  [ "$exported" = "$1" ] || fail "the keys have the digest $exported, but the input had $1"
}

# Starts the lab, and returns when its load is about to begin. The load lasts until `verdict`.
load() { # flags of lab run
  "$here/ringkv" lab run --cluster "$place/cluster" --time 30m --out "$place/run" "$@" &
  lab=$!
  until [ -e "$place/run/doctor.json" ]; do
    kill -0 "$lab" 2>/dev/null || { wait "$lab"; exit 1; }
    sleep 0.1
  done
}

# Ends the load and returns the lab's exit code.
verdict() {
  kill "$lab" 2>/dev/null || true
  wait "$lab"
}

# A background process does not receive Ctrl-C, and the first signal only ends the lab's load early.
clean_up() {
  local code=$?
  [ ${#others[@]} -eq 0 ] || { kill -KILL "${others[@]}" || true; wait "${others[@]}" || true; } 2>/dev/null
  while [ -n "$lab" ] && kill -CONT "$lab" 2>/dev/null && kill "$lab" 2>/dev/null; do sleep 0.5; done
  if [ "$code" = 8 ]; then
    cluster kill all || true # fails if some process has already exited
    cluster down || true
    echo "${0##*/}: failed with exit code 8; the run and the stopped cluster are kept in $place" >&2
  else
    cluster destroy --yes
    rm -rf "$place"
  fi
}
trap clean_up EXIT
