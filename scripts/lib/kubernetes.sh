# Shared by the scripts in scripts/faults that run a kube-apiserver. Source this file; it uses here.
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by the script

PATH=$PATH:$here/../target/programs/usr/bin
for program in kube-apiserver kubectl curl openssl; do
  command -v $program >/dev/null || { echo "${0##*/}: $program is not on the PATH" >&2; exit 2; }
done

# shellcheck source=scripts/lib/scenario.sh
. "$here/lib/scenario.sh"

export RINGKV_ETCD_PORT=+5
base_port=${BASE_PORT:-18400}
api_port=$((base_port + 50)) pem=$place/admin.pem

# Replaces the one of scenario.sh.
fail() { tail -n 10 "$place/apiserver.log" >&2; echo "${0##*/}: $1" >&2; exit 8; }
watched() { [ "$(wc -l <"$place/watched")" -ge "$1" ]; }

await() { # seconds, what for, command
  local deadline=$((SECONDS + $1))
  until "${@:3}"; do
    [ $SECONDS -lt $deadline ] || fail "waited $1 s for $2"
    sleep 0.2
  done
}

api=(curl --silent --noproxy '*' --cacert "$pem" --cert "$pem") api_url=https://127.0.0.1:$api_port

responds() { # pattern of HTTP statuses, path, flags of curl
  [[ $("${api[@]}" --max-time 30 --output /dev/null --write-out '%{http_code}' "$api_url$2" "${@:3}") =~ $1 ]]
}

# As with etcd, a request fails if its own server dies. If it was applied all the same, the retry gets 409.
write() { # kind of object
  local number=100000 begin
  until [ -e "$place/stop" ]; do
    number=$((number + 1)) begin=$(date +%s%3N)
    await 30 "the creation of new-$number" responds '201|409' /api/v1/namespaces/default/"$1"s \
      --header 'Content-Type: application/json' --data "{\"metadata\": {\"name\": \"new-$number\"}}"
    echo "$1/new-$number $(($(date +%s%3N) - begin))" >>"$place/written"
    sleep 0.1
  done
}

still_serves() { # after what
  await 60 "five more events after $1" watched $(($(wc -l <"$place/written") + 5))
  echo "$SECONDS s: the API server writes and watches after $1"
}

start_api_server() { # number of nodes, flags of kube-apiserver
  # One self-signed certificate identifies both the API server and its administrator.
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=system:masters/CN=admin \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$pem" -out "$pem" 2>/dev/null
  kube-apiserver --etcd-servers "$(seq -s , -f 'http://127.0.0.1:%g' $((base_port + 5)) 10 $((base_port + 10 * $1)))" \
    --{bind,advertise}-address=127.0.0.1 --secure-port "$api_port" --endpoint-reconciler-type none \
    --{tls-cert,tls-private-key,client-ca,service-account-key,service-account-signing-key}-file="$pem" \
    --service-account-issuer ringkv --service-cluster-ip-range 127.1.0.0/24 "${@:2}" >"$place/apiserver.log" 2>&1 &
  others+=($!)
  await 120 'the API server' responds 200 /readyz
  await 30 'the default namespace' responds 200 /api/v1/namespaces/default
}
