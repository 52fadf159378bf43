# Three nodes that form a cluster by themselves. See docs/operate/kubernetes.md#without-helm.
# Generated from the chart in conf/helm, with plain-values.yaml.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringkv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: ringkv}
---
# This service is for clients, and leads to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: ringkv
spec:
  selector: {app: ringkv}
  ports:
    - {name: client, port: 7400}
    - {name: http, port: 7403}
---
apiVersion: v1
kind: Service
metadata:
  name: ringkv-nodes
spec:
  clusterIP: None
  # A process must be reachable by name before it can become ready.
  publishNotReadyAddresses: true
  selector: {app: ringkv}
  ports:
    - {name: client, port: 7400}
    - {name: http, port: 7403}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringkv
spec:
  serviceName: ringkv-nodes
  replicas: 3
  # The cluster forms only when the first three pods run.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels: {app: ringkv}
  template:
    metadata:
      labels: {app: ringkv}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      # One pod per Kubernetes node, so that none holds two replicas of a shard.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: ringkv}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: ringkv}
      containers:
        - name: node
          image: ringkv:local
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          args:
            - node
            - --data=/var/lib/ringkv
            - --label=$(POD)
            - --zone=$(ZONE)
            - --listen-host=0.0.0.0
            - --advertise-host=$(POD).ringkv-nodes.$(NAMESPACE).svc
            - --peers=ringkv-0.ringkv-nodes.$(NAMESPACE).svc,ringkv-1.ringkv-nodes.$(NAMESPACE).svc,ringkv-2.ringkv-nodes.$(NAMESPACE).svc
            - --http-allowed-hosts=*.svc,*.svc.cluster.local
            - --initial-wait=40s
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
          ports:
            - {name: client, containerPort: 7400}
            - {name: http, containerPort: 7403}
            - {name: peer, containerPort: 7401}
            - {name: raft, containerPort: 7402}
            - {name: manager-peer, containerPort: 7406}
            - {name: manager-raft, containerPort: 7407}
          startupProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 180
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            timeoutSeconds: 5
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          volumeMounts:
            - {name: data, mountPath: /var/lib/ringkv}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
