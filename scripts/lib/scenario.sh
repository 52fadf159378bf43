# Shared by the scripts in scripts/faults that inject their own faults: a temporary cluster, and labs in the background
# that run the load and check the history. All are stopped however the script ends. Their directory is deleted,
# unless the script ends with exit code 8 (a violation). Source this file; it uses here.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by the script

place=$(mktemp -d)
labs=()
# Other background processes of the script, which are killed at its end.
others=()

cluster() {
  # Otherwise the cluster that creates the class data archive would run beside the scenario.
  [ "$1" != up ] || RINGKV_CLASS_DATA=${RINGKV_CLASS_DATA:-archive} "$here/ringkv" version >/dev/null
  "$here/cluster" "$@" --dir "$place/cluster"
}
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
  exported=$(ringkv export --prefix imported/ --digest-only -o jsonl | digest) || fail "the imported keys cannot be exported"
  [ "$exported" = "$1" ] || fail "the keys have the digest $exported, but the input had $1"
}

# Starts a lab, and returns when its load is about to begin. The load lasts until `verdict`.
load() { # flags of lab run
  local run=$place/run${labs[0]:+-${#labs[@]}}
  "$here/ringkv" lab run --cluster "$place/cluster" --time 30m --out "$run" "$@" &
  labs+=($!)
  until [ -e "$run/doctor.json" ]; do
    kill -0 $! 2>/dev/null || { wait $!; exit 1; }
    sleep 0.1
  done
}

# Ends the loads one after the other, so that their reports do not mix. Returns the highest exit code of the labs.
verdict() {
  local lab code=0
  for lab in "${labs[@]}"; do
    kill "$lab" 2>/dev/null || true
    wait "$lab" || code=$(($? > code ? $? : code))
  done
  return "$code"
}

# A background process does not receive Ctrl-C, and the first signal only ends the lab's load early.
clean_up() {
  local code=$? lab
  [ ${#others[@]} -eq 0 ] || { kill -KILL "${others[@]}" || true; wait "${others[@]}" || true; } 2>/dev/null
  for lab in ${labs[@]+"${labs[@]}"}; do
    while kill -CONT "$lab" 2>/dev/null && kill "$lab" 2>/dev/null; do sleep 0.5; done
  done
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
