{{- $name := .Release.Name }}
{{- $scheme := ternary ", scheme: HTTPS" "" .Values.tls.enabled -}}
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
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # The cluster forms only when the first three pods run.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels: {app: {{ $name }}}
  template:
    metadata:
      labels: {app: {{ $name }}}
    spec:
      {{- include "ringkv.podSettings" . | nindent 6 }}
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
          {{- include "ringkv.containerSettings" . | nindent 10 }}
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
            {{- if .Values.tls.enabled }}
            - --tls-ca-file=$(RINGKV_TLS_CA)
            - --tls-cert-file=$(RINGKV_TLS_CERT)
            - --tls-key-file=$(RINGKV_TLS_KEY)
            {{- end }}
            {{- range $key, $value := .Values.settings }}
            {{- /* Go would print a large number with an exponent. */}}
            {{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
            {{- printf "--%s=%s" (replace "." "-" $key) $text | list | toYaml | nindent 12 }}
            {{- end }}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- include "ringkv.env" . | nindent 12 }}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
          ports:
            {{- include "ringkv.clientPorts" . | replace "port:" "containerPort:" | nindent 12 }}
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
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/ringkv}
            {{- include "ringkv.mounts" . | nindent 12 }}
      volumes:
        {{- include "ringkv.volumes" (list . "member") | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "ringkv.claim" .Values.storage | nindent 8 }}
