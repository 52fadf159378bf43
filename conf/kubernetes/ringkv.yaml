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
# It restarts when the nodes' pods change, and is ready when all of them are up to date and ready. So you can wait for its rollout.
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
      annotations: {"ringkv.io/rollout":"f50f1ef387cd9e01"}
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
          command:
            - bash
            - -c
            - |
              set -meuo pipefail
              trap 'kill %1; exit 143' TERM
              {
              account=/var/run/secrets/kubernetes.io/serviceaccount
              namespace=$(<$account/namespace)
              # Calls Kubernetes as the pod, and sets status and reply. It uses openssl, which the images of all releases have.
              call() { # method, API group and version, resource, body, its type
                local host=$KUBERNETES_SERVICE_HOST body=${4:-} verify=-verify_ip
                [[ $host =~ ^[0-9.]+$|: ]] || verify=-verify_hostname
                [[ $host != *:* ]] || host=[$host]
                reply=$(printf '%s\r\n' "$1 /$2/namespaces/$namespace/$3 HTTP/1.0" "Host: $host" "Authorization: Bearer $(<$account/token)" \
                  "Content-Type: application/${5:-json}" "Content-Length: ${#body}" '' "$body" \
                  | timeout --foreground 30 openssl s_client -quiet -verify_quiet -verify_return_error -CAfile $account/ca.crt \
                    $verify "$KUBERNETES_SERVICE_HOST" -connect "$host:$KUBERNETES_SERVICE_PORT" 2>&1) || true
                status=none
                [[ ! $reply =~ HTTP/1\..\ ([0-9]+) ]] || status=${BASH_REMATCH[1]} reply=${reply#*$'\r\n\r\n'}
              }
              # Prints the reply's first text or number of that name, after an optional mark; fails if there is none.
              field() { [[ ${reply#*"${2:-}"} =~ \"$1\":\"?([^\",\}]*) ]] && echo "${BASH_REMATCH[1]}"; }
              # Adds the annotations of KEEP to an object, which an older chart may have created without them.
              keep() { call PATCH api/v1 "$1" "{\"metadata\": {\"annotations\": $KEEP}}" merge-patch+json; }
              # Replaces outdated pods by eviction, so the disruption budget decides: a pod may go only while all others are ready.
              say() { [ "$*" = "${said:-}" ] || echo "$(date -u +%FT%TZ) $*"; said=$*; }
              get() { call GET "$@"; [ "$status" = 200 ] || { say "Cannot read $2: $reply"; return 1; }; }
              # The uid keeps a late request from hitting the pod's successor.
              replace() { # pod, uid, evict or delete
                local options="{\"preconditions\": {\"uid\": \"$2\"}}"
                if [ "$3" = delete ]; then
                  call DELETE api/v1 "pods/$1" "$options"
                else
                  call POST api/v1 "pods/$1/eviction" "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}, \"deleteOptions\": $options}"
                fi
                case $status in
                  20?) say "Replacing $1" ;;
                  429) return 1 ;;
                  *) say "Cannot replace $1: $reply" ;;
                esac
              }
              # Takes the next step; succeeds if none is left.
              update() {
                local replicas revision available i pod unready='' next=()
                get apis/apps/v1 "statefulsets/$NAME" && [ "$(field generation)" = "$(field observedGeneration)" ] || return 1
                replicas=$(field replicas '"spec":{') revision=$(field updateRevision) available=$(field availableReplicas)
                for ((i = replicas - 1; i >= 0; i--)); do
                  pod=$NAME-$i
                  call GET api/v1 "pods/$pod"
                  if [ "$status" = 404 ] || [[ $reply == *'"deletionTimestamp":"'* ]]; then
                    unready+=" $pod"
                  elif [ "$status" != 200 ]; then
                    say "Cannot read $pod: $reply"
                    return 1
                  elif [[ $reply =~ \"type\":\"Ready\",[^}]*\"status\":\"True\" ]]; then
                    [ "$(field controller-revision-hash)" = "$revision" ] || [ ${#next[@]} != 0 ] || next=("$pod" "$(field uid)")
                  else
                    unready+=" $pod"
                    [ "$(field controller-revision-hash)" != "$revision" ] || continue
                    # A node that keeps crashing serves nothing, whatever the budget says. Another unready one may still be part of a majority.
                    [[ $reply == *'"reason":"CrashLoopBackOff"'* ]] && how=delete || how=evict
                    ! replace "$pod" "$(field uid)" "$how" || return 1
                  fi
                done
                if [ -n "$unready" ]; then
                  say "Waiting for$unready to be ready"
                elif [ ${#next[@]} = 0 ]; then
                  say 'All pods are up to date'
                  return 0
                elif [ "$available" -ge "$replicas" ]; then # all have been ready for minReadySeconds
                  replace "${next[@]}" evict || say "The disruption budget keeps ${next[0]}"
                fi
                return 1
              }
              while :; do
                if update; then touch /tmp/updated; sleep 10; else rm -f /tmp/updated; sleep 2; fi
              done
              } </dev/null &
              set +m
              wait %1
          readinessProbe: {"exec":{"command":["test","-e","/tmp/updated"]},"failureThreshold":1,"periodSeconds":5}
          resources: {"limits":{"memory":"256Mi"},"requests":{"cpu":"50m","memory":"192Mi"}}
          env:
            - {name: NAME, value: "ringkv"}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringkv
  # The next upgrade compares its values with these.
  annotations:
    ringkv.io/chart: ringkv
    ringkv.io/replicas: "3"
    ringkv.io/storage: "20Gi"
    ringkv.io/auth: "false"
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
            - --http-allowed-hosts=*.svc,*.svc.cluster.local
            - --initial-shards=3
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
