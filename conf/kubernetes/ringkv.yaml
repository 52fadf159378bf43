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
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ringkv-updater
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: ringkv-updater
rules:
  - {"apiGroups":["apps"],"resourceNames":["ringkv"],"resources":["statefulsets"],"verbs":["get"]}
  - {"apiGroups":[""],"resourceNames":["ringkv-0","ringkv-1","ringkv-2","ringkv-3","ringkv-4","ringkv-5","ringkv-6","ringkv-7","ringkv-8","ringkv-9","ringkv-10","ringkv-11","ringkv-12","ringkv-13","ringkv-14","ringkv-15","ringkv-16","ringkv-17","ringkv-18","ringkv-19","ringkv-20","ringkv-21","ringkv-22"],"resources":["pods"],"verbs":["get","delete"]}
  - {"apiGroups":[""],"resourceNames":["ringkv-0","ringkv-1","ringkv-2","ringkv-3","ringkv-4","ringkv-5","ringkv-6","ringkv-7","ringkv-8","ringkv-9","ringkv-10","ringkv-11","ringkv-12","ringkv-13","ringkv-14","ringkv-15","ringkv-16","ringkv-17","ringkv-18","ringkv-19","ringkv-20","ringkv-21","ringkv-22"],"resources":["pods/eviction"],"verbs":["create"]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ringkv-updater
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: ringkv-updater}
subjects:
  - {kind: ServiceAccount, name: "ringkv-updater"}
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
# It restarts when the nodes' pods or their number change, and is ready when all are up to date and ready. So you can wait for its rollout.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ringkv-updater
spec:
  replicas: 1
  # With an image that does not run, there is no updater, and the nodes stay as they are.
  strategy: {type: Recreate}
  progressDeadlineSeconds: 86400
  selector:
    matchLabels: {app: ringkv-updater}
  template:
    metadata:
      labels: {"app":"ringkv-updater"}
    spec:
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: "ringkv-updater"
      automountServiceAccountToken: true
      restartPolicy: Always
      containers:
        - name: updater
          image: ringkv:local
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          workingDir: /tmp
          args:
            - updater
            - ringkv
            - --rollout=ff0434600ba94be9
            - --ready-file=/tmp/updated
          readinessProbe: {"exec":{"command":["test","-e","/tmp/updated"]},"failureThreshold":1,"periodSeconds":5}
          resources: {"limits":{"memory":"256Mi"},"requests":{"cpu":"50m","memory":"192Mi"}}
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringkv
  # The updater and the next upgrade compare their values with these.
  annotations:
    ringkv.io/chart: ringkv
    ringkv.io/rollout: "ff0434600ba94be9"
    ringkv.io/replicas: "3"
    ringkv.io/storage: "20Gi"
    ringkv.io/auth: "true"
spec:
  serviceName: ringkv-nodes
  replicas: 3
  # The cluster forms only when the first three pods run.
  podManagementPolicy: Parallel
  # A RollingUpdate would ignore the disruption budget. The deployment ringkv-updater replaces the pods.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  minReadySeconds: 30
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {app: ringkv}
  template:
    metadata:
      labels: {"app":"ringkv"}
    spec:
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      automountServiceAccountToken: false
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
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          args:
            - node
            - --data=/var/lib/ringkv
            - --label=$(POD)
            - --zone=$(ZONE)
            - --listen-host=0.0.0.0
            - --advertise-host=$(POD).ringkv-nodes.$(NAMESPACE).svc
            - --peers=ringkv-0.ringkv-nodes.$(NAMESPACE).svc,ringkv-1.ringkv-nodes.$(NAMESPACE).svc,ringkv-2.ringkv-nodes.$(NAMESPACE).svc
            - --auth-first-users=ringkv-prometheus
            - --auth-mode=auto
            - --http-allowed-hosts=*.svc,*.svc.cluster.local
            - --initial-shards=3
            - --initial-wait=40s
            - --tls-hosts=ringkv,ringkv.$(NAMESPACE),*.ringkv-nodes.$(NAMESPACE),ringkv.$(NAMESPACE).svc,*.ringkv-nodes.$(NAMESPACE).svc,ringkv.$(NAMESPACE).svc.cluster.local,*.ringkv-nodes.$(NAMESPACE).svc.cluster.local
            - --tls-lifetime=365d
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: RINGKV_DEFAULT_KEY, value: /etc/ringkv/tls/cluster.key}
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
            httpGet: {path: /livez, port: http, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 180
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTPS}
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
            - {name: tls, mountPath: /etc/ringkv/tls, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: tls
          secret: {secretName: "ringkv-key", defaultMode: 0440, optional: true}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
