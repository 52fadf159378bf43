# Finds the JDK and Maven that RingKV needs; installs a missing JDK where it knows how. To be sourced.
# shellcheck shell=bash

# shellcheck source=scripts/lib/portable.sh
. "${BASH_SOURCE[0]%/*}/portable.sh"

# The root directory in which to look for tools and /etc/os-release; tests set it.
readonly TOOLCHAIN_ROOT=${RINGKV_TOOLCHAIN_ROOT:-}
readonly RINGKV_JAVA_MINIMUM=25
readonly RINGKV_MAVEN_MINIMUM=3.10

toolchain_say() { printf '%s\n' "$*" >&2; }

# Runs a program for its version, without the agents, ports and log files that are meant for another JVM.
toolchain_ask() (unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS && exec "$@")

# Version of the Java in a directory, such as 25.0.3; nothing when there is none. Reads a file where possible, because
# starting a JVM takes longer than many commands do.
toolchain_java_version() { # java home
  local version='' pattern=$'(^|\n)JAVA_VERSION="([^"]*)"' release=''
  [ ! -r "$1/release" ] || IFS= read -r -d '' release <"$1/release" || true
  [[ ! $release =~ $pattern ]] || version=${BASH_REMATCH[2]}
  if [ -z "$version" ] && [ -x "$1/bin/java" ]; then
    version=$(toolchain_ask "$1/bin/java" -version 2>&1 | sed -n 's/.*version "\([^"]*\)".*/\1/p' | head -n 1)
  fi
  printf '%s' "$version"
}

# Major version of the Java in a directory, such as 25; nothing when there is none.
toolchain_java_major() { # java home
  local version
  version=$(toolchain_java_version "$1")
  version=${version#1.} # 1.8.0 is Java 8
  version=${version%%[!0-9]*}
  printf '%s' "$version"
}

# Succeeds when the directory holds that tool, java or javac, of a version we can use.
toolchain_usable() { # java home, tool
  local major
  [ -n "$1" ] && [ -x "$1/bin/$2" ] || return 1
  major=$(toolchain_java_major "$1")
  [ -n "$major" ] && [ "$major" -ge "$RINGKV_JAVA_MINIMUM" ]
}

# The directory of the Java installation that a program on the PATH belongs to.
toolchain_home_of() { # program
  local path target
  path=$(command -v "$1" 2>/dev/null) || return 0
  # On macOS the programs in /usr/bin are stubs that belong to no installation.
  if [ "$path" = "$TOOLCHAIN_ROOT/usr/bin/$1" ] && [ -x "$TOOLCHAIN_ROOT/usr/libexec/java_home" ]; then
    "$TOOLCHAIN_ROOT/usr/libexec/java_home" 2>/dev/null || true
    return 0
  fi
  while [ -L "$path" ]; do
    target=$(readlink "$path")
    case "$target" in
      /*) path=$target ;;
      *) path=${path%/*}/$target ;;
    esac
  done
  (cd -P "${path%/*}/.." && pwd)
}

# Prints the home of a usable Java: JAVA_HOME, else the one on the PATH, else any in the usual places.
# A JAVA_HOME that is set but unusable is an error (exit code 1 with text), never silently replaced.
# Prints nothing when none is found.
toolchain_find_java() { # tool: java or javac
  local home
  if [ -n "${JAVA_HOME:-}" ]; then
    if toolchain_usable "$JAVA_HOME" "$1"; then
      printf '%s' "$JAVA_HOME"
      return 0
    fi
    local major
    major=$(toolchain_java_major "$JAVA_HOME")
    if [ -z "$major" ]; then
      toolchain_say "WRONG_JDK: JAVA_HOME is $JAVA_HOME, which contains no Java. Unset it, or set it to a JDK $RINGKV_JAVA_MINIMUM or newer."
    elif [ "$major" -lt "$RINGKV_JAVA_MINIMUM" ]; then
      toolchain_say "WRONG_JDK: JAVA_HOME is $JAVA_HOME, a Java $major, but RingKV needs $RINGKV_JAVA_MINIMUM or newer. Unset it, or set it to a JDK $RINGKV_JAVA_MINIMUM or newer."
    else
      toolchain_say "WRONG_JDK: JAVA_HOME is $JAVA_HOME, a Java without a compiler, but building RingKV needs a JDK. Unset it, or set it to a JDK $RINGKV_JAVA_MINIMUM or newer."
    fi
    return 1
  fi
  for home in "$(toolchain_home_of "$1")" "$TOOLCHAIN_ROOT"/usr/lib/jvm/* "$TOOLCHAIN_ROOT"/Library/Java/JavaVirtualMachines/*/Contents/Home \
    "$TOOLCHAIN_ROOT"/opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home \
    "$TOOLCHAIN_ROOT"/usr/local/opt/openjdk*/libexec/openjdk.jdk/Contents/Home; do
    if toolchain_usable "$home" "$1"; then
      printf '%s' "$home"
      return 0
    fi
  done
}

# Prints the path of a usable Maven, or nothing.
toolchain_find_maven() {
  local candidate version major minor
  for candidate in "$(command -v mvn 2>/dev/null || true)" "$TOOLCHAIN_ROOT/usr/bin/mvn"; do
    [ -x "$candidate" ] || continue
    version=$(toolchain_ask "$candidate" --version 2>/dev/null | sed -n 's/.*Apache Maven \([0-9][0-9.]*\).*/\1/p' | head -n 1) || true
    major=${version%%.*}
    minor=${version#*.}
    minor=${minor%%.*}
    case "$major$minor" in '' | *[!0-9]*) continue ;; esac
    if [ "$major" -gt "${RINGKV_MAVEN_MINIMUM%.*}" ] \
      || { [ "$major" -eq "${RINGKV_MAVEN_MINIMUM%.*}" ] && [ "$minor" -ge "${RINGKV_MAVEN_MINIMUM#*.}" ]; }; then
      printf '%s' "$candidate"
      return 0
    fi
  done
}

# debian, fedora, alpine, arch, macos, or other.
toolchain_system() {
  if [ "$(uname -s)" = Darwin ]; then
    echo macos
    return
  fi
  local release=''
  # shellcheck source=/dev/null
  [ ! -r "$TOOLCHAIN_ROOT/etc/os-release" ] \
    || release=$(. "$TOOLCHAIN_ROOT/etc/os-release" && echo " ${ID:-} ${ID_LIKE:-} ")
  case "$release" in
    *' debian '* | *' ubuntu '*) echo debian ;;
    *' fedora '* | *' rhel '*) echo fedora ;;
    *' alpine '*) echo alpine ;;
    *' arch '*) echo arch ;;
    *) echo other ;;
  esac
}

