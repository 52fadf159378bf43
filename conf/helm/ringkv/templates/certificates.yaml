{{- if include "ringkv.hasCa" . }}
{{- $name := include "ringkv.prefix" . }}
{{- /* The nodes of 0.7 serve the certificate of NAME-member while an upgrade replaces them, so it names their hosts. */}}
{{- $hosts := print "localhost," (include "ringkv.hosts" (list . .Release.Namespace)) }}
{{- $isOffline := include "ringkv.isOffline" . }}
{{- if and $isOffline .Values.tls.enabled }}
{{- /* The chart cannot read its CA, and would make a new one each time. So a job issues the certificates. */}}
{{- $secrets := list }}
{{- range list "ca" "member" "admin" "backup" "prometheus" }}
{{- $secrets = append $secrets (print $name "-" .) }}
{{- end }}
{{- $job := dict "root" . "name" "issuer" "hooks" "pre-install,pre-upgrade" "callsKubernetes" true
  "args" (list "hook" "issue" $name (print "--hosts=127.0.0.1," $hosts) (print "--keep=" (include "ringkv.keep" .)))
  "rules" (list (dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" $secrets "verbs" (list "get" "create" "patch"))) }}
{{ include "ringkv.account" $job }}
---
{{ include "ringkv.job" $job }}
{{- else if not $isOffline }}
{{- /* Also without TLS, so that the upgrade that turns it on need not create the CA: --cleanup-on-fail would delete it, and --no-hooks skip a hook. */}}
{{- $days := 36500 }}
{{- $ca := "" }}
{{- with (lookup "v1" "Secret" .Release.Namespace (print $name "-ca")).data }}
{{- $ca = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- else }}
{{- $ca = genCA (print $name "-ca") $days }}
{{- end }}
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}-ca
  annotations: {{ include "ringkv.keep" . }}
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
{{- if .Values.tls.enabled }}
{{- $certificates := dict "member" (genSignedCert "ringkv-member" (list "127.0.0.1") (splitList "," $hosts | concat list) $days $ca) }}
{{- range list "admin" "backup" "prometheus" }}
{{- $_ := set $certificates . (genSignedCert (print $name "-" .) nil nil $days $ca) }}
{{- end }}
{{- range $owner, $certificate := $certificates }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}-{{ $owner }}
data:
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
