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
  [ "$s_secure" = yes ] || return 0
  arguments+=(-D "tls.ca-file=$dir/tls/ca.crt" -D "tls.cert-file=$dir/tls/member.crt" -D "tls.key-file=$dir/tls/member.key")
}

# Makes the commands of this script use the cluster's files, and not those that the caller has exported for another
# cluster. A cluster that got its TLS settings from the environment also needs the caller's variables.
act_as_client() {
  if [ "$s_secure" = yes ]; then
    local name=client
    [ -z "${restore:-}" ] || name=member # the users of a backup need not include admin
    export RINGKV_TLS_CA=$dir/tls/ca.crt RINGKV_TLS_CERT=$dir/tls/$name.crt RINGKV_TLS_KEY=$dir/tls/$name.key
    unset RINGKV_USER RINGKV_TOKEN RINGKV_TOKEN_FILE # they would take precedence over the certificate
  elif ! grep -qs RINGKV_TLS_CERT_FILE= "$dir/environment"; then
    export RINGKV_TLS_CA=off
  fi
}

# The steps of --secure that need a running cluster. Each `up` repeats them.
finish_securing() {
  [ "$s_secure" = yes ] || return 0
  [ -e "$dir/tls/admin-added" ] || enable_authentication
  restore='' act_as_client
  say "All ports require TLS; the CA and the certificates are in $dir/tls"
  say "The user admin signs in with client.crt; see docs/operate/users.md for more users"
}

# Only once, because the operator may later change the user or disable authentication.
enable_authentication() {
  local output attempt
  "$ringkv" user add admin --role admin --no-password --certificate --endpoints "$(endpoints)" >/dev/null \
    || adopt_restored_admin || fail "the user admin could not be added"
  for attempt in 1 2 3 4 5; do # refused until every server has stored the user
    if output=$("$ringkv" auth enable --endpoints "$(endpoints)" 2>&1); then
      : >"$dir/tls/admin-added"
      return 0
    fi
  done
  fail "authentication could not be enabled in $attempt attempts: $output"
}

# A backup may have a user admin who cannot sign in with a certificate yet.
adopt_restored_admin() {
  [ -n "${restore:-}" ] && "$ringkv" user certificate admin --endpoints "$(endpoints)" >/dev/null \
    && "$ringkv" user grant admin admin --endpoints "$(endpoints)" >/dev/null
}

say_client_variables() {
  [ "$s_secure" = yes ] || return 0
  say "$(printf '  export RINGKV_TLS_CA=%q RINGKV_TLS_CERT=%q RINGKV_TLS_KEY=%q' "$RINGKV_TLS_CA" "$RINGKV_TLS_CERT" "$RINGKV_TLS_KEY")"
}
