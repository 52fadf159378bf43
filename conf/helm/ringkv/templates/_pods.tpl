{{/* The values of one kind of pod, in JSON: the shared ones, changed by those under pods.KIND. Takes (root, kind). */}}
{{- define "ringkv.podValues" -}}
{{- $root := first . }}
{{- $values := dict "podLabels" dict "podAnnotations" dict "nodeSelector" dict "podSecurityContext" dict
  "containerSecurityContext" (dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL"))) }}
{{- $shared := pick $root.Values "imagePullSecrets" "podLabels" "podAnnotations" "nodeSelector" "tolerations" "priorityClassName"
  "podSecurityContext" "containerSecurityContext" "serviceAccountName" "extraEnv" }}
{{- range list $shared (get ($root.Values.pods | default dict) (last .) | default dict) }}
{{- range $key, $value := . }}
{{- if kindIs "map" $value }}
{{- range $field, $content := $value }}
{{- $_ := set (get $values $key) $field $content }}
{{- if kindIs "invalid" $content }}{{ $_ = unset (get $values $key) $field }}{{ end }}
{{- end }}
{{- else if not (kindIs "invalid" $value) }}
{{- $_ := set $values $key $value }}
{{- end }}
{{- end }}
{{- end }}
{{- with $values.containerSecurityContext.capabilities }}
{{- $_ := merge (deepCopy .) (dict "drop" (list "ALL")) | set $values.containerSecurityContext "capabilities" }}
{{- end }}
{{- /* OpenShift assigns a group, and refuses the image's. Nodes that already have that group need it for their files. */}}
{{- $context := $values.podSecurityContext }}
{{- if and ($root.Capabilities.APIVersions.Has "security.openshift.io/v1") (eq (toString $context.fsGroup) "10001")
  (not $context.runAsUser) (not $values.containerSecurityContext.runAsUser) }}
{{- if not (include "ringkv.live" $root | fromJson | dig "spec" "template" "spec" "securityContext" "fsGroup" 0) }}
{{- $_ := unset $context "fsGroup" }}
{{- end }}
{{- end }}
{{- toJson $values }}
{{- end }}

{{/* Takes (ringkv.podValues, the chart's labels). */}}
{{- define "ringkv.podMetadata" -}}
{{- $values := first . }}
{{- if hasKey $values.podLabels "app" }}
{{- fail "podLabels cannot set the label app, by which the chart selects its pods. Use app.kubernetes.io/name" }}
{{- end -}}
labels: {{ merge (dict) (last .) $values.podLabels | toJson }}
{{- with $values.podAnnotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Takes ringkv.podValues. */}}
{{- define "ringkv.podSettings" -}}
enableServiceLinks: false
securityContext:
  {{- toYaml .podSecurityContext | nindent 2 }}
{{- range $key, $value := pick . "imagePullSecrets" "nodeSelector" "priorityClassName" "serviceAccountName" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes (ringkv.podValues, image). */}}
{{- define "ringkv.containerSettings" -}}
image: {{ last . }}
securityContext:
  {{- toYaml (first .).containerSecurityContext | nindent 2 }}
{{- end }}
