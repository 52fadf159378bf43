{{- define "ringkv.nodePod" -}}
{{- $name := include "ringkv.prefix" . }}
{{- $values := include "ringkv.podValues" (list . "nodes") | fromJson }}
{{- $mountsCa := and .Values.tls.enabled (include "ringkv.hasCa" .) }}
{{- $scheme := ternary ", scheme: HTTPS" "" .Values.tls.enabled -}}
metadata:
  {{- include "ringkv.podMetadata" (list $values (dict "app" $name)) | nindent 2 }}
spec:
  {{- include "ringkv.podSettings" $values | nindent 2 }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 60
  {{- if .Values.onePodPerHost }}
  # One pod per Kubernetes node, so that none holds two replicas of a shard.
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {app: {{ $name }}}
  {{- end }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" .Values.requireZones }}
      labelSelector:
        matchLabels: {app: {{ $name }}}
  containers:
    - name: node
      {{- include "ringkv.containerSettings" (list $values .Values.image) | nindent 6 }}
      args:
        - node
        - --data=/var/lib/ringkv
        - --label=$(POD)
        - --zone=$(ZONE)
        - --listen-host=0.0.0.0
        - --advertise-host=$(POD).{{ $name }}-nodes.$(NAMESPACE).svc
        - --{{ if .Values.restore.directory }}join{{ else }}peers{{ end }}={{ include "ringkv.peers" (list . "") }}
        {{- if .Values.etcd.enabled }}
        - --etcd-port={{ .Values.etcd.port }}
        {{- end }}
        {{- if .Values.redis.enabled }}
        - --resp-port={{ .Values.redis.port }}
        {{- end }}
        {{- range $flag, $value := include "ringkv.settings" . | fromJson }}
        {{- printf "--%s=%s" $flag $value | list | toYaml | nindent 8 }}
        {{- end }}
      env:
        - name: POD
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        {{- include "ringkv.env" . | nindent 8 }}
        - name: ZONE
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
        {{- range $values.extraEnv }}
        - {{ toJson . }}
        {{- end }}
      ports:
        {{- include "ringkv.clientPorts" . | replace "port:" "containerPort:" | nindent 8 }}
        - {name: peer, containerPort: 7401}
        - {name: raft, containerPort: 7402}
        - {name: manager-peer, containerPort: 7406}
        - {name: manager-raft, containerPort: 7407}
      startupProbe:
        httpGet: {path: /livez, port: http{{ $scheme }}}
        timeoutSeconds: 5
        failureThreshold: 180
      livenessProbe:
        httpGet: {path: /livez, port: http{{ $scheme }}}
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: /readyz, port: http{{ $scheme }}}
        timeoutSeconds: 5
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - {name: {{ include "ringkv.claimName" . }}, mountPath: /var/lib/ringkv}
        {{- include "ringkv.mounts" . | nindent 8 }}
        {{- if $mountsCa }}
        - {name: tls-ca, mountPath: /etc/ringkv/ca, readOnly: true}
        {{- end }}
  volumes:
    {{- include "ringkv.volumes" (list . "member") | nindent 4 }}
    {{- if $mountsCa }}
    - name: tls-ca
      secret: {secretName: {{ $name }}-ca, defaultMode: 0440}
    {{- end }}
{{- end }}

{{/* Changes with everything that `helm upgrade --wait` has to wait for, and with each revision of a release. */}}
{{- define "ringkv.rollout" -}}
{{- print (include "ringkv.nodePod" .) (include "ringkv.replicas" .) "/" .Release.Revision | sha256sum | trunc 16 }}
{{- end }}

{{- $name := include "ringkv.prefix" . -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ $name }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  # The updater and the next upgrade compare their values with these.
  annotations:
    ringkv.io/chart: {{ .Chart.Name }}
    ringkv.io/rollout: {{ include "ringkv.rollout" . | quote }}
    ringkv.io/replicas: {{ quote .Values.replicas }}
    ringkv.io/storage: {{ quote .Values.storage.size }}
    ringkv.io/auth: {{ quote .Values.auth.enabled }}
    {{- with .Values.restore.directory }}
    ringkv.io/restore: {{ quote . }}
    {{- end }}
    {{- if and (include "ringkv.isRestoring" .) (not (include "ringkv.isOffline" .)) }}
    ringkv.io/restoring: "true"
    {{- end }}
    {{- with .Values.decommission }}
    ringkv.io/decommissioned: {{ join " " . }}
    {{- end }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ include "ringkv.replicas" . }}
  # The cluster forms only when the first three pods run.
  podManagementPolicy: Parallel
  # A RollingUpdate would ignore the disruption budget. The deployment {{ $name }}-updater replaces the pods.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  minReadySeconds: 30
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {app: {{ $name }}}
  template:
    {{- include "ringkv.nodePod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: {{ include "ringkv.claimName" . }}
      spec:
        {{- include "ringkv.claim" .Values.storage | nindent 8 }}
