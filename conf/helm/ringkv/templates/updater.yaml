{{- $name := include "ringkv.prefix" . }}
{{- /* The spare names are for the pods of `kubectl scale`. */}}
{{- $pods := list }}
{{- range include "ringkv.replicas" . | add 20 | int | until }}
{{- $pods = append $pods (print $name "-" .) }}
{{- end }}
{{- $updater := dict "root" . "name" "updater" "kind" "updater" "resources" .Values.updaterResources "callsKubernetes" true "restartPolicy" "Always"
  "annotations" (dict "ringkv.io/rollout" (include "ringkv.rollout" .))
  "readinessProbe" (dict "exec" (dict "command" (list "test" "-e" "/tmp/updated")) "periodSeconds" 5 "failureThreshold" 1)
  "rules" (list
    (dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" (list $name) "verbs" (list "get"))
    (dict "apiGroups" (list "") "resources" (list "pods") "resourceNames" $pods "verbs" (list "get" "delete"))
    (dict "apiGroups" (list "") "resources" (list "pods/eviction") "resourceNames" $pods "verbs" (list "create"))) -}}
{{ include "ringkv.account" $updater }}
---
# It restarts when the nodes' pods change, and is ready when all of them are up to date and ready. So you can wait for its rollout.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-updater
spec:
  replicas: 1
  # With an image that does not run, there is no updater, and the nodes stay as they are.
  strategy: {type: Recreate}
  progressDeadlineSeconds: 86400
  selector:
    matchLabels: {app: {{ $name }}-updater}
  template:
    {{- include "ringkv.toolPod" $updater | nindent 4 }}
