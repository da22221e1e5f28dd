#!/bin/bash
# Starts the nodes node1 to nodeCOUNT on a test host, each with the units containerdN and kubeletN: nodes.sh ADDRESS COUNT
# The host has no cgroup controllers, so no limit on memory or CPU is enforced.
set -euo pipefail
[ -d /opt/kubernetes-packages ] || { echo 'nodes.sh must run on a test host' >&2; exit 1; }
address=$1 count=$2
cd /etc/kubernetes

# The images link to the large directories of the host, so that a node imports them quickly.
shared=$(ls -d /opt/{java,node,zkops,releases,class-archives,prometheus} 2>/dev/null || true)
ctr oci spec | jq --arg shared "$shared" '.process.rlimits = [] | .mounts |= map(select(.destination != "/run")) +
  ($shared | split("\n") | map({source: ., destination: ., type: "bind", options: ["rbind", "ro"]}))' >runtime.json
cat >containerd.toml <<TOML
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/pause:1"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
disable_hugetlb_controller = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "/etc/cni/net.d" }
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
base_runtime_spec = "/etc/kubernetes/runtime.json"
TOML
cat >kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
healthzPort: 0
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
localStorageCapacityIsolation: false
evictionHard: {}
imageGCHighThresholdPercent: 100
makeIPTablesUtilChains: false
hairpinMode: none
clusterDNS: [$address]
clusterDomain: cluster.local
resolvConf: ""
YAML

# Each volume is a file system of its own, so that it can fill up. Like a network disk, it follows its pod to any node.
{
  echo '{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner,
    metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}}'
  for name in volume-{1..20}; do
    mount --mkdir -t tmpfs -o mode=755,size=8g "$name" "/volumes/$name"
    mkdir -m 700 "/volumes/$name/lost+found"
    echo "---
      {apiVersion: v1, kind: PersistentVolume, metadata: {name: $name}, spec: {storageClassName: standard,
        capacity: {storage: 500Gi}, accessModes: [ReadWriteOnce, ReadWriteMany], local: {path: /volumes/$name},
        nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}}}"
  done
} | kubectl create -f - >/dev/null

start_node() {
  local name=node$1 own=${address%.*}.$((110 + $1)) holder
  # KubeletInUserNamespace acts only in a real user namespace. containerd shares only its mounts.
  systemd-run -q --unit "$name" unshare --user --mount sleep infinity
  holder=$(systemctl show -P MainPID "$name")
  until [ "$(<"/proc/$holder/comm")" = sleep ]; do sleep 0.05; done
  echo '0 0 65536' | tee "/proc/$holder/"{uid,gid}_map >/dev/null
  for directory in /var/lib/{containerd,kubelet} /var/log/{pods,containers} /run/containerd; do
    mkdir -p "/nodes/$name$directory" "$directory"
    nsenter -t "$holder" -m mount --bind "/nodes/$name$directory" "$directory"
  done
  nsenter -t "$holder" -m mount --make-shared /var/lib/kubelet
  ip address add "$own/24" dev cni0

  cat >"/etc/systemd/system/containerd$1.service" <<UNIT
[Service]
Type=notify
Delegate=yes
KillMode=process
ExecStart=nsenter -t $holder -m unshare -m --propagation slave containerd --config $PWD/containerd.toml
UNIT
  cat >"/etc/systemd/system/kubelet$1.service" <<UNIT
[Service]
ExecStart=nsenter -t $holder -U -m kubelet --config $PWD/kubelet.yaml --kubeconfig $PWD/config --hostname-override $name \
  --node-ip $own --address $own --node-labels topology.kubernetes.io/zone=zone$1
UNIT
  systemctl start "containerd$1"
  ctr -a "/nodes/$name/run/containerd/containerd.sock" -n k8s.io images import /images.tar >/dev/null
  systemctl start "kubelet$1"
}

# The root of a host is an overlay, which cannot carry the overlays of containers.
mount --mkdir -t tmpfs -o mode=755 nodes /nodes
for number in $(seq "$count"); do start_node "$number"; done
objects="serviceaccount/default $(seq -s ' ' -f node/node%g "$count")"
timeout 180 sh -c "until kubectl get $objects >/dev/null 2>&1; do sleep 0.5; done"
kubectl wait --timeout=3m --for=condition=Ready nodes --all
