{{/* Not empty if the chart keeps a CA in the secret NAME-ca, and issues certificates with it. */}}
{{- define "ringkv.hasCa" -}}
{{- if and .Values.tls.generate (not .Values.tls.keySecret) }}yes{{ end }}
{{- end }}

{{/* The secret with which a pod signs in; empty without TLS. Takes (root, whose certificate). */}}
{{- define "ringkv.tlsSecret" -}}
{{- $root := first . }}
{{- if $root.Values.tls.enabled }}
{{- $root.Values.tls.keySecret | default (print (include "ringkv.prefix" $root) "-" (last .)) }}
{{- end }}
{{- end }}

{{/* The names under which clients reach the nodes, separated by commas. Takes (root, namespace). */}}
{{- define "ringkv.hosts" -}}
{{- $name := include "ringkv.prefix" (first .) }}
{{- $hosts := concat (list $name) (first .).Values.tls.extraHosts }}
{{- range list "" ".svc" ".svc.cluster.local" }}
{{- $domain := print (last $) . }}
{{- $hosts = concat $hosts (list (print $name "." $domain) (print "*." $name "-nodes." $domain)) }}
{{- end }}
{{- join "," $hosts }}
{{- end }}

{{/* The nodes' settings by the names of their flags, in JSON: those of TLS and the users, changed by the value `settings`. */}}
{{- define "ringkv.settings" -}}
{{- $name := include "ringkv.prefix" . }}
{{- $tls := .Values.tls }}
{{- $settings := dict }}
{{- range $key, $value := .Values.settings }}
{{- /* Go would print a large number with an exponent. */}}
{{- $_ := ternary $value (toJson $value) (kindIs "string" $value) | set $settings (replace "." "-" $key) }}
{{- end }}
{{- /* YAML reads an unquoted off as false. */}}
{{- if eq (get $settings "tls-mode") "false" }}{{ $_ := set $settings "tls-mode" "off" }}{{ end }}
{{- $mode := get $settings "tls-mode" }}

{{- if and (not $tls.enabled) (ne $mode "off") }}
{{- fail "With tls.enabled=false, whoever reaches a pod can read and change everything. Nothing was changed. To keep the cluster open, add --set 'settings.tls\\.mode=off'. To secure it, set tls.enabled=true, and for a running cluster see docs/operate/kubernetes.md#secure-an-open-cluster" }}
{{- else if and $tls.enabled (eq $mode "off") }}
{{- fail "The setting tls.mode is off, but tls.enabled is true. Change one of them; see docs/operate/kubernetes.md#secure-an-open-cluster" }}
{{- else if and .Values.auth.enabled (not $tls.enabled) }}
{{- fail "auth.enabled needs tls.enabled, because the chart's users sign in by certificate" }}
{{- else if and .Values.auth.enabled (or (has $mode (list "allow" "prefer")) (eq (get $settings "auth-mode") "optional")) }}
{{- fail "auth.enabled is true, but the setting tls.mode or auth.mode would leave the cluster open. Nothing was changed. To require users, add --set 'settings.tls\\.mode=require,settings.auth\\.mode=required'. While a cluster moves to TLS, set auth.enabled=false; see docs/operate/kubernetes.md#secure-an-open-cluster" }}
{{- else if and $tls.enabled (not .Values.auth.enabled) (not (has $mode (list "allow" "prefer")))
  (not (has (get $settings "auth-mode") (list "optional" "required"))) }}
{{- fail "With auth.enabled=false, every client can read and change everything despite TLS, unless you have run ringkv auth enable. Nothing was changed. To leave authentication as it is, add --set 'settings.auth\\.mode=optional'. To require users, set auth.enabled=true,allowChanges={auth}" }}
{{- end }}

{{- if $tls.enabled }}
{{- $own := dict "auth-first-users" (print $name "-prometheus") }}
{{- if not $tls.keySecret }}
{{- $_ := set $own "auth-first-admins" (printf "%[1]s-admin,%[1]s-backup" $name) }}
{{- end }}
{{- if .Values.auth.enabled }}
{{- $_ := set $own "auth-mode" "required" }}
{{- end }}
{{- if include "ringkv.hasCa" . }}
{{- $_ := merge $own (dict "key" "/etc/ringkv/ca/tls.key" "tls-member-ca-file" "/etc/ringkv/ca/tls.crt") }}
{{- end }}
{{- if or $tls.keySecret $tls.generate }}
{{- $_ := merge $own (dict "tls-hosts" (include "ringkv.hosts" (list . "$(NAMESPACE)")) "tls-lifetime" (printf "%dd" (min 3650 $tls.days))) }}
{{- else }}
{{- $_ := merge $own (dict "tls-ca-file" "$(RINGKV_TLS_CA)" "tls-cert-file" "$(RINGKV_TLS_CERT)" "tls-key-file" "$(RINGKV_TLS_KEY)") }}
{{- end }}
{{- /* The chart's jobs and services depend on its own entries in these lists. */}}
{{- range list "tls-hosts" "auth-first-admins" "auth-first-users" }}
{{- if and (get $own .) (get $settings .) }}{{ $_ := set $settings . (print (get $own .) "," (get $settings .)) }}{{ end }}
{{- end }}
{{- $_ := merge $settings $own }}
{{- end }}
{{- toJson $settings }}
{{- end }}
