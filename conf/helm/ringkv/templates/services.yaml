# This service is for clients, and leads to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector: {app: {{ .Release.Name }}}
  ports:
    {{- include "ringkv.clientPorts" . | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
spec:
  clusterIP: None
  # A process must be reachable by name before it can become ready.
  publishNotReadyAddresses: true
  selector: {app: {{ .Release.Name }}}
  ports:
    {{- include "ringkv.clientPorts" . | nindent 4 }}
