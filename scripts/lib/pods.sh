# Stands in for the kubelet: runs each scheduled pod's command in its own network and mount namespaces, as the image's user,
# with its variables, volumes and probes. Source this file; it uses work, home, api and the bridge "pods".
# shellcheck shell=bash
# shellcheck disable=SC2154 # set by the script

pods_path=/api/v1/namespaces/default/pods

# Prints, as assignments for bash, what a kubelet takes from a pod.
pod_variables() { # directory of the pod
  jq -r '. as $pod | .spec.containers[0] as $container
    | def expand($env): gsub("\\$\\((?<name>[A-Z_]+)\\)"; $env[.name]);
      def field: [splits("[][\u0027]+")] as $parts | $pod | getpath(($parts[0] | split(".")) + $parts[1:2]) // "";
      def url: .port as $port | "\(.scheme)://HOST:\($container.ports[] | select(.name == $port).containerPort)\(.path)";
    (reduce $container.env[] as $e ({}; . as $env
      | .[$e.name] = if $e.value then $e.value | expand($env) else $e.valueFrom.fieldRef.fieldPath | field end)) as $env
    | @sh "variables=(\($env | to_entries | map("\(.key)=\(.value)")) RINGKV_MEMORY=\($container.resources.limits.memory | rtrimstr("i")))",
      @sh "command=(\(($container.command // ["ringkv"]) + $container.args | map(expand($env))))",
      @sh "probes=(\([$container | (.startupProbe, .livenessProbe, .readinessProbe) | values | .httpGet | url]))",
      @sh "mounts=(\([$container.volumeMounts[] as $mount | .spec.volumes[] | select(.name == $mount.name)
        | "\($mount.mountPath):\(.secret.secretName // ""):\(.persistentVolumeClaim.claimName // "")"]))",
      @sh "restart=\(.spec.restartPolicy)"' "$1/pod.json"
}

save_secret() { # name, directory
  local key value
  mkdir -p "$2"
  api "/api/v1/namespaces/default/secrets/$1" | jq -r '.data | to_entries[] | "\(.key) \(.value)"' \
    | while read -r key value; do base64 -d <<<"$value" >"$2/$key"; done
}

# The image is this machine's /usr and the distribution. Only the volumes are writable.
make_root() { # directory of the pod; uses mounts
  local root=$1/root mount path secret claim source
  mkdir -p "$root"/{dev,etc,opt,proc,usr}
  cp -a /bin /lib* "$root"
  cp -a /etc/java* "$root/etc"
  ln "$work/hosts" "$root/etc/hosts"
  mkdir "$root/etc/alternatives"
  printf '%s %s none bind,ro\n' /usr "$root/usr" /etc/alternatives "$root/etc/alternatives" "${home// /\\040}" "$root/opt" >"$1/fstab"
  printf '%s %s none rbind\n' /dev "$root/dev" /proc "$root/proc" >>"$1/fstab"
  for mount in "${mounts[@]}"; do
    IFS=: read -r path secret claim <<<"$mount"
    mkdir -p "$root$path"
    if [ -n "$secret" ]; then
      save_secret "$secret" "$root$path"
    elif [ -n "$claim" ]; then
      source=$work/volumes/$(api "/api/v1/namespaces/default/persistentvolumeclaims/$claim" | jq -r .spec.volumeName)
      install -d -g 10001 -m 2775 "$source" "$source/lost+found"
      echo "$source $root$path none bind" >>"$1/fstab"
    else
      install -d -m 777 "$1/empty$path"
      echo "$1/empty$path $root$path none bind" >>"$1/fstab"
    fi
  done
}

# Replaces the calling shell.
exec_in_pod() { # name, command
  local pod variables command probes mounts restart
  pod=$(readlink "$work/pods/$1")
  # shellcheck source=/dev/null
  . "$pod/variables"
  # shellcheck disable=SC2016
  exec nsenter "--net=/run/netns/${pod##*/}" unshare --mount \
    sh -ec 'mount -o bind,ro "$0/root" "$0/root"; mount -a -T "$0/fstab"; exec chroot --userspec 10001:10001 "$0/root" "$@"' \
    "$pod" env -i PATH=/opt/bin:/usr/bin RINGKV_CLASS_DATA=off RINGKV_JAVA_OPTS=-XX:TieredStopAtLevel=1 "${variables[@]}" "${@:2}"
}

report_pod() { # name, phase, whether it is ready
  api "$pods_path/$1/status" -X PATCH -H 'Content-Type: application/strategic-merge-patch+json' -o /dev/null --data "{\"status\":
    {\"phase\": \"$2\", \"conditions\": [{\"type\": \"Ready\", \"status\": \"$3\", \"lastTransitionTime\": \"$(date -u +%FT%TZ)\"}]}}" || true
}

run_pod() { # name, directory, address
  local variables command probes mounts restart pid ready phase
  pod_variables "$2" >"$2/variables"
  # shellcheck source=/dev/null
  . "$2/variables"
  make_root "$2"
  until [ -e "$2/deleted" ]; do
    exec_in_pod "$1" "${command[@]}" &
    pid=$! ready=no
    while [ -d /proc/$pid ] && [ ! -e "$2/deleted" ]; do
      if [ $ready = no ] && { [ ${#probes[@]} = 0 ] || curl -fsk --fail-early -m 5 "${probes[@]/HOST/$3}" >/dev/null; }; then
        report_pod "$1" Running True
        ready=yes
      fi
      sleep 2
    done
    kill $pid 2>/dev/null || true
    if wait $pid; then phase=Succeeded; else phase=Failed; fi
    [ "$restart" = Always ] || { report_pod "$1" $phase False; return; }
    report_pod "$1" Running False
    [ -e "$2/deleted" ] || sleep 10
  done
  ip link delete "${2##*/}"
  api "$pods_path/$1?gracePeriodSeconds=0" -X DELETE -o /dev/null
}

# Each new pod gets a new address.
run_pods() {
  local -A spaces=()
  local uid name host deleted json space address others
  mkdir "$work/pods"
  while sleep 2; do
    while read -r uid name host deleted json; do
      if [ -z "${spaces[$uid]:-}" ]; then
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
        run_pod "$name" "$work/$space" "$address" &>>"$work/$name.log" </dev/null &
      fi
      [ "$deleted" = null ] || : >"$work/${spaces[$uid]}/deleted"
    done < <(api $pods_path | jq -r '.items[] | select(.spec.nodeName) | .metadata as $m
      | "\($m.uid) \($m.name) \($m.name).\(.spec.subdomain // "pod").default.svc \($m.deletionTimestamp) \(tojson)"')
  done
}
