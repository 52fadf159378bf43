# What `up --secure` does. Source this file; it uses dir, ringkv, say and fail of scripts/cluster.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by scripts/cluster

# Before the first process starts. The rename keeps an interrupted `up` from leaving half of the files.
make_certificates() {
  [ "$s_secure" = yes ] && [ ! -d "$dir/tls" ] || return 0
  local hosts=127.0.0.1,::1,localhost
  [ -z "$s_network" ] || hosts=$(all_hosts)
  rm -rf "$dir/tls.new"
  "$ringkv" tls init --dir "$dir/tls.new" --hosts "$hosts" --quiet >/dev/null \
    || fail "the certificates could not be created"
  mv "$dir/tls.new" "$dir/tls"
}

add_tls_settings() { # adds to `arguments`
  if [ "$s_secure" = yes ]; then
    arguments+=(-D "tls.ca-file=$dir/tls/ca.crt" -D "tls.cert-file=$dir/tls/member.crt" -D "tls.key-file=$dir/tls/member.key")
    arguments+=(-D "auth.mode=${RINGKV_AUTH_MODE:-required}")
  elif [ -n "$s_network" ] && [ -z "${RINGKV_TLS_CERT_FILE:-}" ]; then
    arguments+=(-D tls.mode=off) # only this machine has a route to the namespaces
  fi
}

# Makes the commands of this script use the cluster's files, and not those that the caller has exported for another
# cluster. A cluster that got its TLS settings from the environment also needs the caller's variables.
act_as_client() { # name of the certificate. Default: member, which is served before the first admin too
  if [ "$s_secure" = yes ]; then
    export RINGKV_TLS_CA=$dir/tls/ca.crt RINGKV_TLS_CERT=$dir/tls/${1:-member}.crt RINGKV_TLS_KEY=$dir/tls/${1:-member}.key
    unset RINGKV_USER RINGKV_TOKEN RINGKV_TOKEN_FILE # they would take precedence over the certificate
  elif ! grep -qs RINGKV_TLS_CERT_FILE= "$dir/environment"; then
    export RINGKV_TLS_CA=off
  fi
}

# The steps of --secure that need a running cluster. Each `up` repeats them.
finish_securing() {
  [ "$s_secure" = yes ] || return 0
  [ -z "${restore:-}" ] || add_restored_admin || fail "the user admin could not be added"
  act_as_client client
  say "All ports require TLS; the CA and the certificates are in $dir/tls"
  say "The user admin signs in with client.crt; see docs/operate/users.md for more users"
}

# A backup may lack the user admin, or have one who cannot sign in with a certificate yet.
add_restored_admin() {
  "$ringkv" user add admin --role admin --no-password --certificate --endpoints "$(endpoints)" &>/dev/null \
    || { "$ringkv" user certificate admin --endpoints "$(endpoints)" && "$ringkv" user grant admin admin --endpoints "$(endpoints)"; } >/dev/null
}

say_client_variables() {
  [ "$s_secure" = yes ] || return 0
  say "$(printf '  export RINGKV_TLS_CA=%q RINGKV_TLS_CERT=%q RINGKV_TLS_KEY=%q' "$RINGKV_TLS_CA" "$RINGKV_TLS_CERT" "$RINGKV_TLS_KEY")"
}
