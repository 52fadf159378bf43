# Three managers, three servers, and a job that bootstraps the cluster.
# This file was validated, but never run; see docs/operate/install.md#kubernetes.
apiVersion: v1
kind: Service
metadata:
  name: ringkv-manager
spec:
  clusterIP: None
  # A process must be reachable by name before it can become ready.
  publishNotReadyAddresses: true
  selector: {app: ringkv-manager}
  ports:
    - {name: client, port: 8400}
    - {name: http, port: 8403}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringkv-manager
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: ringkv-manager}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringkv-manager
spec:
  serviceName: ringkv-manager
  replicas: 3
  # No pod is ready until a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels: {app: ringkv-manager}
  template:
    metadata:
      labels: {app: ringkv-manager}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: ringkv-manager}
      containers:
        - name: manager
          image: ringkv:local
          args:
            - manager
            - --data=/var/lib/ringkv
            - --label=$(POD)
            - --listen-host=0.0.0.0
            - --advertise-host=$(POD).ringkv-manager.$(NAMESPACE).svc
            - --http-allowed-hosts=*.svc,*.svc.cluster.local
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          ports:
            - {name: client, containerPort: 8400}
            - {name: peer, containerPort: 8401}
            - {name: raft, containerPort: 8402}
            - {name: http, containerPort: 8403}
          startupProbe:
            httpGet: {path: /livez, port: http}
            failureThreshold: 180
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            timeoutSeconds: 5
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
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
          requests: {storage: 1Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: ringkv-server
spec:
  clusterIP: None
  # A process must be reachable by name before it can become ready.
  publishNotReadyAddresses: true
  selector: {app: ringkv-server}
  ports:
    - {name: client, port: 7400}
    - {name: http, port: 7403}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringkv-server
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: ringkv-server}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringkv-server
spec:
  serviceName: ringkv-server
  replicas: 3
  # No pod is ready until a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels: {app: ringkv-server}
  template:
    metadata:
      labels: {app: ringkv-server}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: ringkv-server}
      containers:
        - name: server
          image: ringkv:local
          args:
            - server
            - --data=/var/lib/ringkv
            - --label=$(POD)
            - --listen-host=0.0.0.0
            - --advertise-host=$(POD).ringkv-server.$(NAMESPACE).svc
            - --http-allowed-hosts=*.svc,*.svc.cluster.local
            - --join=ringkv-manager-0.ringkv-manager.$(NAMESPACE).svc:8400,ringkv-manager-1.ringkv-manager.$(NAMESPACE).svc:8400,ringkv-manager-2.ringkv-manager.$(NAMESPACE).svc:8400
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          ports:
            - {name: client, containerPort: 7400}
            - {name: peer, containerPort: 7401}
            - {name: raft, containerPort: 7402}
            - {name: http, containerPort: 7403}
          startupProbe:
            httpGet: {path: /livez, port: http}
            failureThreshold: 180
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            timeoutSeconds: 5
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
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
---
apiVersion: batch/v1
kind: Job
metadata:
  name: ringkv-bootstrap
spec:
  ttlSecondsAfterFinished: 600
  template:
    spec:
      restartPolicy: OnFailure
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
      containers:
        - name: bootstrap
          image: ringkv:local
          args:
            - cluster
            - bootstrap
            - --managers=ringkv-manager-0.ringkv-manager.$(NAMESPACE).svc:8400,ringkv-manager-1.ringkv-manager.$(NAMESPACE).svc:8400,ringkv-manager-2.ringkv-manager.$(NAMESPACE).svc:8400
            - --servers=3
            - --timeout=5m
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
