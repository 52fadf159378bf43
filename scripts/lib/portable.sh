# Replacements for programs that Linux has and macOS lacks. To be sourced. See docs/reference/platforms.md#macos.
# shellcheck shell=bash

can_lock() { command -v flock >/dev/null 2>&1 || command -v perl >/dev/null 2>&1; }

# Like flock(1): locks an open file until the caller closes it. With -n, fails if another process holds the lock.
lock_descriptor() { # [-n], file descriptor
  if command -v flock >/dev/null 2>&1; then
    flock "$@"
  else
    LC_ALL=C perl -MFcntl=:flock -e 'open(my $file, ">&=", pop) or die "$!\n";
      exit !flock($file, LOCK_EX | (@ARGV ? LOCK_NB : 0))' -- "$@"
  fi
}

# Whether the command line of any process contains the text. If that cannot be told, it counts as if one did.
any_process_names() { # text
  local commands
  if [ -d /proc/self ]; then
    grep -qsF "$1" /proc/[0-9]*/cmdline
  else
    commands=$(ps -axww -o command= 2>/dev/null) || return 0
    [[ $commands == *"$1"* ]]
  fi
}
