{{/* The nodes whose pods this upgrade deletes. */}}
{{- define "ringkv.surplus" -}}
{{- $present := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" 0 }}
{{- range untilStep (int .Values.replicas) (int $present) 1 }} {{ $.Release.Name }}-{{ . }}{{ end }}
{{- end }}

{{- define "ringkv.container.scale-in" -}}
command:
  - bash
  - -ec
  - |
    members=$(ringkv node list -o raw --timeout 1m)
    # An earlier attempt may have removed some.
    nodes=$(printf '%s\n'{{ include "ringkv.surplus" . }} | grep -xF "$members") || exit 0
    # All drains begin first, so that no replica moves twice and a refusal comes before any removal.
    for command in 'drain --timeout 1m' 'drain --wait --timeout 24h' 'remove --timeout 1m'; do
      for node in $nodes; do echo "node $command $node"; done
    done | ringkv shell --timeout 1m
{{- end }}
{{- if include "ringkv.surplus" . }}
{{ include "ringkv.job" (dict "root" . "name" "scale-in" "hooks" "pre-upgrade") }}
{{- end }}
