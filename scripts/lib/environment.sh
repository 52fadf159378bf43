# shellcheck shell=bash
# Prepares the launcher for a command that may run a job under a lock.

# Copies each NAME=VALUE of the caller's environment to a numbered variable, from which JobEnvironment restores it.
# Only /proc has the environment as it was before bash and the launcher assigned their own variables.
save_caller_environment() {
  local entry count=0
  while LC_ALL=C IFS= read -r -d '' entry; do
    export "_RINGKV_CALLER_$((count++))=$entry"
  done < <(cat "/proc/$$/environ" 2>/dev/null || env -0)
  export _RINGKV_CALLER_COUNT=$count
}

# The JVM suspends its threads with SIGUSR2 unless it is given another signal, and may crash if somebody else sends it.
free_sigusr2() {
  [[ $OSTYPE != linux* ]] || export _JAVA_SR_SIGNUM=60
}