# Installs a JDK, or prints the command that would and fails.
toolchain_install_jdk() {
  local package=openjdk-$RINGKV_JAVA_MINIMUM-jdk-headless log
  case "$(toolchain_system)" in
    debian)
      [ "$(id -u)" = 0 ] || { toolchain_need_jdk "sudo apt-get update && sudo apt-get install -y $package"; return; }
      toolchain_say "ringkv: missing: jdk; installing it with apt-get ..."
      log=$(mktemp)
      if ! { apt-get -o DPkg::Lock::Timeout=300 update && DEBIAN_FRONTEND=noninteractive \
        apt-get -o DPkg::Lock::Timeout=300 install -y --no-install-recommends "$package"; } >"$log" 2>&1 </dev/null; then
        tail -n 20 "$log" >&2
        toolchain_say "ringkv: apt-get could not install $package, which Debian 12 and older lack. Its full output is in $log; install a JDK $RINGKV_JAVA_MINIMUM or newer by hand, then try again."
        return 1
      fi
      rm -f "$log"
      ;;
    fedora) toolchain_need_jdk "sudo dnf install java-$RINGKV_JAVA_MINIMUM-openjdk-devel" ;;
    alpine) toolchain_need_jdk "sudo apk add openjdk$RINGKV_JAVA_MINIMUM-jdk" ;;
    arch) toolchain_need_jdk 'sudo pacman -S jdk-openjdk' ;;
    macos) toolchain_need_jdk 'brew install openjdk' ;;
    *)
      toolchain_say "ringkv: missing: jdk. Install a JDK $RINGKV_JAVA_MINIMUM or newer and put it on the PATH."
      return 1
      ;;
  esac
}

toolchain_need_jdk() { # command
  toolchain_say "ringkv: missing: jdk. RingKV needs Java $RINGKV_JAVA_MINIMUM or newer. Install it with:  $1"
  return 1
}

# Prints the home of a usable Java, after installing one if there is none.
toolchain_provide_java() { # tool: java or javac
  local home
  home=$(toolchain_find_java "$1") || return 1
  if [ -z "$home" ]; then
    toolchain_install_jdk && home=$(toolchain_find_java "$1") || return 1
    if [ -z "$home" ]; then
      toolchain_say "ringkv: installed a JDK, but no Java $RINGKV_JAVA_MINIMUM or newer was found; put it on the PATH."
      return 1
    fi
  fi
  printf '%s' "$home"
}

# For building: sets and exports JAVA_HOME (a JDK) and sets MVN. The Maven of Debian and Ubuntu is too old to install.
toolchain_for_building() {
  local home
  home=$(toolchain_provide_java javac) || return 1
  MVN=$(JAVA_HOME=$home toolchain_find_maven)
  if [ -z "$MVN" ]; then
    toolchain_say "ringkv: missing: maven. Install Apache Maven $RINGKV_MAVEN_MINIMUM or newer from https://maven.apache.org/download.cgi and put it on the PATH."
    return 1
  fi
  export JAVA_HOME=$home
}

# For running: sets JAVA, the program, and JAVA_VERSION_TEXT, its version.
# shellcheck disable=SC2034 # the launcher uses them
toolchain_for_running() {
  local home
  home=$(toolchain_provide_java java) || return 1
  JAVA=$home/bin/java
  JAVA_VERSION_TEXT=$(toolchain_java_version "$home")
}
