# What differs between a source tree, an unpacked archive and the Debian package. Source this file; it uses here and
# root, and starts no program.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the variables are those of the sourcing script

# Hints name the launcher as $launcher, and another script as ${scripts}NAME.
if [ -f "$root/PACKAGE" ]; then
  # The files of a package are never changed, so clusters belong to the user.
  scripts=ringkv- launcher=ringkv
  clusters=${XDG_STATE_HOME:-${HOME:-}/.local/state}/ringkv
else
  scripts=${here##*/}/ launcher=${here##*/}/ringkv
  clusters=$root/.ringkv
fi

# Copies a help text, which is written for the source tree, with the names that the scripts have here.
print_help() { sed "s|scripts/ringkv|$launcher|g; s|scripts/|$scripts|g"; }
