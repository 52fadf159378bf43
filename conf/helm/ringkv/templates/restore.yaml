{{- define "ringkv.container.restore" -}}
args:
  - cluster
  - bootstrap
  - --managers=$(RINGKV_ENDPOINTS)
  - --servers={{ .Values.replicas }}
  - --timeout=30m
  - {{ print "--restore=/backup/" .Values.restore.directory | quote }}
  {{- range .Values.restore.options }}
  - {{ quote . }}
  {{- end }}
{{- end }}
{{- if and .Values.restore.directory .Release.IsInstall }}
{{- if .Values.backup.enabled }}
{{- fail "restore.directory needs backup.enabled=false, because the restore uses the backup's volume" }}
{{- end }}
{{ include "ringkv.job" (dict "root" . "name" "restore" "hooks" "post-install" "mountsBackup" true) }}
{{- end }}
