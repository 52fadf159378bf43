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

{{/* Empty if the chart has none. It stays among the objects during a restore, for tools that prune whatever its annotations say. */}}
{{- define "ringkv.backupClaim" -}}
{{- if and (not .Values.backup.existingClaim) (or .Values.backup.enabled (and .Values.restore.directory (include "ringkv.isOffline" .))) -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "ringkv.prefix" . }}-backup
  annotations: {{ include "ringkv.keep" . }}
spec:
  {{- include "ringkv.claim" .Values.backup.storage | nindent 2 }}
{{- end }}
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
{{- with include "ringkv.backupClaim" . }}
{{- $claim := fromYaml . }}
{{- /* With Replace and Force, Argo CD deletes each object that it applies. So it skips this one, which the job NAME-check applies. */}}
{{- if include "ringkv.isOffline" $ }}
{{- $_ := set $claim.metadata.annotations "argocd.argoproj.io/hook" "Skip" }}
{{- end }}
---
{{ toYaml $claim }}
{{- end }}
