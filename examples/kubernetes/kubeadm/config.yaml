# A control plane whose etcd is quorate: kubeadm init --config config.yaml
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
patches:
  # Copy `patches/` to this folder.
  directory: /etc/kubernetes/patches
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
etcd:
  # No auto-compaction here: the API server compacts the history itself, every five minutes.
  local:
    # kubeadm adds the name "etcd". `kubeadm upgrade` compares the tags, so this one begins with the version of etcd.
    imageRepository: registry.example.com/quorate
    imageTag: 3.7.1-quorate-0.7.0
