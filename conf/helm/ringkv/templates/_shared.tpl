{{/* The first three nodes. Kubernetes fills in the namespace, so that the plain manifest fits any. Takes (root, suffix). */}}
{{- define "ringkv.peers" -}}
{{- $name := (first .).Release.Name -}}
{{- range until 3 }}{{ if . }},{{ end }}{{ $name }}-{{ . }}.{{ $name }}-nodes.$(NAMESPACE).svc{{ last $ }}{{ end -}}
{{- end }}

{{- define "ringkv.clientPorts" -}}
- {name: client, port: 7400}
- {name: http, port: 7403}
{{- range $name, $protocol := pick .Values "etcd" "redis" }}
{{- if $protocol.enabled }}
- {name: {{ $name }}, port: {{ $protocol.port }}}
{{- end }}
{{- end }}
{{- end }}

{{- define "ringkv.podSettings" -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "priorityClassName" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "ringkv.containerSettings" -}}
image: {{ .Values.image }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* With these, the command line in a pod signs in with the pod's certificate. */}}
{{- define "ringkv.env" -}}
- name: NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
{{- if .Values.tls.enabled }}
- {name: RINGKV_TLS_CA, value: /etc/ringkv/tls/ca.crt}
- {name: RINGKV_TLS_CERT, value: /etc/ringkv/tls/tls.crt}
- {name: RINGKV_TLS_KEY, value: /etc/ringkv/tls/tls.key}
{{- end }}
{{- end }}

{{- define "ringkv.mounts" -}}
- {name: tmp, mountPath: /tmp}
{{- if .Values.tls.enabled }}
- {name: tls, mountPath: /etc/ringkv/tls, readOnly: true}
{{- end }}
{{- end }}

{{/* Takes (root, whose certificate). */}}
{{- define "ringkv.volumes" -}}
- {name: tmp, emptyDir: {}}
{{- if (first .).Values.tls.enabled }}
- name: tls
  secret: {secretName: {{ (first .).Release.Name }}-{{ last . }}, defaultMode: 0440}
{{- end }}
{{- end }}

{{- define "ringkv.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .size }}}
{{- end }}

{{/* A pod that runs the template ringkv.container.NAME. Takes root, name, certificate, restartPolicy and mountsBackup. */}}
{{- define "ringkv.toolPod" -}}
{{- $name := .root.Release.Name -}}
metadata:
  labels: {app: {{ $name }}-{{ .name }}, {{ $name }}-client: "true"}
spec:
  {{- include "ringkv.podSettings" .root | nindent 2 }}
  restartPolicy: {{ .restartPolicy }}
  containers:
    - name: {{ .name }}
      {{- include "ringkv.containerSettings" .root | nindent 6 }}
      {{- include (print "ringkv.container." .name) .root | nindent 6 }}
      env:
        {{- include "ringkv.env" .root | nindent 8 }}
        - name: RINGKV_ENDPOINTS
          value: {{ include "ringkv.peers" (list .root ":7400") }}
      resources: {{ toJson .root.Values.toolResources }}
      volumeMounts:
        {{- include "ringkv.mounts" .root | nindent 8 }}
        {{- if .mountsBackup }}
        - {name: backup, mountPath: /backup}
        {{- end }}
  volumes:
    {{- include "ringkv.volumes" (list .root .certificate) | nindent 4 }}
    {{- if .mountsBackup }}
    - name: backup
      persistentVolumeClaim: {claimName: {{ .root.Values.backup.existingClaim | default (print $name "-backup") | quote }}}
    {{- end }}
{{- end }}

{{/* A job that Helm waits for. Takes root, name, hooks and mountsBackup. Jobs of one hook run in the order of their names. */}}
{{- define "ringkv.job" -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .root.Release.Name }}-{{ .name }}
  annotations:
    helm.sh/hook: {{ .hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  template:
    {{- include "ringkv.toolPod" (merge (dict "certificate" "member" "restartPolicy" "Never") .) | nindent 4 }}
{{- end }}
