// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const pauseImage = "kubelab/pause:1"

// powerScript creates the network and cgroups of node $1, which has the number $2, and starts its
// first process. The mounts of the node are slaves of the lab's, so that it sees new volumes; the
// lab's own mounts are private.
const powerScript = `
export NODE=$1 N=$2 LABELS=$3
ip netns add $NODE
ip link add $NODE type veth peer name eth0 address 02:77:00:00:00:1$N netns $NODE
ip link set $NODE master br0 up
{
	echo link set lo up
	echo addr add 10.77.0.1$N/24 dev eth0
	echo link set eth0 up
	echo route add 10.79.0.0/24 dev eth0
	for n in 1 2 3 4; do [ $n = $N ] || echo route add 10.78.$n.0/24 via 10.77.0.1$n; done
} | ip -n $NODE -batch -
for c in $CGROUPS; do
	mkdir -p "$c/$NODE"
	for f in cpuset.cpus cpuset.mems; do
		if [ -e "$c/$f" ]; then cat "$c/$f" >"$c/$NODE/$f"; fi
	done
	echo 0 >"$c/$NODE/cgroup.procs"
done
mkdir -p "$LIVE/$NODE/lib" "$LAB/logs/$NODE"
setsid -f nsenter --net=/run/netns/$NODE unshare -m -p -u -i -C -f --kill-child --propagation slave \
	sh -e "$LIVE/node.sh" </dev/null >>"$LAB/logs/$NODE/boot.log" 2>&1
`

// nodeScript is the first process of a node. The verb is replaced by the mounts of the cgroups.
//
// kubelet wants six host-wide sysctls. It finds plain files with the expected values in their
// place, and with protectKernelDefaults it never writes them. The limit of the connection tracking
// table is host-wide too, so kube-proxy must leave it alone.
const nodeScript = `
read -r pid rest </proc/self/stat
mount -t proc proc /proc
echo $NODE >/proc/sys/kernel/hostname
echo 1 >/proc/sys/net/ipv4/ip_forward
mount -t tmpfs tmpfs /run
mount --bind "$LIVE/$NODE/lib" /var/lib
mount --bind "$LAB/logs/$NODE" /var/log
umount -l /sys
mount -t sysfs -o ro sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
%s
for s in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
	kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
	file=$(mktemp /run/sysctl.XXXXXX)
	echo ${s#*=} >$file
	mount --bind $file /proc/sys/${s%%%%=*}
done
mount --make-rshared /
rm -rf /var/lib/cni
echo $pid >"$LIVE/$NODE/pid"
exec catatonit -- sh -ec '
	containerd --config "$LIVE/$NODE/containerd.toml" >>/var/log/containerd.log 2>&1 &
	until [ -e /run/images-imported ]; do sleep 0.05; done
	kubelet --config "$LIVE/$NODE/kubelet.yaml" --kubeconfig "$LIVE/kubeconfig" --hostname-override $NODE \
		--node-ip 10.77.0.1$N --node-labels "$LABELS" >>/var/log/kubelet.log 2>&1 &
	until [ -e /run/registered ]; do sleep 0.05; done
	kube-proxy --kubeconfig "$LIVE/kubeconfig" --hostname-override $NODE --proxy-mode nftables \
		--cluster-cidr 10.78.0.0/16 --oom-score-adj 0 --conntrack-max-per-core 0 \
		--conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 >>/var/log/kube-proxy.log 2>&1 &
	wait
'
`

const containerdConfig = `version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = %q
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = %q
conf_dir = %q
`

const cniConfig = `{"cniVersion": "0.4.0", "name": "kubelab", "plugins": [{"type": "ptp", "ipMasq": false,
  "ipam": {"type": "host-local", "subnet": "10.78.%d.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
`

