{{- define "ringkv.container.restore" -}}
args:
  - cluster
  - bootstrap
  - --managers=$(RINGKV_ENDPOINTS)
  - --servers={{ .Values.replicas }}
  {{- if not (toJson .Values.restore.options | contains "--shards") }}
  {{- with get .Values.settings "initial.shards" }}
  - --shards={{ . }}
  {{- end }}
  {{- end }}
  - --timeout=30m
  - {{ print "--restore=/backup/" .Values.restore.directory | quote }}
  {{- range .Values.restore.options }}
  {{- if hasSuffix "ago" (trim .) }}
  {{- fail "restore.options needs an absolute time, because each retry of the job would choose another point" }}
  {{- end }}
  - {{ quote . }}
  {{- end }}
{{- end }}

{{/*
Not empty until the restore has ended. The StatefulSet records that it has begun, and the job that it has ended. So an upgrade that
retries an installation keeps the job and waits for it.
*/}}
{{- define "ringkv.isRestoring" -}}
{{- $live := include "ringkv.live" . | fromJson }}
{{- if not $live }}
{{- if and .Values.restore.directory (or .Release.IsInstall (not (include "ringkv.isOffline" .))) }}yes{{ end }}
{{- else }}
{{- $job := lookup "batch/v1" "Job" .Release.Namespace (print $live.metadata.name "-restore") }}
{{- if and (dig "metadata" "annotations" "ringkv.io/restoring" "" $live) (not (dig "status" "succeeded" 0 $job)) }}yes{{ end }}
{{- end }}
{{- end }}

{{- $isRestoring := include "ringkv.isRestoring" . }}
{{- with include "ringkv.live" . | fromJson }}
{{- $directory := $.Values.restore.directory }}
{{- $source := dig "metadata" "annotations" "ringkv.io/restore" "" . }}
{{- if and $isRestoring (or $.Values.backup.enabled (ne $directory $source)) }}
{{- fail (printf "The restore has not ended; see kubectl logs job/%s-restore. Until then, keep restore.directory=%s,backup.enabled=false" .metadata.name $source) }}
{{- else if and $directory (ne $directory $source) }}
{{- fail "An upgrade cannot restore a backup. Uninstall the release first; see docs/operate/kubernetes.md#back-up-and-restore" }}
{{- end }}
{{- end }}
{{- if $isRestoring }}
{{- $isOffline := include "ringkv.isOffline" . }}
{{- if not .Values.backup.enabled }}
{{- /* It is no hook, because Argo CD and `helm install --wait` run those only once the pods are ready, which wait for the restore. */}}
{{ include "ringkv.job" (dict "root" . "name" "restore" "mountsBackup" true) }}
{{- if not $isOffline }}
{{- $job := dict "root" . "name" "restored" "hooks" "post-install,post-upgrade" "callsKubernetes" true
  "args" (list "hook" "restored" (include "ringkv.prefix" .)) "rules" (list (dict "apiGroups" (list "batch")
  "resources" (list "jobs") "resourceNames" (list (print (include "ringkv.prefix" .) "-restore")) "verbs" (list "get"))) }}
---
{{ include "ringkv.account" $job }}
---
{{ include "ringkv.job" (set $job "retries" 0) }}
{{- end }}
{{- else if or (not $isOffline) (eq .Values.backup.directory .Values.restore.directory) }}
{{- /* Offline, a backup into another directory is the step after the restore. */}}
{{- fail "restore.directory needs backup.enabled=false, because the restore uses the backup's volume. Afterwards, enable the backup with a new backup.directory" }}
{{- end }}
{{- end }}
