{{- /* A drain can be undone and a removal cannot, so the removal waits until the upgrade has succeeded. */}}
{{- if and .Values.decommission (eq (include "ringkv.replicas" .) (toString .Values.replicas)) }}
{{- /* An old request must not keep an upgrade from repairing a cluster that is down. */}}
{{- if or (include "ringkv.isOffline" .) (gt (include "ringkv.live" . | fromJson | dig "spec" "replicas" 0 | int) (int .Values.replicas)) }}
{{ include "ringkv.job" (dict "root" . "name" "scale-in" "hooks" "pre-upgrade" "weight" 1 "args" (concat (list "hook" "drain") .Values.decommission)) }}
---
{{- end }}
{{ include "ringkv.job" (dict "root" . "name" "remove" "hooks" "post-upgrade" "args" (concat (list "hook" "remove") .Values.decommission)) }}
{{- end }}