const kubeletConfig = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 10.77.0.1%d
tlsCertFile: %q
tlsPrivateKeyFile: %q
registerWithTaints: [%s]
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
protectKernelDefaults: true
failSwapOn: false
oomScoreAdj: 0
maxOpenFiles: 20000
makeIPTablesUtilChains: false
hairpinMode: none
resolvConf: ""
clusterDNS: [10.77.0.1]
clusterDomain: cluster.local
volumePluginDir: /var/lib/kubelet/volume-plugins
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 50Mi}
syncFrequency: 5s
`

const corefile = `.:53 {
	bind 10.77.0.1
	errors
	kubernetes cluster.local in-addr.arpa {
		kubeconfig %q lab
		pods insecure
	}
}
`

func (l *Lab) writeNodeFiles() error {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return err
	}
	var mounts strings.Builder
	for _, h := range hierarchies(string(own)) {
		fmt.Fprintf(&mounts, "mkdir /sys/fs/cgroup/%s\nmount %s cgroup /sys/fs/cgroup/%[1]s\n", h.dir, h.mount)
	}
	files := map[string]string{
		"node.sh":  fmt.Sprintf(nodeScript, &mounts),
		"Corefile": fmt.Sprintf(corefile, l.live("kubeconfig")),
	}
	resolv := "nameserver " + bridgeIP + "\nsearch " + strings.Join(searchDomains(), " ") + "\noptions ndots:5\n"
	if err := os.WriteFile(l.path("resolv.conf"), []byte(resolv), 0o644); err != nil {
		return err
	}
	for i, node := range allNodes() {
		taint := ""
		if node == ClientNode {
			taint = "{key: " + ClientKey + ", effect: NoSchedule}"
		}
		files[node+"/containerd.toml"] = fmt.Sprintf(containerdConfig, qualified(pauseImage), cniDir(), l.live(node, "cni"))
		files[node+"/cni/10-kubelab.conflist"] = fmt.Sprintf(cniConfig, i+1)
		files[node+"/kubelet.yaml"] = fmt.Sprintf(kubeletConfig, i+1, l.live("tls.crt"), l.live("tls.key"), taint)
	}
	return l.writeFiles(files)
}

func (l *Lab) checkNode(node string) error {
	if !slices.Contains(allNodes(), node) {
		return fmt.Errorf("no such node: the nodes are %s", strings.Join(allNodes(), ", "))
	}
	return l.checkNamespaces()
}

// nodeProc returns the directory in /proc of a node's first process, as a path on the host.
func (l *Lab) nodeProc(node string) (string, error) {
	pid, err := os.ReadFile(l.outside(l.live(node, "pid")))
	if err != nil {
		return "", fmt.Errorf("%s is not running: %w", node, err)
	}
	if len(pid) == 0 {
		return "", fmt.Errorf("%s is starting", node)
	}
	return l.outside("/proc/" + strings.TrimSpace(string(pid))), nil
}

// boot starts a node, and waits until it runs Pods and routes Services.
func (l *Lab) boot(ctx context.Context, node string) error {
	n := slices.Index(allNodes(), node) + 1
	labels := fmt.Sprintf("%s=zone%d", corev1.LabelTopologyZone, n)
	if node == ClientNode {
		labels = ClientKey + "=true"
	}
	if err := l.shell(ctx, powerScript, node, strconv.Itoa(n), labels); err != nil {
		return fmt.Errorf("start %s: %w", node, err)
	}
	var proc string
	err := await(ctx, "containerd on "+node, func() (err error) {
		if proc, err = l.nodeProc(node); err != nil {
			return fmt.Errorf("%w: %s", err, l.logTail(node+"/boot"))
		}
		_, err = os.Stat(proc + "/root/run/containerd/containerd.sock")
		return err
	})
	if err != nil {
		return err
	}
	if err := l.loadStored(ctx, node); err != nil {
		return err
	}
	// The Node object of a restarted node is ready before its kubelet is, so wait for a new lease.
	var before string
	if lease, err := l.client.CoordinationV1().Leases(corev1.NamespaceNodeLease).Get(ctx, node, metav1.GetOptions{}); err == nil {
		before = lease.ResourceVersion
	}
	if err := os.WriteFile(proc+"/root/run/images-imported", nil, 0o600); err != nil {
		return err
	}
	err = await(ctx, "the kubelet of "+node, func() error {
		if before == "" {
			_, err := l.client.CoreV1().Nodes().Get(ctx, node, metav1.GetOptions{})
			return err
		}
		lease, err := l.client.CoordinationV1().Leases(corev1.NamespaceNodeLease).Get(ctx, node, metav1.GetOptions{})
		if err == nil && lease.ResourceVersion == before {
			return errors.New("the lease is not renewed")
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("%w: %s", err, l.logTail(node+"/kubelet"))
	}
	if err := os.WriteFile(proc+"/root/run/registered", nil, 0o600); err != nil {
		return err
	}
	return await(ctx, node, func() error { return l.checkReady(ctx, node) })
}

func (l *Lab) checkReady(ctx context.Context, name string) error {
	node, err := l.client.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	ready := func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	}
	if !slices.ContainsFunc(node.Status.Conditions, ready) {
		return errors.New("the node is not ready")
	}
	for _, t := range node.Spec.Taints {
		if t.Key == corev1.TaintNodeNotReady || t.Key == corev1.TaintNodeUnreachable {
			return fmt.Errorf("the node has the taint %s", t.Key)
		}
	}
	if err := l.probe(ctx, name, "10.79.0.1:443"); err != nil {
		return err
	}
	_, err = l.resolve(ctx, name, "kubernetes")
	return err
}
