# Stands in for the kubelet: runs each scheduled pod from the image, in its own network, mount and PID namespaces, as its user,
# with a read-only root, and with its variables, volumes and probes. Every image name means that one image, but in ringkv:0.7,
# the distribution "former" takes the place of RingKV. Source this file; it uses work, image, former, api, tick and the bridge "pods".
#
# With pretend=yes, only the pods that call Kubernetes run. Other jobs succeed at once, and add their names to the file "jobs".
# A node is then ready unless its image is ringkv:broken or ringkv:crashing, or its pod's directory has the file "down".
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by the script

pods_path=/api/v1/namespaces/default/pods

# Prints, as assignments for bash, what a kubelet takes from a pod and its image.
pod_variables() { # directory of the pod
  jq -r --slurpfile images "$image/config.json" '$images[0] as $image | . as $pod | .spec.containers[0] as $container
    | def expand($env): gsub("\\$\\((?<name>[A-Z_]+)\\)"; $env[.name]);
      def field: [splits("[][\u0027]+")] as $parts | $pod | getpath(($parts[0] | split(".")) + $parts[1:2]) // "";
      def url: .port as $port | "\(.scheme)://HOST:\($container.ports[] | select(.name == $port).containerPort)\(.path)";
    (reduce $container.env[] as $e ({}; . as $env
      | .[$e.name] = if $e.valueFrom then $e.valueFrom.fieldRef.fieldPath | field else $e.value // "" | expand($env) end)) as $env
    | @sh "variables=(\($image.Env + ($env | to_entries | map("\(.key)=\(.value)"))) RINGKV_MEMORY=\($container.resources.limits.memory | rtrimstr("i")))",
      @sh "command=(\(($container.command // $image.Entrypoint) + $container.args | map(expand($env))))",
      @sh "probes=(\([$container | (.livenessProbe, .readinessProbe).httpGet | values | url]))",
      @sh "probe_command=(\($container.readinessProbe.exec.command // []))",
      @sh "mounts=(\([$container.volumeMounts[] as $mount | .spec.volumes[] | select(.name == $mount.name)
        | "\($mount.mountPath):\(.secret.secretName // ""):\(.persistentVolumeClaim.claimName // "")"]))",
      @sh "secret_is_optional=\(any(.spec.volumes[]; .secret.optional))",
      @sh "account=\(if .spec.automountServiceAccountToken then .spec.serviceAccountName else "" end)",
      (.spec.securityContext | @sh "user=\(if .runAsUser then "\(.runAsUser):\(.runAsGroup // 0)" else $image.User end) group=\(.fsGroup // 0)"),
      @sh "restart=\(.spec.restartPolicy) directory=\($container.workingDir // $image.WorkingDir) container=\($container.name) tag=\($container.image)"' "$1/pod.json"
}

# Like a kubelet, it replaces all files at once.
save_secret() { # name, directory
  local key value secret version
  secret=$(api "/api/v1/namespaces/default/secrets/$1") || return
  [ "$secret" != "$(cat "$2/..secret" 2>/dev/null)" ] || return 0
  mkdir -p "$2"
  version=$(mktemp -d "$2/..XXXXXX")
  chmod 755 "$version"
  jq -r '.data | to_entries[] | "\(.key) \(.value)"' <<<"$secret" | while read -r key value; do
    base64 -d <<<"$value" >"$version/$key"
    [ -L "$2/$key" ] || ln -s "..data/$key" "$2/$key"
  done
  ln -s "${version##*/}" "$2/..new"
  mv -T "$2/..new" "$2/..data"
  echo "$secret" >"$2/..secret"
}

save_secrets() { # directory of the pod; uses mounts
  local mount path secret
  for mount in "${mounts[@]}"; do
    IFS=: read -r path secret _ <<<"$mount"
    [ -z "$secret" ] || save_secret "$secret" "$1/root$path" || return
  done
}

# Only the volumes are writable.
make_root() { # directory of the pod; uses its variables
  local root=$1/root mount path secret claim source
  mkdir -p "$root"/{dev,etc,opt,proc,usr,var/cache,var/lib}
  cp -a "$image/root/var/lib/ringkv" "$root/var/lib"
  cp -a "$image/root"/{bin,lib*,etc} "$root"
  ln -f "$work/hosts" "$root/etc/hosts"
  for path in opt usr var/cache; do echo "${image// /\\040}/root/$path $root/$path none bind,ro"; done >"$1/fstab"
  [ "$tag" != ringkv:0.7 ] || echo "${former// /\\040} $root/usr/lib/ringkv none bind,ro" >>"$1/fstab"
  printf '%s %s none rbind\n' /dev "$root/dev" /proc "$root/proc" >>"$1/fstab"
  for mount in "${mounts[@]}"; do
    IFS=: read -r path secret claim <<<"$mount"
    mkdir -p "$root$path"
    if [ -n "$claim" ]; then
      source=$work/volumes/$(api "/api/v1/namespaces/default/persistentvolumeclaims/$claim" | jq -r .spec.volumeName)
      install -d -g "$group" -m 2775 "$source" "$source/lost+found"
      echo "$source $root$path none bind" >>"$1/fstab"
    elif [ -z "$secret" ]; then
      install -d -m 777 "$1/empty$path"
      echo "$1/empty$path $root$path none bind" >>"$1/fstab"
    fi
  done
  [ -n "$account" ] || return 0
  path=$root/var/run/secrets/kubernetes.io/serviceaccount
  install -D -m 644 "$work/apiserver.crt" "$path/ca.crt"
  printf default >"$path/namespace"
  until api "/api/v1/namespaces/default/serviceaccounts/$account/token" --json '{}' | jq -ej .status.token >"$path/token"; do sleep 1; done
}

# Replaces the calling shell, and makes the command process 1. As in a container, it has a session of its own.
start_container() { # directory of the pod; uses its variables
  # shellcheck disable=SC2016
  exec setsid nsenter "--net=/run/netns/${1##*/}" unshare --pid --mount-proc --kill-child \
    sh -ec 'mount -o bind,ro "$0/root" "$0/root"; mount -a -T "$0/fstab"; exec chroot "$@"' \
    "$1" --userspec "$user" --groups "$group" "$1/root" env -i -C "$directory" "${variables[@]}" "${pod_environment[@]}" "${command[@]}"
}
pod_environment=(KUBERNETES_SERVICE_HOST=10.78.0.254 KUBERNETES_SERVICE_PORT=6443 RINGKV_JAVA_OPTS=-XX:TieredStopAtLevel=1)

first_process() { pgrep -P "$(<"$1/pid")"; } # directory of the pod

# Replaces the calling shell.
exec_in_pod() { # name, command
  local pod variables command probes probe_command mounts account restart user group directory container tag
  pod=$(readlink "$work/pods/$1")
  # shellcheck source=/dev/null
  . "$pod/variables"
  exec nsenter -t "$(first_process "$pod")" --net --pid --mount --root --wd -S "${user%:*}" -G "${user#*:}" \
    env -i "${variables[@]}" "${pod_environment[@]}" "${@:2}"
}

report_pod() { # name, phase, whether it is ready, why its container waits
  local since=2020-01-01T00:00:00Z state='"waiting": null' # long ago, which skips minReadySeconds
  [ "$pretend" = yes ] || since=$(date -u +%FT%TZ)
  local started=true
  [ -z "${4:-}" ] || state="\"waiting\": {\"reason\": \"$4\"}" started=false
  api "$pods_path/$1/status" -X PATCH -H 'Content-Type: application/strategic-merge-patch+json' -o /dev/null --data "{\"status\":
    {\"phase\": \"$2\", \"conditions\": [{\"type\": \"Ready\", \"status\": \"$3\", \"lastTransitionTime\": \"$since\"}],
     \"containerStatuses\": [{\"name\": \"$container\", \"state\": {$state}, \"started\": $started}]}}" || true
}

probe() { # name, address; uses the pod's variables
  if [ ${#probe_command[@]} != 0 ]; then
    (exec_in_pod "$1" "${probe_command[@]}")
  else
    [ ${#probes[@]} = 0 ] || curl -fsk --fail-early -m 5 "${probes[@]/HOST/$2}"
  fi &>/dev/null
}

pretend_pod() { # name, directory; uses the pod's variables
  local ready reported='' waiting=''
  [ "$restart" = Always ] || { echo "$container" >>"$work/jobs"; report_pod "$1" Succeeded False; return; }
  [ "$tag" != ringkv:crashing ] || waiting=CrashLoopBackOff
  until [ -e "$2/deleted" ]; do
    [[ -e $2/down || $tag == ringkv:broken || -n $waiting ]] && ready=False || ready=True
    [ $ready = "$reported" ] || report_pod "$1" Running $ready $waiting
    reported=$ready
    sleep "$tick"
  done
}

# As in a kubelet, one good probe makes a pod ready, and three bad ones in a row make it unready.
run_container() { # name, directory, address; uses the pod's variables
  local pid failures round phase
  make_root "$2"
  until save_secrets "$2" || [ "$secret_is_optional" = true ] || [ -e "$2/deleted" ]; do sleep 2; done
  until [ -e "$2/deleted" ]; do
    start_container "$2" &
    pid=$! failures=3 round=0
    echo $pid >"$2/pid"
    report_pod "$1" Running False
    while [ -d /proc/$pid ] && [ ! -e "$2/deleted" ]; do
      if probe "$1" "$3"; then
        [ $failures -lt 3 ] || report_pod "$1" Running True
        failures=0
      elif [ $((++failures)) = 3 ]; then
        report_pod "$1" Running False
      fi
      [ $((++round % 5)) != 0 ] || save_secrets "$2" || true
      sleep "$tick"
    done
    kill "$(first_process "$2")" 2>/dev/null || true
    timeout 60 tail -s 0.1 --pid $pid -f /dev/null || { echo "$1 has ignored SIGTERM" >>"$work/failures"; kill -KILL "$(first_process "$2")"; }
    if wait $pid; then phase=Succeeded; else phase=Failed; fi
    [ "$restart" = Always ] || { report_pod "$1" $phase False; return; }
    [ -e "$2/deleted" ] || { report_pod "$1" Running False CrashLoopBackOff; sleep 10; }
    save_secrets "$2" || true
  done
}

run_pod() { # name, directory, address
  local variables command probes probe_command mounts secret_is_optional account restart user group directory container tag
  pod_variables "$2" >"$2/variables"
  # shellcheck source=/dev/null
  . "$2/variables"
  if [ "$pretend" = yes ] && [ -z "$account" ]; then pretend_pod "$@"; else run_container "$@"; fi
  ip link delete "${2##*/}"
  [ ! -e "$2/deleted" ] || api "$pods_path/$1?gracePeriodSeconds=0" -X DELETE -o /dev/null
}

# Each new pod gets a new address.
run_pods() {
  local -A spaces=()
  local uid name host deleted json space address others
  mkdir "$work/pods"
  : >"$work/jobs"
  while sleep "$tick"; do
    while read -r uid name host deleted; do
      if [ -z "${spaces[$uid]:-}" ]; then
        json=$(api "$pods_path/$name") || continue
        space=pod${#spaces[@]} address=10.78.0.$((${#spaces[@]} + 1))
        spaces[$uid]=$space
        mkdir "$work/$space"
        echo "$json" >"$work/$space/pod.json"
        ln -sfn "$work/$space" "$work/pods/$name"
        ip netns add "$space"
        ip link add "$space" up master pods type veth peer name eth0 netns "$space"
        printf '%s\n' "address add $address/24 dev eth0" 'link set eth0 up' 'link set lo up' | ip -n "$space" -batch -
        others=$(grep -vF " $host" "$work/hosts")
        printf '%s\n' "$others" "$address $host" >"$work/hosts"
        run_pod "$name" "$work/$space" "$address" &>"$work/$space/log" </dev/null &
      fi
      [ "$deleted" = null ] || : >"$work/${spaces[$uid]}/deleted"
    done < <(api "$pods_path?fieldSelector=spec.nodeName!=" | jq -r '.items[] | .metadata as $m
      | "\($m.uid) \($m.name) \($m.name).\(.spec.subdomain // "pod").default.svc \($m.deletionTimestamp)"')
  done
}
