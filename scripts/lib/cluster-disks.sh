# Gives each process of a cluster its own ext4 image, which can fill up or lose power. Linux, as root. Source this file
# after cluster-layout.sh; it uses dir, say and fail of scripts/cluster.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/cluster

# The image is sparse.
DISK_SIZE=1G

# The data directory of a process: on its disk, if it has one. The files that fill the disk are next to it.
data_of() { # process
  if [ "${s_disks:-}" = yes ]; then echo "$dir/$1/disk/data"; else echo "$dir/$1/data"; fi
}

# Fails with the reason if this machine does not support --disks.
disks_usable() {
  local tool place result=0
  [ "$(uname -s)" = Linux ] || { say "--disks needs Linux"; return 1; }
  [ "$(id -u)" = 0 ] || { say "--disks needs root"; return 1; }
  for tool in mkfs.ext4 mount umount losetup perl fallocate truncate mountpoint df; do
    command -v "$tool" >/dev/null 2>&1 || { say "--disks needs the program $tool ($here/faults/install)"; return 1; }
  done
  place=$(mktemp -d)
  mkdir "$place/disk"
  if ! { truncate -s 16M "$place/image" && mkfs.ext4 -q -F "$place/image" && mount -o loop "$place/image" "$place/disk"; } 2>/dev/null; then
    say "this system does not permit loop mounts"
    result=1
  else
    cut_power "$place/disk" 2>/dev/null || { say "this file system cannot be shut down"; result=1; }
    umount "$place/disk" || result=1
  fi
  rm -rf "$place"
  return $result
}

# Creates and mounts the disk of a process, where necessary. A new mount simulates a reboot, so the process gets a new
# boot id as after a real power loss, unless only the disk had failed.
attach_disk() { # process
  [ "$s_disks" = yes ] || return 0
  if [ -e "$dir/$1/disk.failed" ]; then
    detach_disks "$1"
    rm "$dir/$1/disk.failed"
  elif ! mountpoint -q "$dir/$1/disk"; then
    cat /proc/sys/kernel/random/uuid >"$dir/$1/boot-id"
  fi
  ! mountpoint -q "$dir/$1/disk" || return 0
  mkdir -p "$dir/$1/disk"
  if [ ! -f "$dir/$1/disk.image" ]; then
    truncate -s "$DISK_SIZE" "$dir/$1/disk.image.new"
    mkfs.ext4 -q -F -m 0 "$dir/$1/disk.image.new"
    mv "$dir/$1/disk.image.new" "$dir/$1/disk.image"
  fi
  mount -o loop,noatime "$dir/$1/disk.image" "$dir/$1/disk"
}

detach_disks() { # processes that have ended
  [ "${s_disks:-}" = yes ] || return 0
  local id tries
  for id in "$@"; do
    tries=0
    while mountpoint -q "$dir/$id/disk" && ! umount "$dir/$id/disk" 2>/dev/null; do
      tries=$((tries + 1))
      [ $tries -lt 50 ] || { say "the disk of $id is busy"; return 1; }
      sleep 0.1
    done
  done
}

need_disks() { # processes whose disks must be there
  [ "$s_disks" = yes ] || fail "$command needs a cluster that was created with --disks" 2
  local id
  for id in "$@"; do
    mountpoint -q "$dir/$id/disk" || fail "$id has no disk while it is down: start it first"
  done
}

# Fills disks up to a percentage; 100 leaves no free space.
fill_disks() { # percent, processes
  need_number fill "$1"
  local percent=$1 id size free want
  shift
  need_disks "$@"
  for id in "$@"; do
    read -r size free < <(df --block-size=1 --output=size,avail "$dir/$id/disk" | tail -n 1)
    # Leave the last MiB to the next step: a single allocation of all free space would fail.
    want=$((free - size * (100 - percent) / 100 - 1048576))
    [ $want -le 0 ] || fallocate -l $want "$dir/$id/disk/full" 2>/dev/null \
      || dd if=/dev/zero of="$dir/$id/disk/full" bs=64K count=$((want / 65536)) 2>/dev/null || true
    # Take the remainder too, whatever the process writes meanwhile.
    [ "$percent" -lt 100 ] || dd if=/dev/zero of="$dir/$id/disk/full.rest" bs=4K 2>/dev/null || true
  done
}

free_disks() { # processes
  need_disks
  local id
  for id in "$@"; do rm -f "$dir/$id/disk/full" "$dir/$id/disk/full.rest"; done
}

# Shuts the file system down without flushing its journal, so that everything not fsynced is lost.
cut_power() { # directory of the mount
  # Without a mount this would hit the file system that holds the directory.
  mountpoint -q "$1" || { say "no disk is mounted at $1"; return 1; }
  # EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH
  perl -e 'open(my $disk, "<", $ARGV[0]) or die "$!\n"; my $how = pack("L", 2); ioctl($disk, 0x8004587D, $how) or die "$!\n"' "$1"
}

# Cuts the power of these processes at the same time.
power_off() { # processes
  need_disks
  local id
  for id in "$@"; do ! is_running "$id" || kill -KILL "$found"; done
  for id in "$@"; do ! mountpoint -q "$dir/$id/disk" || cut_power "$dir/$id/disk"; done
  for id in "$@"; do await_end "$id"; done
  detach_disks "$@"
}

# Makes every disk write and uncached read of these processes fail until they are restarted, and waits until they exit.
fail_disks() { # processes
  need_disks "$@"
  local id result=0
  for id in "$@"; do
    : >"$dir/$id/disk.failed"
    cut_power "$dir/$id/disk"
  done
  for id in "$@"; do await_end "$id" || result=1; done
  return $result
}
