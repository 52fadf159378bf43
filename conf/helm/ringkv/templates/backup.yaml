{{- define "ringkv.container.backup" -}}
args:
  - backup
  - follow
  - {{ print "/backup/" .Values.backup.directory | quote }}
  - --point-every={{ .Values.backup.pointEvery }}
  - --keep={{ .Values.backup.keep }}
  - --metrics=0.0.0.0:7409
ports:
  - {name: metrics, containerPort: 7409}
readinessProbe:
  httpGet: {path: /metrics, port: metrics}
  timeoutSeconds: 5
{{- end }}

{{/*
The directory and the retention with which the backup has last run, in JSON; empty if they are unknown. The StatefulSet keeps them while
the backup is off, and the claim after an uninstall.
*/}}
{{- define "ringkv.lastBackup" -}}
{{- $name := print (include "ringkv.prefix" .) "-backup" }}
{{- $last := lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name | dig "metadata" "annotations" "ringkv.io/backup" "" }}
{{- $last = include "ringkv.live" . | fromJson | dig "metadata" "annotations" "ringkv.io/backup" $last }}
{{- with (lookup "apps/v1" "Deployment" .Release.Namespace $name).spec }}
{{- $running := dict }}
{{- range (first .template.spec.containers).args }}
{{- if hasPrefix "/backup/" . }}{{ $_ := trimPrefix "/backup/" . | set $running "directory" }}{{ end }}
{{- if hasPrefix "--keep=" . }}{{ $_ := trimPrefix "--keep=" . | set $running "keep" }}{{ end }}
{{- end }}
{{- $last = toJson $running }}
{{- end }}
{{- $last | default "{}" }}
{{- end }}

{{/* The annotation from which the next revision reads ringkv.lastBackup. */}}
{{- define "ringkv.backupRecord" -}}
{{- if .Values.backup.enabled }}{{ pick .Values.backup "directory" "keep" | toJson }}{{ else }}{{ include "ringkv.lastBackup" . }}{{ end }}
{{- end }}

{{- define "ringkv.backupClaim" -}}
{{- $name := print (include "ringkv.prefix" .) "-backup" }}
{{- $metadata := include "ringkv.keptMetadata" (list . "PersistentVolumeClaim" (lookup "apps/v1" "Deployment" .Release.Namespace $name) $name) | fromJson }}
{{- if .Values.backup.enabled }}
{{- $_ := include "ringkv.backupRecord" . | set $metadata.annotations "ringkv.io/backup" }}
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
{{- /* Offline, an unused claim stays among the objects. That of an older chart lacks the annotations, and Flux would prune it before a job adds them. */}}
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
