# Prints the list of commands without starting a JVM; see docs/reference/cli.md#start-up-time. Source this file after classdata.sh.
# shellcheck shell=bash

# Prints the page of `ringkv --help` as this distribution printed it before, and saves it first if necessary. Fails if
# the program itself has to answer.
print_cached_help() { # distribution, JVM options
  local home=$1 directory colors=false checksum page
  shift
  # These can change how Picocli lays out or colors the page.
  [ -z "${RINGKV_JAVA_OPTS:-}${JAVA_TOOL_OPTIONS:-}${JDK_JAVA_OPTIONS:-}${_JAVA_OPTIONS:-}" ] || return 1
  [ -z "${CLICOLOR_FORCE+set}${ConEmuANSI+set}" ] || return 1
  [ ! -t 0 ] || [ ! -t 1 ] || [ -n "${NO_COLOR+set}" ] || [ "${CLICOLOR:-}" = 0 ] || colors=true
  class_data_directory "$home" || return 1
  # File times do not show every upgrade or downgrade, so the name of the page depends on the code that prints it.
  checksum=$({ echo "$home"/lib/* && cksum "$home"/lib/ringkv*.jar; } 2>/dev/null | cksum) || return 1
  checksum=${checksum%%[!0-9]*}
  page=$directory/help-$checksum-$colors
  if [ ! -s "$page" ]; then
    class_data_own_directory "$home" "$directory" || return 1
    find "$directory" -name 'help-*' ! -name "help-$checksum-*" -delete 2>/dev/null
    {
      "$JAVA" "$@" "-Dpicocli.ansi=$colors" io.ringkv.cli.Main --help | cat >"$page.$$" && mv -f "$page.$$" "$page"
    } 2>/dev/null </dev/null || rm -f "$page.$$" # Picocli ignores a full disk, but cat does not
  fi
  [ -s "$page" ] && [ -O "$page" ] && cat "$page" 2>/dev/null
}
