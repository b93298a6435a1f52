#!/usr/bin/env bash
# Runs a command beside a Kubernetes of five nodes, in namespaces and cgroups of its own. There is no route out, no setting of
# the host changes, and no process, mount or interface outlives the command. ../main.ts provides the programs and these variables:
#
#   CONTROLLERS  the cgroup hierarchies
#   CNI_PLUGINS  the folder with the network plugins
#   IMAGES       a folder of images, which each node imports
#
# The command reaches pods and Services, also by name. It gets KUBECONFIG, and QUORATE_CLUSTER: a folder with the logs.
set -eu
here=$(dirname "$(readlink -f "$0")")
nodes=5

clean_up() {
  set +e
  kill -9 "${inner-}" 2>/dev/null
  # A cgroup is busy until the kernel has ended its last process.
  for group in "${groups[@]}"; do
    for _ in $(seq 120); do
      find "$group" -depth -type d -delete 2>/dev/null && break
      sleep 0.5
    done
  done
  rm -rf "$QUORATE_CLUSTER"
}

if [ $$ != 1 ]; then
  QUORATE_CLUSTER=$(mktemp -d)
  export QUORATE_CLUSTER
  chmod 755 "$QUORATE_CLUSTER"
  groups=()
  trap clean_up EXIT
  # Below the caller's own groups, so that its limits still hold.
  for controller in $CONTROLLERS; do
    own=/sys/fs/cgroup/$controller$(sed -nE "s/^[0-9]+:(name=)?$controller://p" /proc/self/cgroup)
    group=$own/quorate-chart-$$
    mkdir "$group"
    groups+=("$group")
    case $controller in
      cpuset)
        for file in cpuset.cpus cpuset.mems; do cat "$own/$file" >"$group/$file"; done
        echo 1 >"$group/cgroup.clone_children"
        ;;
      cpu) echo $((1024 * (nodes + 1))) >"$group/cpu.shares" ;;
    esac
  done
  (
    for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
    exec unshare --net --mount --uts --ipc --cgroup --pid --mount-proc --kill-child "$0" "$@"
  ) <&0 &
  inner=$!
  wait $inner
  exit
fi

. "$here/seal.sh"
work=$QUORATE_CLUSTER
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY all_proxy ALL_PROXY
export AWS_EC2_METADATA_DISABLED=true KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/cache

start() {
  "${@:2}" >"$work/$1.log" 2>&1 &
  disown
}

# Runs a command that is on the path of a measured write, and so must not wait for the CPUs while pods start.
mkdir /sys/fs/cgroup/cpu/urgent
echo 32768 >/sys/fs/cgroup/cpu/urgent/cpu.shares
urgent() (
  echo $BASHPID >/sys/fs/cgroup/cpu/urgent/cgroup.procs
  exec "$@"
)

await() {
  until "$@" >/dev/null 2>&1; do
    if [ $SECONDS -gt 600 ]; then
      tail -n 5 "$work"/*.log
      echo "Kubernetes does not start on this host. This still fails: $*"
      exit 1
    fi
    sleep 1
  done
}

# One bridge, and no default route. Node N has the address 10.244.0.1N, and its pods are in 10.244.N.0/24.
export POD_NETWORK=10.244.0.0/16 SERVICE_NETWORK=10.96.0.0/24 GATEWAY=10.244.0.1
ip link set lo up
ip link add pods type bridge mcast_snooping 0
ip link set pods address 02:00:00:00:00:01 up
# A bridge without a port has no carrier.
ip link add plug0 type veth peer name plug1
ip link set plug0 master pods up
ip link set plug1 up
for last in 1 $(seq 11 $((10 + nodes))); do ip address add "10.244.0.$last/16" dev pods; done
ip route add $SERVICE_NETWORK dev pods
for file in ipv4/ip_forward bridge/bridge-nf-call-iptables; do echo 1 >/proc/sys/net/$file; done
printf 'nameserver %s\nsearch cluster.local\noptions ndots:5\n' $GATEWAY >"$work/resolv.conf"
mount --bind "$work/resolv.conf" /etc/resolv.conf

token=$(openssl rand -hex 16)
echo "$token,admin,1,system:masters" >"$work/tokens"
openssl genrsa -out "$work/accounts.key" 2048 2>/dev/null
cat >"$KUBECONFIG" <<END
{ "apiVersion": "v1", "kind": "Config", "current-context": "test",
  "contexts": [{ "name": "test", "context": { "cluster": "test", "user": "admin" } }],
  "clusters": [{ "name": "test", "cluster": { "server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": true } }],
  "users": [{ "name": "admin", "user": { "token": "$token" } }] }
END
chmod 600 "$KUBECONFIG"
store=http://127.0.0.1:4379
start store "$here/../../../../bin/etcd" --data-dir="$work/store" --unsafe-no-fsync --{listen,advertise}-client-urls=$store \
  --listen-peer-urls=http://127.0.0.1:4380
await "$here/../../../../bin/etcdctl" --endpoints=$store endpoint health
start api kube-apiserver --etcd-servers=$store --advertise-address=$GATEWAY --cert-dir="$work/api" \
  --token-auth-file="$work/tokens" --service-cluster-ip-range=$SERVICE_NETWORK --kubelet-preferred-address-types=InternalIP \
  --service-account-{key,signing-key}-file="$work/accounts.key" --service-account-issuer=https://kubernetes.default.svc
await kubectl get --raw /readyz
# The tests poll through it, because each run of kubectl costs much CPU time.
start api-proxy kubectl proxy --port=8001
start controllers kube-controller-manager --kubeconfig="$KUBECONFIG" --secure-port=0 --leader-elect=false \
  --root-ca-file="$work/api/apiserver.crt" --flex-volume-plugin-dir="$work/flex"
start scheduler kube-scheduler --kubeconfig="$KUBECONFIG" --secure-port=0 --leader-elect=false

# Do not shorten the 30 s: rollouts have lost their quorum to old addresses.
cat >"$work/Corefile" <<END
.:53 {
  bind $GATEWAY
  errors
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $KUBECONFIG test
    ttl 30
  }
  cache 30
  loadbalance
}
END
start dns urgent coredns -conf "$work/Corefile"

# On one disk, the start of any container would stall the syncs of all members.
mkdir "$work/volumes"
mount -t tmpfs none "$work/volumes"
for number in $(seq $nodes); do start "node$number" "$here/node.sh" "$number"; done
kubectl create --validate=false -f - >/dev/null <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: disks, annotations: { storageclass.kubernetes.io/is-default-class: "true" } }
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
END
for number in $(seq $nodes); do await kubectl wait --for=condition=Ready "node/node$number"; done
# The nodes share one network namespace, and so one kube-proxy. With these zeros, it leaves the host's connection table alone.
start proxy urgent kube-proxy --kubeconfig="$KUBECONFIG" --hostname-override=node1 --proxy-mode=nftables --cluster-cidr=$POD_NETWORK \
  --oom-score-adj=0 --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0
await nft list chain ip kube-proxy services
await kubectl get serviceaccount default
echo "$nodes nodes are ready after $SECONDS s. Their logs are in $work until the end of this run."
urgent "$@"
