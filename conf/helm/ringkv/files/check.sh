# shellcheck shell=bash
# shellcheck disable=SC2154 # call sets status and reply
# Refuses to apply this revision to a cluster that it would break.
refuse() { echo "$* Nothing was changed; see docs/operate/kubernetes.md#upgrade." >&2; exit 1; }
exists() { # StatefulSet
  call GET apis/apps/v1 "statefulsets/$1"
  [[ $status == 200 || $status == 404 ]] || refuse "Cannot read the StatefulSet $1: $reply"
  [ "$(field serviceName)" = "$1-nodes" ]
}
if [ -n "$KEEP" ]; then
  keep "persistentvolumeclaims/$NAME-backup"
  [[ $status == 200 || $status == 404 ]] || refuse "Cannot protect the volume $NAME-backup from pruning: $reply"
fi
if ! exists "$NAME"; then
  [ -z "$FORMER_NAME" ] || ! exists "$FORMER_NAME" || refuse "The nodes would get new names and empty volumes. Set fullnameOverride=$FORMER_NAME."
  exit 0
fi
present=$(field replicas '"spec":{') || refuse "The StatefulSet $NAME does not say how many nodes run."
[ "$present" -le "$REPLICAS" ] || refuse "$present nodes run, but this revision provides for $REPLICAS. Raise replicas, or name the others in decommission."
[[ $reply == *\"secretName\":\"$NAME-member\"* ]] && tls=true || tls=false
[ "${TLS:-$tls}" = "$tls" ] || refuse "This revision would change tls.enabled to $TLS, and the new pods could not reach the old ones."
[ -z "$EXPIRY" ] || [ "$(date +%s)" -lt "$EXPIRY" ] || refuse "The certificates of this revision have expired. Go back with helm upgrade."
