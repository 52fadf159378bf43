{{/*
The name of the StatefulSet, with which all other names begin. It is the release's name, unless a parent chart has that name for
its own objects, which by Helm's convention it does if the release's name contains the parent's.
*/}}
{{- define "ringkv.prefix" -}}
{{- $name := .Release.Name }}
{{- $parent := .Template.BasePath | splitList "/" | first }}
{{- if .Values.fullnameOverride }}
{{- $name = .Values.fullnameOverride }}
{{- else if and (contains $parent $name) (contains "/charts/" .Template.BasePath) }}
{{- /* The chart of 0.5 had no such exception. The answer is kept, because each lookup is a request. */}}
{{- if not (hasKey .Values "_hasReleaseName") }}
{{- $_ := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "serviceName" "" | eq (print $name "-nodes") | set .Values "_hasReleaseName" }}
{{- end }}
{{- if not .Values._hasReleaseName }}
{{- $name = print $name "-" (lower .Chart.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}
{{- end }}
{{- $name }}
{{- end }}

{{/* Not empty under `helm template`, which cannot look at the cluster and calls every change an installation. */}}
{{- define "ringkv.isOffline" -}}
{{- if not (lookup "apps/v1" "StatefulSet" .Release.Namespace "") }}yes{{ end }}
{{- end }}

{{/* The StatefulSet as it is now, in JSON; empty if there is none or the chart is offline. */}}
{{- define "ringkv.live" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ringkv.prefix" .) }}
{{- if dig "metadata" "deletionTimestamp" "" $live }}
{{- fail (printf "The former nodes are still stopping. Repeat the command after kubectl wait --for=delete statefulset/%s" $live.metadata.name) }}
{{- end }}
{{- /* The charts before 0.7 set no such annotation. Their nodes cannot be replaced one at a time. */}}
{{- if and $live (not (dig "metadata" "annotations" "ringkv.io/rollout" "" $live)) }}
{{- fail (printf "The StatefulSet %[1]s is from a chart before 0.7, so all its nodes must stop before this upgrade. Nothing was changed. Take a backup, run kubectl delete statefulset/%[1]s --cascade=foreground, which keeps the volumes, and upgrade with fullnameOverride=%[1]s; see docs/operate/kubernetes.md#from-older-data-or-an-older-chart" $live.metadata.name) }}
{{- end }}
{{- toJson $live }}
{{- end }}

{{/* The number of pods. Those that `kubectl scale` has added stay, as long as the value `replicas` is not lowered. */}}
{{- define "ringkv.replicas" -}}
{{- $live := include "ringkv.live" . | fromJson }}
{{- if eq (dig "metadata" "annotations" "ringkv.io/replicas" "" $live) (toString .Values.replicas) }}
{{- if or (not .Values.decommission) (eq (dig "metadata" "annotations" "ringkv.io/decommissioned" "" $live) (join " " .Values.decommission)) }}
{{- $_ := set $live "kept" $live.spec.replicas }}
{{- end }}
{{- end }}
{{- max .Values.replicas ($live.kept | default 0) }}
{{- end }}

{{/* The first three nodes. Kubernetes fills in the namespace, so that the plain manifest fits any. Takes (root, suffix). */}}
{{- define "ringkv.peers" -}}
{{- $name := include "ringkv.prefix" (first .) -}}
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

{{/* With these, the command line in a pod signs in with the pod's certificate or key. A node reads RINGKV_DEFAULT_KEY too, and if that file is missing, says what to do. */}}
{{- define "ringkv.env" -}}
- name: NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
{{- if and .Values.tls.enabled .Values.tls.keySecret }}
- {name: RINGKV_DEFAULT_KEY, value: /etc/ringkv/tls/cluster.key}
{{- else if .Values.tls.enabled }}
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
{{- with include "ringkv.tlsSecret" . }}
- name: tls
  secret: {secretName: {{ quote . }}, defaultMode: 0440{{ if (first $).Values.tls.keySecret }}, optional: true{{ end }}}
{{- end }}
{{- end }}

{{/* The name of the nodes' claim template. After --reuse-values, a release of an older chart lacks all newer values. */}}
{{- define "ringkv.claimName" -}}
{{- .Values.storage.name | default "data" }}
{{- end }}

{{/*
The annotations, in JSON, with which no controller deletes an object. Argo CD honours Helm's only when it deletes the application,
not when it prunes. With "force", Flux deletes an object to change an immutable field, unless it may only create that object.
*/}}
{{- define "ringkv.keep" -}}
{{- dict "helm.sh/resource-policy" "keep"
  "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" "argocd.argoproj.io/compare-options" "IgnoreExtraneous"
  "kustomize.toolkit.fluxcd.io/prune" "disabled" "kustomize.toolkit.fluxcd.io/ssa" "IfNotPresent" | toJson }}
{{- end }}

{{- define "ringkv.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .size }}}
{{- end }}

{{/*
A pod that runs ringkv with args, or else the template ringkv.container.NAME. Takes root, name, kind, restartPolicy, args, resources and image.
With callsKubernetes it has the account of ringkv.account. Otherwise it is a client of RingKV, and takes certificate and mountsBackup.
*/}}
{{- define "ringkv.toolPod" -}}
{{- $name := include "ringkv.prefix" .root }}
{{- $values := include "ringkv.podValues" (list .root .kind) | fromJson }}
{{- $labels := dict "app" (print $name "-" .name) }}
{{- if not .callsKubernetes }}
{{- $_ := set $labels (print $name "-client") "true" }}
{{- else if not $values.serviceAccountName }}
{{- $_ := set $values "serviceAccountName" (print $name "-" .name) }}
{{- end -}}
metadata:
  {{- include "ringkv.podMetadata" (list $values $labels) | nindent 2 }}
spec:
  {{- include "ringkv.podSettings" $values | nindent 2 }}
  automountServiceAccountToken: {{ .callsKubernetes | default false }}
  restartPolicy: {{ .restartPolicy }}
  containers:
    - name: {{ .name }}
      {{- include "ringkv.containerSettings" (list $values (.image | default .root.Values.image)) | nindent 6 }}
      {{- /* A user that the platform assigns may not enter the image's directory. */}}
      workingDir: /tmp
      {{- if .args }}
      args:
        {{- range .args }}
        - {{ quote . }}
        {{- end }}
      {{- else }}
      {{- include (print "ringkv.container." .name) .root | nindent 6 }}
      {{- end }}
      {{- with .readinessProbe }}
      readinessProbe: {{ toJson . }}
      {{- end }}
      resources: {{ .resources | default .root.Values.toolResources | toJson }}
      env:
        {{- if not .callsKubernetes }}
        {{- include "ringkv.env" .root | nindent 8 }}
        - name: RINGKV_ENDPOINTS
          value: {{ include "ringkv.peers" (list .root ":7400") }}
        {{- else }}
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        {{- end }}
        {{- range $values.extraEnv }}
        - {{ toJson . }}
        {{- end }}
      {{- if .callsKubernetes }}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: tmp, emptyDir: {}}
      {{- else }}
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
{{- end }}

{{/* Takes hooks and weight. Helm creates the objects of one hook in the order of their weights, and then of their names. */}}
{{- define "ringkv.hook" -}}
{{- with .hooks }}
  annotations:
    helm.sh/hook: {{ . }}
    helm.sh/hook-weight: {{ $.weight | default 0 | quote }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
{{- end }}

{{/* A job that Helm waits for, if it has hooks. Takes those, and the parameters of ringkv.toolPod. */}}
{{- define "ringkv.job" -}}
{{- $name := print (include "ringkv.prefix" .root) "-" .name }}
{{- $resources := and .callsKubernetes .root.Values.updaterResources }}
{{- $pod := include "ringkv.toolPod" (merge (dict "kind" "jobs" "certificate" "member" "restartPolicy" "Never" "resources" $resources) .) }}
{{- $isOffline := include "ringkv.isOffline" .root -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* `kubectl apply` knows no hooks, and cannot change a job. */}}
  name: {{ if $isOffline }}{{ trunc 57 $name }}-{{ sha256sum $pod | trunc 5 }}{{ else }}{{ $name }}{{ end }}
  {{- include "ringkv.hook" . }}
spec:
  backoffLimit: {{ dig "retries" 2 . }}
  {{- if and $isOffline .hooks }}
  ttlSecondsAfterFinished: 86400
  {{- end }}
  template:
    {{- nindent 4 $pod }}
{{- end }}

{{/* The service account and the rights of a pod that calls Kubernetes. Takes root, name, rules, hooks, and kind unless it is a job. */}}
{{- define "ringkv.account" -}}
{{- $name := print (include "ringkv.prefix" .root) "-" .name }}
{{- $hook := include "ringkv.hook" (dict "hooks" .hooks "weight" -2) }}
{{- $existing := (include "ringkv.podValues" (list .root (.kind | default "jobs")) | fromJson).serviceAccountName }}
{{- if not $existing -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}{{ $hook }}
{{- end }}
{{- if dig "create" true (.root.Values.rbac | default dict) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}{{ $hook }}
rules:
  {{- range .rules }}
  - {{ toJson . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}{{ include "ringkv.hook" (dict "hooks" .hooks "weight" -1) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $existing | default $name | quote }}}
{{- end }}
{{- end }}
