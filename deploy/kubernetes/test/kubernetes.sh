# shellcheck shell=bash
# A Kubernetes of one machine. Sourced after script.sh; its files go into the current directory.

address=10.80.0.1

# Prints the control group of the pods in each hierarchy.
control_groups() { findmnt --list --noheadings --types cgroup,cgroup2 --output TARGET | sed "s|$|/quorate-kubernetes-$(cat pid)|"; }

# Kubernetes gets its own network, mounts and processes, which all end with the first process. That is a shell, because it must reap orphans.
make_namespaces() {
  unshare --net --mount --uts --ipc --pid --mount-proc --kill-child bash -c 'touch began; sleep infinity & wait' </dev/null >namespaces.log 2>&1 &
  await 10 test -e began
  pgrep --parent $! >pid
  control_groups | xargs mkdir
}

# After a restart of the machine, another process can have the number.
is_running() { [ -e pid ] && [ "/proc/$(cat pid)/cwd" -ef . ]; }

enter() {
  is_running || fail "Kubernetes does not run"
  nsenter --target "$(cat pid)" --net --mount --uts --ipc --pid "$@"
}

stop_kubernetes() {
  local group
  ! is_running || kill -KILL "$(cat pid)"
  for group in $(control_groups); do
    [ ! -e "$group" ] || await 30 find "$group" -type d -delete
  done
  rm -rf --one-file-system pid images.tar system/var/lib
}

# save_images IMAGE...: for start_kubernetes. The first image also serves for the container that holds a pod's namespaces.
save_images() {
  printf 'FROM %s\nUSER 65535\nENTRYPOINT ["sleep", "infinity"]\n' "$1" | docker build --quiet --network none --tag quorate-test:pause - >/dev/null
  docker save --output images.tar "$@" quorate-test:pause
}

# expect_refusal REASON COMMAND...
expect_refusal() {
  if "${@:2}" >last.log 2>&1 || ! grep -q "$1" last.log; then
    fail "expected '$1' from ${*:2}, got: $(cat last.log)"
  fi
}

# await SECONDS COMMAND...
await() {
  local deadline=$((SECONDS + $1))
  until "${@:2}" >last.log 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || fail "after $1 s: ${*:2}: $(tail last.log)"
    sleep 2
  done
}

daemon() { "$@" >"$1.log" 2>&1 & }

prepare_namespaces() {
  local directory setting
  # The kubelet insists on changing settings of the whole kernel, so it gets copies.
  for directory in /proc/sys/vm /proc/sys/kernel; do mount --bind -o ro "$directory" "$directory"; done
  for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
    mkdir -p "system/${setting%/*}"
    cat "/proc/sys/$setting" >"system/$setting"
    mount --bind "system/$setting" "/proc/sys/$setting"
  done
  # The kubelet and the runtime write to fixed places.
  for directory in /run /var/lib /var/log; do
    mkdir -p "system$directory"
    mount --bind "system$directory" "$directory"
  done
  mount --make-rshared /
  hostname machine
  ip link set lo up
  ip link add machine type bridge
  ip address add "$address/32" dev machine
  ip link set machine up
  ip route add default dev machine
}

start_control_plane() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >tokens.csv
  openssl genrsa -out accounts.key 2048
  daemon etcd --data-dir etcd
  # The estimate of sizes needs a later etcd than that of conda-forge.
  daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates --advertise-address "$address" --token-auth-file tokens.csv \
    --service-cluster-ip-range 10.81.0.0/24 --kubelet-preferred-address-types InternalIP --feature-gates SizeBasedListCostEstimate=false \
    --service-account-issuer test --service-account-key-file accounts.key --service-account-signing-key-file accounts.key
  cat >kubeconfig <<YAML
apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: "https://$address:6443", certificate-authority: "$PWD/certificates/apiserver.crt"}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
YAML
  await 90 kubectl get --raw /readyz
  daemon kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --flex-volume-plugin-dir plugins
  daemon kube-scheduler --kubeconfig kubeconfig --leader-elect=false
  printf 'cluster.local {\n  kubernetes {\n    kubeconfig %s test\n  }\n}\n' "$PWD/kubeconfig" >Corefile
  daemon coredns
}

start_machine() {
  mkdir -p cni
  cat >cni/pods.conf <<'JSON'
{"cniVersion": "0.4.0", "name": "pods", "type": "ptp", "ipam": {"type": "host-local", "subnet": "10.82.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}
JSON
  cat >containerd.toml <<TOML
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/quorate-test:pause"
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$PWD/cni"}
TOML
  cat >kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupRoot: /quorate-kubernetes-$(cat pid)
clusterDNS: [$address]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: $PWD/plugins
failSwapOn: false
evictionHard: {nodefs.available: 1Gi}
imageGCHighThresholdPercent: 100
oomScoreAdj: 0
YAML
  daemon containerd --config containerd.toml
  await 30 ctr version
  ctr --namespace k8s.io images import images.tar >/dev/null
  daemon kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip "$address"
  daemon kube-proxy --kubeconfig kubeconfig --conntrack-max-per-core 0 --oom-score-adj 0
  await 60 kubectl wait --for condition=Ready node/machine
}

# The kubelet deletes the log of a pod with the pod.
keep_logs() {
  local log pod
  mkdir pods
  while sleep 2; do
    for log in system/var/log/pods/*/*/*.log; do
      pod=${log#*_}
      [ -e "pods/${pod//\//-}" ] || ln "$log" "pods/${pod//\//-}" || true
    done
  done
}

start_kubernetes() {
  prepare_namespaces
  start_control_plane
  start_machine
  await 60 kubectl get serviceaccount default
  daemon keep_logs
}

add_volume() {
  local directory
  directory=$(mktemp -d "$PWD/volume-XXXX")
  kubectl create --filename - >/dev/null <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: {generateName: volume-}
spec:
  capacity: {storage: 20Gi}
  accessModes: [ReadWriteOnce]
  local: {path: "$directory"}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
YAML
}
