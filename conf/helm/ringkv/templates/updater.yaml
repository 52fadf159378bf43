{{- define "ringkv.container.updater" -}}
args:
  - updater
  - {{ include "ringkv.prefix" . }}
  - --rollout={{ include "ringkv.rollout" . }}
  - --ready-file=/tmp/updated
{{- end }}
{{- define "ringkv.container.observer" -}}
{{ include "ringkv.container.updater" . }}
  - --observe
{{- end }}

{{- $name := include "ringkv.prefix" . }}
{{- $values := .Values.updater | default dict }}
{{- $isEnabled := dig "enabled" true $values }}
{{- if or $isEnabled (dig "observe" true $values) }}
{{- $rules := list (dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" (list $name) "verbs" (list "get")) }}
{{- if $isEnabled }}
{{- /* The spare names are for the pods of `kubectl scale`. */}}
{{- $pods := list }}
{{- range include "ringkv.replicas" . | add 20 | int | until }}
{{- $pods = append $pods (print $name "-" .) }}
{{- end }}
{{- $rules = concat $rules (list
  (dict "apiGroups" (list "") "resources" (list "pods") "resourceNames" $pods "verbs" (list "get" "delete"))
  (dict "apiGroups" (list "") "resources" (list "pods/eviction") "resourceNames" $pods "verbs" (list "create"))) }}
{{- end }}
{{- $pod := dict "root" . "name" (ternary "updater" "observer" $isEnabled) "kind" "updater" "callsKubernetes" true "restartPolicy" "Always"
  "image" $values.image "resources" .Values.updaterResources "rules" $rules
  "readinessProbe" (dict "exec" (dict "command" (list "test" "-e" "/tmp/updated")) "periodSeconds" 5 "failureThreshold" 1) }}
{{ include "ringkv.account" $pod }}
---
# It restarts when the nodes' pods or their number change, and is ready when all are up to date and ready. So you can wait for its rollout.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-{{ $pod.name }}
spec:
  replicas: 1
  # With an image that does not run, there is no updater, and the nodes stay as they are.
  strategy: {type: Recreate}
  progressDeadlineSeconds: 86400
  selector:
    matchLabels: {app: {{ $name }}-{{ $pod.name }}}
  template:
    {{- include "ringkv.toolPod" $pod | nindent 4 }}
{{- end }}
