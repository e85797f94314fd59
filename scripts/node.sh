#!/usr/bin/env bash
# node.sh COMMAND…: starts a Kubernetes cluster with one real node, and runs COMMAND with its
# kubeconfig. `node.sh bash` opens a shell.
#
# The node and COMMAND have their own network, mount and process namespaces. They cannot reach any
# other host, and the kernel removes their processes, mounts and firewall rules when COMMAND ends.
# The node has the images localhost/busybox:1, localhost/opsdeck and localhost/chatcli:stand-in,
# and those of deploy/tests/shops and deploy/tests/timeline. Logs are in target/node.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

NODE_IP=10.77.0.1
POD_NETWORK=10.77.0.0/24
SERVICE_NETWORK=10.77.1.0/24
START_TIMEOUT=180
STATE=/run/opsdeck-node
LOGS=$ROOT/target/node
UNSHARE=(unshare --net --mount --pid --mount-proc --kill-child)
binary=${OPSDECK_BIN:-$TARGET/debug/opsdeck}
stand_in=${CHATCLI_STAND_IN:-$TARGET/debug/chatcli-stand-in}

# Prints the mount points of cgroups: one for version 2, one per controller for version 1.
cgroup_mounts() {
  findmnt --noheadings --list --types cgroup,cgroup2 --output TARGET
}

remove_cgroups() {
  for mount in $(cgroup_mounts); do
    find "$mount/$NODE_CGROUP" -depth -type d -delete 2>/dev/null || true
  done
}

# start PROGRAM FLAG…: runs a program in the background.
start() {
  setsid --fork "$@" >"$LOGS/$1.log" 2>&1 </dev/null
}

# wait_for NAME COMMAND…: repeats COMMAND until it succeeds.
wait_for() {
  local deadline=$((SECONDS + START_TIMEOUT)) output
  until output=$(timeout 30 "${@:2}" 2>&1); do
    if [ $SECONDS -ge $deadline ]; then
      tail --lines 10 "$LOGS"/*.log >&2
      die "$1 did not become ready: $output"
    fi
    sleep 0.5
  done
}

set_up_mounts() {
  for folder in $STATE /run/{containerd,netns} /var/lib/{cni,containerd,kubelet} /var/log/{containers,pods}; do
    mkdir -p "$folder"
    mount --types tmpfs --make-shared tmpfs "$folder"
  done
  # The kubelet changes these settings for the whole machine. It gets copies instead.
  for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops}; do
    cat "/proc/sys/$setting" >"$STATE/${setting#*/}"
    mount --bind "$STATE/${setting#*/}" "/proc/sys/$setting"
  done
  for mount in $(cgroup_mounts); do mkdir -p "$mount/$NODE_CGROUP"; done
}

set_up_network() {
  unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
  ip link set lo up
  # Without a fixed address, a bridge takes that of a pod, and loses packets when this pod stops.
  ip link add name pods address 02:00:00:00:00:01 up type bridge
  ip address add $NODE_IP/24 dev pods
  ip route add $SERVICE_NETWORK dev pods
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
  mkdir $STATE/cni
  cat >$STATE/cni/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{
  "type": "bridge", "bridge": "pods", "isDefaultGateway": true,
  "ipam": {"type": "host-local", "subnet": "$POD_NETWORK"}
}]}
END
}

