# See docs/operate/kubernetes.md. NAME stands for the name of the Helm release, or for fullnameOverride.

# The name of the StatefulSet, with which the names of all objects begin. An upgrade cannot change it.
fullnameOverride: ""

# An image of the chart's release, built from conf/docker/Dockerfile.
image: ringkv:local
imagePullSecrets: []

# The number of nodes, at least 3.
replicas: 3
# To lower replicas, name the nodes that leave the cluster permanently, such as [ringkv-3, ringkv-4]. Empty the list afterwards.
decommission: []
# An upgrade refuses these changes unless they are listed here, because forgotten values would cause them too:
# "tls" changes tls.enabled or tls.keySecret, "auth" turns authentication on, and "image" and "backup" return the image and the backup to their defaults.
# With "storage", an installation is not refused for the volumes that an earlier cluster has left.
allowChanges: []

resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}
# The volume of each node, which an upgrade cannot change. An empty class means the default one.
storage:
  # The claims are named like data-NAME-0. A restore takes a new name, so that the former volumes stay until it has succeeded.
  name: data
  size: 20Gi
  className: ""

# The nodes' settings, by their keys in docs/reference/settings.md.
settings:
  http.allowed-hosts: "*.svc,*.svc.cluster.local"
  # An existing cluster must find empty pods despite cached DNS answers, or they would form a second one.
  initial.wait: 40s
  # The shards of a new or restored cluster, which split as the data grows. With 0, their number depends on the hosts' cores.
  initial.shards: 3

etcd: {enabled: true, port: 2379}
redis: {enabled: true, port: 6379}

tls:
  # With false, the cluster is open. That also needs auth.enabled=false, and `tls.mode: "off"` in the settings.
  enabled: true
  # With false, you provide the secrets NAME-member, NAME-backup and NAME-prometheus.
  generate: true
  # Instead of both: a secret with the cluster.key of `ringkv init`. The nodes, the backup and the jobs use it.
  keySecret: ""
  # The lifetime of the certificate that each node issues for itself, and renews while it runs. More than 3650 counts as 3650.
  days: 365
  # Further DNS names under which clients reach the nodes.
  extraHosts: []

# Requires authentication, which begins with the users NAME-admin, NAME-backup and NAME-prometheus. It needs TLS.
# With TLS, false needs `auth.mode: optional` in the settings. It does not disable authentication; run `ringkv auth disable` for that.
auth:
  enabled: true

# Each node gets a host of its own, so that no host has two replicas of a shard.
onePodPerHost: true
# With true, a pod stays pending rather than unbalance the zones. All hosts then need a zone.
requireZones: false

# These apply to all pods.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# An existing service account, in place of those of the chart. Only the pods that call Kubernetes mount its token.
serviceAccountName: ""
# In the form of a container's `env`.
extraEnv: []
podSecurityContext:
  runAsNonRoot: true
  # The chart leaves this default out on OpenShift, which assigns a group. On other such platforms, set it to null.
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# Changes the fields of the chart, which allow no privilege escalation, no capabilities and no writes to the root file system.
containerSecurityContext: {}

# The same values for one kind of pod. A map changes single fields of the shared one; a list or a text replaces the shared value.
pods:
  nodes: {}
  backup: {}
  updater: {}
  jobs: {}

# Replaces outdated pods within the disruption budget. `helm upgrade --wait` waits for it.
updater:
  # With false, no pod may read, evict or delete pods, and you replace them by hand.
  enabled: true
  # Without the updater, NAME-observer reads the StatefulSet, so that --wait still waits for the nodes.
  observe: true
  # Empty means `image`.
  image: ""

rbac:
  # With false, the chart creates no roles, and you grant the service accounts their rights.
  create: true

# Admits as clients only the pods of this namespace that have the label NAME-client=true, and the peers below.
networkPolicy:
  enabled: true
  # Both lists have the form of `from` in a NetworkPolicy. The second one reaches only the HTTP and metrics ports.
  clients: []
  monitoring:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}

# It takes effect if the Prometheus Operator is installed.
monitoring:
  enabled: true
  # The labels by which your Prometheus selects monitors and rules.
  labels: {}
  # Give it as --set-file monitoring.rules=conf/prometheus-alerts.yml.
  rules: ""

# Runs `ringkv backup follow` into a directory of the volume NAME-backup.
backup:
  enabled: true
  directory: archive
  pointEvery: 1m
  # How far back a restore can go. If it is empty, the archive keeps the time that it was last given, or else 7d.
  keep: ""
  # A volume claim to use instead of NAME-backup.
  existingClaim: ""
  storage:
    size: 60Gi
    className: ""

# With a directory of the backup's volume, `helm install` fills the new cluster from it.
restore:
  directory: ""
  # Further options of `ringkv cluster bootstrap`.
  options: []

# The resources of the backup's pod and of the jobs that call RingKV.
toolResources:
  requests: {cpu: 100m, memory: 1Gi}
  limits: {memory: 1Gi}
# The resources of the updater or the observer, and of the jobs that call Kubernetes: NAME-check, NAME-issuer and NAME-restored.
updaterResources:
  requests: {cpu: 50m, memory: 192Mi}
  limits: {memory: 256Mi}
