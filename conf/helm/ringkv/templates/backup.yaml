{{- define "ringkv.container.backup" -}}
args:
  - backup
  - follow
  - {{ print "/backup/" .Values.backup.directory | quote }}
  - --point-every={{ .Values.backup.pointEvery }}
  {{- with .Values.backup.keep }}
  - --keep={{ . }}
  {{- end }}
  - --metrics=0.0.0.0:7409
ports:
  - {name: metrics, containerPort: 7409}
readinessProbe:
  httpGet: {path: /metrics, port: metrics}
  timeoutSeconds: 5
{{- end }}

{{/*
`helm upgrade --cleanup-on-fail` deletes what the upgrade has created, whatever its annotations, but no hook. So an upgrade creates the claim
as a hook, with the marks by which the next one adopts it. If the backup exists without it, hooks may be off, and it is an ordinary object.
*/}}
{{- define "ringkv.backupClaim" -}}
{{- $name := print (include "ringkv.prefix" .) "-backup" }}
{{- $metadata := dict "name" $name "annotations" (include "ringkv.keep" . | fromJson) }}
{{- if and .Release.IsUpgrade (not (or (include "ringkv.isOffline" .) (lookup "apps/v1" "Deployment" .Release.Namespace $name) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name))) }}
{{- $_ := merge $metadata.annotations (dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-weight" "-3"
  "meta.helm.sh/release-name" .Release.Name "meta.helm.sh/release-namespace" .Release.Namespace) }}
{{- $_ = set $metadata "labels" (dict "app.kubernetes.io/managed-by" "Helm") }}
{{- end -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {{ toJson $metadata }}
spec:
  {{- include "ringkv.claim" .Values.backup.storage | nindent 2 }}
{{- end }}

{{/* Not empty if a pod mounts the chart's claim. A restore under Helm finds the one that the former release has left. */}}
{{- define "ringkv.usesBackupClaim" -}}
{{- if and (not .Values.backup.existingClaim) (or .Values.backup.enabled (and .Values.restore.directory (include "ringkv.isOffline" .))) }}yes{{ end }}
{{- end }}

{{- if .Values.backup.enabled }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "ringkv.prefix" . }}-backup
spec:
  replicas: 1
  # An archive has one writer.
  strategy: {type: Recreate}
  # So that --wait notices a backup that refuses its directory and exits.
  minReadySeconds: 10
  selector:
    matchLabels: {app: {{ include "ringkv.prefix" . }}-backup}
  template:
    {{- include "ringkv.toolPod" (dict "root" . "name" "backup" "kind" "backup" "certificate" "backup" "restartPolicy" "Always" "mountsBackup" true) | nindent 4 }}
{{- end }}
{{- $isUsed := include "ringkv.usesBackupClaim" . }}
{{- /* Offline, an unused claim stays among the objects. Otherwise `kubectl apply --prune` would delete it with the backups. */}}
{{- if or $isUsed (and (include "ringkv.isOffline" .) (not .Values.backup.existingClaim)) }}
{{- $claim := include "ringkv.backupClaim" . | fromYaml }}
{{- /* With Replace and Force, Argo CD deletes each object that it applies. So it skips this one, which the job NAME-check applies. */}}
{{- if include "ringkv.isOffline" . }}
{{- $_ := set $claim.metadata.annotations "argocd.argoproj.io/hook" "Skip" }}
{{- end }}
{{- if not $isUsed }}
{{- $_ := set $claim.metadata.annotations "kustomize.toolkit.fluxcd.io/ssa" "Ignore" }}
{{- end }}
---
{{ toYaml $claim }}
{{- end }}
