# What the scripts of scripts/faults share that make their faults by hand: a throw-away cluster, and a lab in the background
# that reads, writes and judges. Both are gone when the script ends, however it does. To be sourced; uses here.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by the script

place=$(mktemp -d)
lab=''

cluster() { "$here/cluster" "$@" --dir "$place/cluster"; }
ringkv() { "$here/ringkv" "$@" --endpoints "$(cluster endpoints)"; }
pid_of() { cut -d ' ' -f 1 "$place/cluster/$1/pid"; }

# Starts the lab, and returns when its load is about to begin. The load lasts until `verdict`.
load() { # flags of lab run
  "$here/ringkv" lab run --cluster "$place/cluster" --time 30m --out "$place/run" "$@" &
  lab=$!
  until [ -e "$place/run/doctor.json" ]; do
    kill -0 "$lab" 2>/dev/null || { wait "$lab"; exit 1; }
    sleep 0.1
  done
}

# Ends the load, and has the exit code of the lab.
verdict() {
  kill "$lab" 2>/dev/null || true
  wait "$lab"
}

# In the background the lab does not hear Ctrl-C, and the first signal would only end its load early.
clean_up() {
  while [ -n "$lab" ] && kill -CONT "$lab" 2>/dev/null && kill "$lab" 2>/dev/null; do sleep 0.5; done
  cluster destroy --yes
  rm -rf "$place"
}
trap clean_up EXIT
