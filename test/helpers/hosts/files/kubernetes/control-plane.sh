#!/bin/bash
# Installs containerd on a test host, and starts the control plane and CoreDNS: control-plane.sh ADDRESS
# The pods join the network of the test hosts, with the addresses from .128.
set -euo pipefail
[ -d /opt/kubernetes-packages ] || { echo 'control-plane.sh must run on a test host' >&2; exit 1; }
address=$1 subnet=${1%.*}
for package in /opt/kubernetes-packages/*.deb; do
  dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C /
done
ldconfig
ln -sf iptables-nft /usr/sbin/iptables
ln -sf iptables-nft /usr/sbin/ip6tables
# Debian's unit loads kernel modules.
rm /lib/systemd/system/containerd.service

# With forwarding, or with an MTU that allows IPv6, the bridge plugin would write to the read-only /proc/sys.
ip link add cni0 mtu 1200 address 02:00:00:00:00:01 type bridge
ip address flush dev eth0
ip link set eth0 master cni0
ip address add "$address/24" dev cni0
ip link set cni0 up
mkdir -p /etc/cni/net.d /etc/kubernetes
cat >/etc/cni/net.d/pods.conflist <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "mtu": 1200, "ipam": {
  "type": "host-local",
  "ranges": [[{"subnet": "$subnet.0/24", "rangeStart": "$subnet.128", "gateway": "$address"}]],
  "routes": [{"dst": "10.96.0.0/16"}]}}]}
JSON

cd /etc/kubernetes
start() { systemd-run -q --unit "$1" --same-dir "$(command -v "$1")" "${@:2}"; }
token=$(openssl rand -hex 16)
echo "$token,test,1,system:masters" >tokens.csv
openssl ecparam -name prime256v1 -genkey -noout -out accounts.key
openssl req -x509 -key accounts.key -subj /CN=kubernetes -addext "subjectAltName=IP:$address" -out server.crt
cat >config <<YAML
{apiVersion: v1, kind: Config, current-context: test,
 contexts: [{name: test, context: {cluster: test, user: test}}],
 users: [{name: test, user: {token: "$token"}}],
 clusters: [{name: test, cluster: {server: "https://$address:6443", certificate-authority-data: $(base64 -w0 server.crt)}}]}
YAML
install -D config /root/.kube/config

start etcd --data-dir etcd --unsafe-no-fsync
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address "$address" --advertise-address "$address" \
  --tls-cert-file server.crt --tls-private-key-file accounts.key --token-auth-file tokens.csv --authorization-mode RBAC \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key --service-account-issuer test \
  --kubelet-preferred-address-types InternalIP --service-cluster-ip-range 10.96.0.0/16
timeout 180 sh -c 'until kubectl get --raw /readyz >/dev/null 2>&1; do sleep 0.5; done'
start kube-controller-manager --kubeconfig config --leader-elect=false --secure-port 0 \
  --service-account-private-key-file accounts.key --root-ca-file server.crt
start kube-scheduler --kubeconfig config --leader-elect=false --secure-port 0

# The witness knows member N as zkN.
cat >Corefile <<CONF
.:53 {
  bind $address
$(for id in 1 2 3 4 5; do echo "  rewrite name exact zk$id zk-$((id - 1)).zk-headless.default.svc.cluster.local"; done)
  kubernetes cluster.local in-addr.arpa {
    kubeconfig /etc/kubernetes/config test
  }
}
CONF
start coredns -conf Corefile
ip route add local 10.96.0.0/16 dev lo
start node "$(dirname "$0")/services.mjs"
