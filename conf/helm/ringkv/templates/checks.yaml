{{- /* Refuses an upgrade that would lose nodes or lock out clients. Forgotten values are the usual cause. */}}
{{- $name := include "ringkv.prefix" . }}
{{- $replicas := include "ringkv.replicas" . | int }}
{{- $allowed := .Values.allowChanges | default list }}
{{- $leaving := .Values.decommission | default list }}
{{- $tlsSecret := include "ringkv.tlsSecret" (list . "member") }}
{{- $forgotten := "Nothing was changed. If you forgot the release's values, add --reset-then-reuse-values. Otherwise set" }}

{{- range untilStep $replicas (add $replicas (len $leaving) | int) 1 }}
{{- if and (eq $replicas (int $.Values.replicas)) (not (has (print $name "-" .) $leaving)) }}
{{- fail (printf "With replicas=%d, decommission must name the nodes from %s-%d upwards, but it is %v. To add nodes, empty it with --set-json 'decommission=[]'" $replicas $name $replicas $leaving) }}
{{- end }}
{{- end }}

{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $notes := .metadata.annotations | default dict }}
{{- $isOf05 := and (not (hasKey $notes "ringkv.io/chart")) (eq .metadata.name $.Release.Name) (eq (dig "spec" "serviceName" "" .) (print $.Release.Name "-nodes")) }}
{{- if and (eq (get $notes "meta.helm.sh/release-name") $.Release.Name) (ne .metadata.name $name)
  (or (eq (get $notes "ringkv.io/chart") $.Chart.Name) (and $isOf05 (not (include "ringkv.live" $ | fromJson)) (eq $.Chart.Name "ringkv"))) }}
{{- fail (printf "This upgrade would replace the nodes of %s with empty ones of %s. %s fullnameOverride=%s" .metadata.name $name $forgotten .metadata.name) }}
{{- end }}
{{- end }}

{{- with include "ringkv.live" . | fromJson }}
{{- $present := int .spec.replicas }}
{{- if gt $present (add $replicas (len $leaving)) }}
{{- $surplus := list }}
{{- range untilStep $replicas $present 1 }}{{ $surplus = append $surplus (print $name "-" .) }}{{ end }}
{{- fail (printf "%d nodes run, but replicas is %d. %s replicas=%d, or remove nodes permanently with --set 'decommission={%s}'" $present $replicas $forgotten $present (join "," $surplus)) }}
{{- end }}
{{- $node := first .spec.template.spec.containers }}
{{- $liveSecret := "" }}
{{- range .spec.template.spec.volumes }}{{ if eq .name "tls" }}{{ $liveSecret = .secret.secretName }}{{ end }}{{ end }}
{{- if and (ne $tlsSecret $liveSecret) (not (has "tls" $allowed)) }}
{{- fail (printf "This upgrade would change tls.enabled or tls.keySecret, and the new pods could not reach the old ones. %s allowChanges={tls}; see docs/operate/kubernetes.md#upgrade" $forgotten) }}
{{- end }}
{{- if and $.Values.auth.enabled (eq (dig "metadata" "annotations" "ringkv.io/auth" "" .) "false") (not (has "auth" $allowed)) }}
{{- fail (printf "This upgrade would enable authentication, which locks out clients without a user. %s allowChanges={auth}" $forgotten) }}
{{- end }}
{{- if and $.Values.tls.enabled (include "ringkv.hasCa" $) (not $liveSecret) (not (lookup "v1" "Secret" $.Release.Namespace (print $name "-ca"))) }}
{{- fail (printf "This release has no CA yet. Nothing was changed. Upgrade once with tls.enabled=false and tls.generate=true, which stores the secret %s-ca, and then turn TLS on" $name) }}
{{- end }}
{{- if and (eq $.Values.image "ringkv:local") (ne $node.image "ringkv:local") (not (has "image" $allowed)) }}
{{- fail (printf "This upgrade would replace the image %s with the default ringkv:local. %s image, or allowChanges={image}" $node.image $forgotten) }}
{{- end }}
{{- /* Kubernetes would refuse this too, but only after Helm has changed other objects. */}}
{{- $claim := (first .spec.volumeClaimTemplates).spec }}
{{- $size := dig "metadata" "annotations" "ringkv.io/storage" (toString $.Values.storage.size) . }}
{{- if or (ne $size (toString $.Values.storage.size)) (ne ($claim.storageClassName | default "") ($.Values.storage.className | default "")) }}
{{- fail (printf "An upgrade cannot change the volumes of the nodes. %s storage.size=%s,storage.className=%s" $forgotten $size ($claim.storageClassName | default "")) }}
{{- end }}
{{- $claimName := (first .spec.volumeClaimTemplates).metadata.name }}
{{- if ne $claimName (include "ringkv.claimName" $) }}
{{- fail (printf "An upgrade cannot give the nodes other volumes. %s storage.name=%s" $forgotten $claimName) }}
{{- end }}
{{- with (lookup "apps/v1" "Deployment" $.Release.Namespace (print $name "-backup")).spec }}
{{- $lostDirectory := and (eq $.Values.backup.directory "archive") (not (has "/backup/archive" (first .template.spec.containers).args)) }}
{{- $lostClaim := and (not $.Values.backup.existingClaim) (not (toJson .template.spec.volumes | contains (printf "\"claimName\":\"%s-backup\"" $name))) }}
{{- if and $.Values.backup.enabled (or $lostDirectory $lostClaim) (not (has "backup" $allowed)) }}
{{- fail (printf "This upgrade would return backup.directory or backup.existingClaim to its default, and leave the archive. %s allowChanges={backup}" $forgotten) }}
{{- end }}
{{- end }}
{{- else }}
{{- $own := list }}
{{- $others := list }}
{{- $prefix := print (include "ringkv.claimName" .) "-" $name "-" }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if and (eq (dig "metadata" "labels" "app" "" .) $name) (not .metadata.deletionTimestamp) }}
{{- if hasPrefix $prefix .metadata.name }}{{ $own = append $own .metadata.name }}{{ else }}{{ $others = append $others .metadata.name }}{{ end }}
{{- end }}
{{- end }}
{{- $beyond := list }}
{{- range $own }}{{ if ge (trimPrefix $prefix . | atoi) $replicas }}{{ $beyond = append $beyond . }}{{ end }}{{ end }}
{{- if $beyond }}
{{- fail (printf "The volumes %s are left from a cluster with more than %d nodes, whose shards may need them. Raise replicas, or delete the volumes of the nodes that were removed" (join ", " $beyond) $replicas) }}
{{- end }}
{{- if and .Values.restore.directory (lookup "batch/v1" "Job" .Release.Namespace (print $name "-restore")) }}
{{- fail (printf "The job of an earlier restore would count as this one. Run kubectl delete job/%s-restore first" $name) }}
{{- end }}
{{- if and $own .Values.restore.directory (not (has "storage" $allowed)) }}
{{- fail (printf "A restore needs empty volumes, but %s exist. Keep them, and set another storage.name" (join ", " $own)) }}
{{- end }}
{{- if and $others (not .Values.restore.directory) (not (has "storage" $allowed)) }}
{{- fail (printf "The volumes %s belong to an earlier cluster of this name, and the nodes would not use them. To use them, set storage.name. Otherwise set allowChanges={storage}" (join ", " $others)) }}
{{- end }}
{{- end }}

