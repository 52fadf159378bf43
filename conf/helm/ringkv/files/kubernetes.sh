# shellcheck shell=bash
# shellcheck disable=SC2034 # the other scripts use status
account=/var/run/secrets/kubernetes.io/serviceaccount
namespace=$(<$account/namespace)
# Calls Kubernetes as the pod, and sets status and reply. It uses openssl, which the images of all releases have.
call() { # method, API group and version, resource, body, its type
  local host=$KUBERNETES_SERVICE_HOST body=${4:-} verify=-verify_ip
  [[ $host =~ ^[0-9.]+$|: ]] || verify=-verify_hostname
  [[ $host != *:* ]] || host=[$host]
  reply=$(printf '%s\r\n' "$1 /$2/namespaces/$namespace/$3 HTTP/1.0" "Host: $host" "Authorization: Bearer $(<$account/token)" \
    "Content-Type: application/${5:-json}" "Content-Length: ${#body}" '' "$body" \
    | timeout --foreground 30 openssl s_client -quiet -verify_quiet -verify_return_error -CAfile $account/ca.crt \
      $verify "$KUBERNETES_SERVICE_HOST" -connect "$host:$KUBERNETES_SERVICE_PORT" 2>&1) || true
  status=none
  [[ ! $reply =~ HTTP/1\..\ ([0-9]+) ]] || status=${BASH_REMATCH[1]} reply=${reply#*$'\r\n\r\n'}
}
# Prints the reply's first text or number of that name, after an optional mark; fails if there is none.
field() { [[ ${reply#*"${2:-}"} =~ \"$1\":\"?([^\",\}]*) ]] && echo "${BASH_REMATCH[1]}"; }
# Adds the annotations of KEEP to an object, which an older chart may have created without them.
keep() { call PATCH api/v1 "$1" "{\"metadata\": {\"annotations\": $KEEP}}" merge-patch+json; }
