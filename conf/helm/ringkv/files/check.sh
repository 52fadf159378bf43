# shellcheck shell=bash
# shellcheck disable=SC2154 # call sets status and reply
# Refuses to apply this revision to a cluster that it would break.
refuse() { echo "$* Nothing was changed; see docs/operate/kubernetes.md#upgrade." >&2; exit 1; }
exists() { # StatefulSet
  call GET apis/apps/v1 "statefulsets/$1"
  [[ $status == 200 || $status == 404 ]] || refuse "Cannot read the StatefulSet $1: $reply"
  [ "$(field serviceName)" = "$1-nodes" ]
}
claim=persistentvolumeclaims/$NAME-backup
if [ -n "$KEEP" ]; then
  keep "$claim"
  [[ $status == 200 || $status == 404 ]] || refuse "Cannot protect the volume $NAME-backup from pruning: $reply"
fi
if exists "$NAME"; then
  present=$(field replicas '"spec":{') || refuse "The StatefulSet $NAME does not say how many nodes run."
  [ "$present" -le "$REPLICAS" ] || refuse "$present nodes run, but this revision provides for $REPLICAS. Raise replicas, or name the others in decommission."
  [[ $reply == *\"secretName\":\"$NAME-member\"* ]] && tls=true || tls=false
  [ "${TLS:-$tls}" = "$tls" ] || refuse "This revision would change tls.enabled to $TLS, and the new pods could not reach the old ones."
  # Kubernetes refuses this change, but a forced sync deletes the StatefulSet first.
  mounted=$(field name '"volumeClaimTemplates":[') || refuse "The StatefulSet $NAME does not name its volumes."
  [ "$mounted" = "$VOLUMES" ] || refuse "This revision would give the nodes other volumes. Set storage.name=$mounted."
  [[ -z $RESTORES || $reply == *'"ringkv.io/restoring":"true"'* ]] || refuse "This revision would stop the backup, and start a restore that has ended. Choose a later one."
  [ -z "$EXPIRY" ] || [ "$(date +%s)" -lt "$EXPIRY" ] || refuse "The certificates of this revision have expired. Go back with helm upgrade."
elif [ -n "$FORMER_NAME" ] && exists "$FORMER_NAME"; then
  refuse "The nodes would get new names and empty volumes. Set fullnameOverride=$FORMER_NAME."
fi
if [ -n "$CLAIM" ]; then
  call PATCH api/v1 "$claim" "$CLAIM" merge-patch+json
  [ "$status" != 404 ] || call PATCH api/v1 "$claim?fieldManager=ringkv-check" "$CLAIM" apply-patch+yaml
  [[ $status == 20? ]] || refuse "Cannot apply backup.storage to the volume $NAME-backup: $reply"
fi