{{- /*
`helm rollback` renders nothing, and Argo CD renders offline. For them, a job of this revision checks the cluster. Argo CD runs the
hook pre-upgrade before every sync, and `helm install` never does.
*/}}
{{- $isOffline := include "ringkv.isOffline" . }}
{{- $args := list "hook" "check" $name (print "--replicas=" (ternary $replicas (add $replicas (len $leaving)) (empty $isOffline)))
  (print "--volumes=" (include "ringkv.claimName" .)) }}
{{- if not (and $isOffline (has "tls" $allowed)) }}{{ $args = append $args (print "--tls-secret=" $tlsSecret) }}{{ end }}
{{- $names := list $name }}
{{- $rules := list }}
{{- if $isOffline }}
{{- $args = append $args (print "--keep=" (include "ringkv.keep" .)) }}
{{- if include "ringkv.usesBackupClaim" . }}{{ $args = include "ringkv.backupClaim" . | fromYaml | toJson | print "--claim=" | append $args }}{{ end }}
{{- $rules = list (dict "apiGroups" (list "") "resources" (list "persistentvolumeclaims") "resourceNames" (list (print $name "-backup")) "verbs" (list "create" "patch")) }}
{{- if and (ne $name .Release.Name) (not .Values.fullnameOverride) }}
{{- $args = append $args (print "--former-name=" .Release.Name) }}
{{- $names = append $names .Release.Name }}
{{- end }}
{{- else if include "ringkv.isRestoring" . }}
{{- $args = append $args "--restores" }}
{{- end }}
{{- $job := dict "root" . "name" "check" "hooks" (ternary "pre-rollback" "pre-upgrade" (empty $isOffline)) "callsKubernetes" true "retries" 0
  "args" $args "rules" (append $rules (dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" $names "verbs" (list "get"))) }}
{{ include "ringkv.account" $job }}
---
{{ include "ringkv.job" $job }}
