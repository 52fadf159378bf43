# shellcheck shell=bash
# shellcheck disable=SC2154 # call sets status and reply
# Issues new certificates with the CA of the secret NAME-ca, which it creates the first time.
cd /tmp || exit
fail() { echo "Cannot $1 the secret $NAME-$2: $reply" >&2; exit 1; }
issue() { # owner, common name, options of openssl
  openssl req -x509 -config /dev/null -newkey rsa:2048 -nodes -keyout "$1.key" -out "$1.crt" -subj "/CN=$2" "${@:3}"
}
save() { # owner, further data
  call PATCH api/v1 "secrets/$NAME-$1?fieldManager=ringkv-issuer&force=true" "{apiVersion: v1, kind: Secret, type: kubernetes.io/tls,
    metadata: {name: $NAME-$1}, data: {${2:-} tls.crt: $(base64 -w 0 "$1.crt"), tls.key: $(base64 -w 0 "$1.key")}}" apply-patch+yaml
  [[ $status == 20? ]] || fail write "$1"
  protect "$1"
}
protect() { keep "secrets/$NAME-$1"; [ "$status" = 200 ] || fail protect "$1"; }
call GET api/v1 "secrets/$NAME-ca"
case $status in
  200) for part in crt key; do field "tls.$part" '"data":{' | base64 -d >"ca.$part"; done; protect ca ;;
  404) issue ca "$NAME-ca" -days 3650 -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign; save ca ;;
  *) fail read ca ;;
esac
signed=(-CA ca.crt -CAkey ca.key -days "$DAYS" -addext 'extendedKeyUsage=serverAuth,clientAuth')
issue member ringkv-member "${signed[@]}" -addext "subjectAltName=IP:127.0.0.1,DNS:${HOSTS// /,DNS:}"
for owner in admin backup prometheus; do issue $owner "$NAME-$owner" "${signed[@]}"; done
for owner in member admin backup prometheus; do save $owner "ca.crt: $(base64 -w 0 ca.crt),"; done
