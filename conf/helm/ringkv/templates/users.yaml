{{- define "ringkv.container.users" -}}
command:
  - bash
  - -c
  - |
    # An operator may have changed a user that exists.
    add() { grep -q "^$1 " <<<"$users" || echo "user add $* --no-password --certificate"; }
    commands() {
      add {{ .Release.Name }}-admin --role admin
      add {{ .Release.Name }}-backup --role admin
      add {{ .Release.Name }}-prometheus
      echo auth enable
    }
    until users=$(ringkv user list --timeout 1m) && commands | ringkv shell --timeout 1m; do
      [ $SECONDS -lt 1800 ] || exit 1
      sleep 5
    done
{{- end }}
{{- if .Values.auth.enabled }}
{{- if not .Values.tls.enabled }}
{{- fail "auth.enabled needs tls.enabled, because the chart's users sign in by certificate" }}
{{- end }}
{{ include "ringkv.job" (dict "root" . "name" "users" "hooks" "post-install,post-upgrade") }}
{{- end }}
