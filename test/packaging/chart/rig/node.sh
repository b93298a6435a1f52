#!/usr/bin/env bash
# One node of cluster.sh: containerd and a kubelet, with their own processes, mounts and cgroups.
set -eu
number=$1
home=${QUORATE_CLUSTER:?only cluster.sh starts a node}/node$number
address=10.244.0.1$number

if [ $$ != 1 ]; then
  for controller in $CONTROLLERS; do
    mkdir "/sys/fs/cgroup/$controller/node$number"
    echo $$ >"/sys/fs/cgroup/$controller/node$number/cgroup.procs"
  done
  # Real nodes do not share their CPUs with the control plane.
  echo 8192 >"/sys/fs/cgroup/cpu/node$number/cpu.shares"
  exec unshare --mount --uts --ipc --cgroup --pid --mount-proc --kill-child "$0" "$number"
fi

. "$(dirname "$0")/seal.sh"
hostname "node$number"
mkdir -p "$home"/{lib,log,cni}
mount --bind "$home/lib" /var/lib
mount --bind "$home/log" /var/log
mount --make-rshared /

cat >"$home/cni/pods.conflist" <<END
{ "cniVersion": "0.4.0", "name": "pods", "plugins": [{ "type": "bridge", "bridge": "pods", "hairpinMode": true, "ipam": { "type": "host-local",
  "ranges": [[{ "subnet": "$POD_NETWORK", "rangeStart": "10.244.$number.2", "rangeEnd": "10.244.$number.250", "gateway": "$GATEWAY" }]],
  "routes": [{ "dst": "$SERVICE_NETWORK", "gw": "$GATEWAY" }] } }] }
END
cat >"$home/containerd.toml" <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
# Asks for no lower OOM score than its own, which would need CAP_SYS_RESOURCE.
restrict_oom_score_adj = true
# Loads no profile into the kernel.
disable_apparmor = true
cni = { bin_dir = "$CNI_PLUGINS", conf_dir = "$home/cni" }
END
cat >"$home/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: "$address"
healthzPort: 0
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
clusterDNS: ["$GATEWAY"]
clusterDomain: cluster.local
resolvConf: ""
cgroupDriver: cgroupfs
protectKernelDefaults: true
makeIPTablesUtilChains: false
oomScoreAdj: 0
failSwapOn: false
volumePluginDir: /var/lib/flex
imageGCHighThresholdPercent: 100
evictionHard: { memory.available: 1Mi }
END

# As on a real node, the daemons compete with the pods as one group, and not thread by thread.
mkdir /sys/fs/cgroup/cpu/system
echo $$ >/sys/fs/cgroup/cpu/system/cgroup.procs
containerd --config "$home/containerd.toml" >"$home-containerd.log" 2>&1 &
until [ -S /run/containerd/containerd.sock ]; do
  kill -0 $!
  sleep 0.2
done
# The file names the image, because two builds may have the same version.
for image in "$IMAGES"/*; do
  ctr --connect-timeout=600s --namespace=k8s.io images import --index-name="localhost/$(basename "$image"):1" "$image"
done
kubelet --config="$home/kubelet.yaml" --kubeconfig="$KUBECONFIG" --node-ip="$address" --housekeeping-interval=60s &
wait
