# Makes servers flush, merge and link their tables under a light load, which would otherwise stay in the logs. To be sourced.
# shellcheck shell=bash

export RINGKV_SNAPSHOT_ENTRIES=${RINGKV_SNAPSHOT_ENTRIES:-100} RINGKV_SNAPSHOT_COPY_MAX=${RINGKV_SNAPSHOT_COPY_MAX:-0B}
