# Unpacks Debian's packages into the working directory, because installing them would start services. To be sourced.
# shellcheck shell=bash

unpack() { # options of apt-get, and packages
  local package
  apt-get -o APT::Sandbox::User=root download "$@" || return
  for package in ./*.deb; do
    dpkg-deb --extract "$package" . || return
    rm "$package"
  done
}

# shellcheck disable=SC2016 # apt expands it
debian_mirror() { apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p; }

# A package list of its own keeps Debian 13 out of the system's.
unpack_from_debian_13() { # packages
  local own=(-o "Dir::Etc::SourceList=$PWD/apt/sources.list" -o Dir::Etc::SourceParts=/dev/null
    -o "Dir::State::Lists=$PWD/apt/lists" -o "Dir::Cache=$PWD/apt/cache" -o APT::Sandbox::User=root -o Acquire::Languages=none)
  mkdir -p apt/{lists/partial,cache}
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(debian_mirror) trixie main" >apt/sources.list
  apt-get "${own[@]}" update && unpack "${own[@]}" "$@" && rm -rf apt
}

# Prints the maintainer of RingKV's package, from the variables of Debian's tools. Without DEBEMAIL it has no address.
package_maintainer() {
  local maintainer="${DEBFULLNAME:-The RingKV authors}${DEBEMAIL:+ <$DEBEMAIL>}"
  local valid='^[^<>,[:cntrl:]]+( <[^<>@,[:space:]]+@[[:alnum:].-]+\.[[:alnum:]-]+>)?$'
  [[ ${DEBEMAIL:-} != *' <'* ]] || maintainer=$DEBEMAIL
  [[ $maintainer =~ $valid ]] \
    || { echo "${0##*/}: DEBFULLNAME and DEBEMAIL give '$maintainer', which is not of the form NAME <USER@DOMAIN>, with a dot in the domain" >&2; return 1; }
  echo "$maintainer"
}