start_control_plane() {
  local certificate=$STATE/apiserver.crt key=$STATE/service-accounts.key
  openssl genrsa -out $key 2048 2>/dev/null
  # For this name, the API server uses a certificate that pods do not trust, as a proxy would.
  export PROXY_HOST=kubernetes.default.svc.cluster.local PROXY_CERTIFICATE=$STATE/proxy.crt
  openssl req -x509 -newkey rsa:2048 -noenc -keyout $STATE/proxy.key -out $PROXY_CERTIFICATE -subj /CN=proxy \
    -addext subjectAltName=DNS:$PROXY_HOST -addext basicConstraints=CA:FALSE 2>/dev/null
  echo admin-token,admin,admin,system:masters >$STATE/tokens.csv
  export KUBECONFIG=$STATE/kubeconfig KUBECACHEDIR=$STATE/cache
  install --mode 600 /dev/stdin $KUBECONFIG <<END
apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: "https://$NODE_IP:6443", certificate-authority: $certificate}}]
users: [{name: admin, user: {token: admin-token}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
END
  start etcd --data-dir $STATE/etcd
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $NODE_IP --bind-address $NODE_IP \
    --cert-dir $STATE --token-auth-file $STATE/tokens.csv --authorization-mode RBAC \
    --service-cluster-ip-range $SERVICE_NETWORK --kubelet-preferred-address-types InternalIP \
    --tls-sni-cert-key $PROXY_CERTIFICATE,$STATE/proxy.key:$PROXY_HOST \
    --service-account-issuer https://kubernetes.default.svc \
    --service-account-key-file $key --service-account-signing-key-file $key
  wait_for "the API server" kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig $KUBECONFIG --leader-elect=false --secure-port 0 \
    --root-ca-file $certificate --service-account-private-key-file $key --flex-volume-plugin-dir $STATE/plugins
  start kube-scheduler --kubeconfig $KUBECONFIG --leader-elect=false --secure-port 0
  cat >$STATE/Corefile <<END
cluster.local {
  kubernetes {
    kubeconfig $KUBECONFIG test
  }
}
END
  start coredns -conf $STATE/Corefile
}

start_runtime() {
  cat >$STATE/containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/busybox:1"
# Otherwise, no container starts on machines without CAP_SYS_RESOURCE.
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$STATE/cni"}
END
  start containerd --config $STATE/containerd.toml
  wait_for containerd ctr version
}

import_image() { scripts/import-image.sh "$@"; }

shop_image_config() {
  printf '{"WorkingDir": "/app", "Labels": {"name": "%s"}, "Env": [%s]}' \
    "$1" "\"PATH=/usr/sbin:/usr/bin:/bin\", \"VERSION=${1#*:}\""
}

import_shop_images() {
  local files=$STATE/image images=()
  cp --archive "$TOOLS/shop-$SHOP_PROGRAMS" $files
  cp --recursive deploy/tests/shops/programs $files/app
  cp deploy/tests/timeline/programs/*.py $files/app
  cp "$(command -v coredns)" $files/usr/sbin
  for name in {client,coredns,nginx,operator,payments,postgres,redis}:stable carts:{1.0.0,2.0.0} \
    orders:{1.4.0,1.4.1,1.5.0,2.0.0,2.1.0} pricing:1.8.2 rentals:{3.2.0,3.2.1,3.3.0}; do
    images+=("[\"localhost/$name\"]" "$(shop_image_config "$name")")
  done
  import_image $files /dev/null "${images[@]}"
}

import_ticket_images() {
  local files=$STATE/image images=()
  cp --archive "$TOOLS/tickets-$TICKET_PROGRAMS" $files
  cp --recursive deploy/tests/shops/programs $files/app
  for name in {beanstalkd,haproxy,lighttpd,memcached,mosquitto,nats,worker}:stable tickets:3.{0,1,2,3}.0; do
    images+=("[\"localhost/$name\"]" "$(shop_image_config "$name")")
  done
  import_image $files /dev/null "${images[@]}"
}

# Prints the arguments of an instruction in the last stage of the Dockerfile.
instruction() { sed -n "/^FROM scratch/,\$ s/^$1 //p" Dockerfile; }

# import_opsdeck BINARY TAG: imports an image with the files and the settings of the Dockerfile.
import_opsdeck() {
  local files=$STATE/image variables
  install -D --mode 644 --target-directory $files/etc/ssl/certs /etc/ssl/certs/ca-certificates.crt
  mkdir $files/data
  chown "$(instruction USER)" $files/data
  strip -o $files/opsdeck "$1"
  if needs_libraries "$1"; then
    # A debug binary without an embedded bundle reads server/../target/site of its checkout.
    mkdir -p "$files$ROOT/server"
    [ ! -d "$SITE" ] || cp --recursive --parents "$SITE" $files
  fi
  variables=$(instruction ENV | xargs printf '"%s",')
  import_image $files "$1" "[\"localhost/opsdeck:$2\"]" "$(
    printf '{"Env": [%s], "User": "%s", "Entrypoint": %s, "Cmd": %s}' \
      "${variables%,}" "$(instruction USER)" "$(instruction ENTRYPOINT)" "$(instruction CMD)"
  )"
}

import_images() {
  local files=$STATE/image version
  mkdir -p $files/{bin,tmp}
  cp "$(command -v busybox)" $files/bin
  $files/bin/busybox --install $files/bin
  import_image $files $files/bin/busybox '["localhost/busybox:1"]' '{"Env": ["PATH=/bin"], "Cmd": ["sleep", "1000000"]}'

  version=$(awk '$1 == "appVersion:" { print $2 }' deploy/chart/Chart.yaml)
  import_opsdeck "$binary" "$version"
  [ -z "${OPSDECK_PREVIOUS_BIN:-}" ] || import_opsdeck "$OPSDECK_PREVIOUS_BIN" previous

  mkdir -p $files/bin
  strip -o $files/bin/chatcli "$stand_in"
  import_image $files "$stand_in" '["localhost/chatcli:stand-in"]' '{"Env": ["PATH=/bin"]}'
}

start_node() {
  cat >$STATE/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupRoot: /$NODE_CGROUP
failSwapOn: false
maxPods: 200
makeIPTablesUtilChains: false
volumePluginDir: $STATE/plugins
clusterDomain: cluster.local
clusterDNS: [$NODE_IP]
resolvConf: ""
END
  start kubelet --config $STATE/kubelet.yaml --kubeconfig $KUBECONFIG --hostname-override node-1 --node-ip $NODE_IP
  wait_for "the node" kubectl wait --for condition=Ready node/node-1
  # The size of the conntrack table is a setting of the whole machine.
  start kube-proxy --kubeconfig $KUBECONFIG --hostname-override node-1 --proxy-mode nftables \
    --cluster-cidr $POD_NETWORK --conntrack-max-per-core 0
  wait_for kube-proxy curl --silent --insecure --max-time 1 "https://${SERVICE_NETWORK%.*}.1/readyz"
  wait_for DNS busybox nslookup -type=a kubernetes.default.svc.cluster.local $NODE_IP
  wait_for "the controller manager" kubectl get serviceaccount default
}

[ $# -gt 0 ] || die "usage: node.sh COMMAND…"
if [ -z "${NODE_CGROUP:-}" ]; then
  [ -x "$binary" ] || die "$binary is missing: run scripts/test.sh build, or set OPSDECK_BIN"
  [ -x "$stand_in" ] || die "$stand_in is missing: run scripts/test.sh build, or set CHATCLI_STAND_IN"
  scripts/tools.sh node
  export NODE_CGROUP=opsdeck-node-$$
  trap remove_cgroups EXIT
  "${UNSHARE[@]}" scripts/node.sh "$@"
else
  [ $$ = 1 ] || die "the node is already running"
  mkdir -p "$LOGS"
  set_up_mounts
  set_up_network
  start_runtime
  import_images
  if [ "${OPSDECK_FAULT_SET:-}" = tickets ]; then import_ticket_images; else import_shop_images; fi
  start_control_plane
  start_node
  say "The node is ready after $SECONDS s"
  # No exec: as process 1, the shell must reap the processes of stopped containers.
  "$@"
fi
