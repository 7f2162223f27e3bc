// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package kubelab_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/operator/internal/kubelab"
)

const manifest = `---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: shared},
 spec: {storageClassName: shared, accessModes: [ReadWriteMany], resources: {requests: {storage: 1Mi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  nodeSelector: {topology.kubernetes.io/zone: zone1}
  terminationGracePeriodSeconds: 1
  securityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999}
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}, {name: shared, persistentVolumeClaim: {claimName: shared}}]
  containers:
  - name: web
    image: shell:1
    command: [sh, -c, "echo start | tee -a /data/starts; exec httpd -f -p 8080 -h /data"]
    volumeMounts: [{name: data, mountPath: /data}, {name: shared, mountPath: /shared}]
---
apiVersion: v1
kind: Pod
metadata: {name: peer}
spec:
  nodeSelector: {kubelab/client: "true"}
  tolerations: [{key: kubelab/client}]
  volumes: [{name: shared, persistentVolumeClaim: {claimName: shared}}]
  containers: [{name: peer, image: "shell:1", command: [sleep, "3600"], volumeMounts: [{name: shared, mountPath: /shared}]}]
`

// hostState returns the settings of the host that a node could change.
func hostState(t *testing.T) string {
	t.Helper()
	var state strings.Builder
	for _, name := range []string{
		"sys/vm/overcommit_memory", "sys/vm/panic_on_oom", "sys/kernel/panic", "sys/kernel/panic_on_oops", "sys/kernel/hostname",
		"sys/kernel/keys/root_maxkeys", "sys/kernel/keys/root_maxbytes", "sys/net/ipv4/ip_forward",
		"sys/net/netfilter/nf_conntrack_max", "sys/net/netfilter/nf_conntrack_buckets", "thread-self/net/route",
	} {
		value, err := os.ReadFile("/proc/" + name)
		testkit.Must(t, err)
		fmt.Fprintf(&state, "%s: %s", name, value)
	}
	// Other tests may change the host meanwhile, so only the traces of Kubernetes count below.
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	testkit.Must(t, err)
	for line := range strings.Lines(string(mounts)) {
		if strings.Contains(line, " /sys") || strings.Contains(line, " /proc") || strings.Contains(line, "/live") {
			state.WriteString(line)
		}
	}
	for _, dir := range []string{"/opt", "/etc", "/run", "/var/lib", "/var/log", "/sys/fs/cgroup/*"} {
		for _, name := range []string{"kubelet", "kubernetes", "kubepods", "containerd", "containers", "cni", "pods"} {
			found, _ := filepath.Glob(dir + "/" + name)
			fmt.Fprint(&state, strings.Join(found, "\n"))
		}
	}
	return state.String()
}

type cluster struct {
	*kubelab.Lab
	t *testing.T
}

func (c cluster) kubectl(args ...string) (string, error) {
	cmd := c.Command(c.t.Context(), "kubectl", args...)
	cmd.Stdin = strings.NewReader(manifest)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// expect waits until kubectl succeeds with output that contains want.
func (c cluster) expect(want string, args ...string) {
	c.t.Helper()
	var out string
	var err error
	if !testkit.Poll(time.Minute, func() bool {
		out, err = c.kubectl(args...)
		return err == nil && strings.Contains(out, want)
	}) {
		events, _ := c.kubectl("get", "events")
		c.t.Fatalf("kubectl %q = %q, %v, want %q; events:\n%s", args, out, err, want, events)
	}
}

// starts returns how often the Pod web has started, according to its Service, or 0 on failure.
func (c cluster) starts() int {
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{DialContext: c.DialContext, DisableKeepAlives: true}}
	resp, err := client.Get("http://web/starts")
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	return strings.Count(string(body), "start\n")
}

func (c cluster) awaitStarts(what string, want int) {
	c.t.Helper()
	testkit.Await(c.t, time.Minute, what, func() bool { return c.starts() == want })
}

func TestCluster(t *testing.T) {
	if err := kubelab.Missing(kubelab.Options{}); err != nil {
		t.Skipf("needs the prerequisites of a Kubernetes cluster: %v", err)
	}
	t.Setenv(kubelab.EnvDir, "")
	ctx, before := t.Context(), hostState(t)
	owner := kubelab.ForTest(t, kubelab.Options{})
	lab, err := kubelab.Attach(owner.Dir())
	testkit.Must(t, err)
	image, err := kubelab.ShellImage(ctx, "shell:1")
	testkit.Must(t, err)
	image.Nodes = []string{"node1", kubelab.ClientNode}
	testkit.Must(t, lab.Import(ctx, image))
	c := cluster{lab, t}
	c.expect("pod/peer", "apply", "-f", "-")
	c.awaitStarts("the Service", 1)

	for _, step := range []struct {
		name string
		run  func(cluster)
	}{{"pods", testPods}, {"growth", testGrowth}, {"freeze", testFreeze}, {"node faults", testNodeFaults}, {"reclaim", testReclaim}} {
		t.Run(step.name, func(t *testing.T) { step.run(cluster{lab, t}) })
	}

	if during := hostState(t); during != before {
		t.Errorf("host while the lab runs:\n%s\nwant:\n%s", during, before)
	}
	testkit.Must(t, owner.Close())
	if after := hostState(t); after != before {
		t.Errorf("host after Close:\n%s\nwant:\n%s", after, before)
	}
	if err := lab.CutOff(ctx, "node1"); err == nil {
		t.Error("CutOff succeeded after Close, want an error")
	}
}

func testPods(c cluster) {
	c.expect("start", "logs", "web")
	c.expect("start", "exec", "peer", "--", "wget", "-qO-", "http://web/starts")
	c.expect("start", "exec", "web", "--", "wget", "-qO-", "http://web.default/starts")
	c.expect("", "exec", "web", "--", "sh", "-c", "echo backup >/shared/file")
	c.expect("backup", "exec", "peer", "--", "cat", "/shared/file")
	c.expect("400", "exec", "peer", "--", "sh", "-c", "wget -O- http://$KUBERNETES_SERVICE_HOST:443/ 2>&1; true")
	token, err := c.kubectl("exec", "peer", "--", "cat", "/var/run/secrets/kubernetes.io/serviceaccount/token")
	testkit.Must(c.t, err)
	config := c.Config()
	config.BearerToken = token
	client, err := kubernetes.NewForConfig(config)
	testkit.Must(c.t, err)
	if _, err := client.CoreV1().Secrets("default").List(c.t.Context(), metav1.ListOptions{}); !apierrors.IsForbidden(err) {
		c.t.Errorf("listing Secrets with a Pod's token: %v, want Forbidden", err)
	}
	err = c.Client().CoreV1().RESTClient().Post().AbsPath("/api/v1/namespaces/default/pods/web/eviction").MaxRetries(0).
		Body([]byte(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "web"}}`)).Do(c.t.Context()).Error()
	if !apierrors.IsTooManyRequests(err) {
		c.t.Errorf("eviction beyond the budget: %v, want TooManyRequests", err)
	}
}

func testGrowth(c cluster) {
	path, err := c.VolumePath(c.t.Context(), "default", "data")
	testkit.Must(c.t, err)
	if err := os.WriteFile(path+"/big", make([]byte, 2<<20), 0o666); !errors.Is(err, syscall.ENOSPC) {
		c.t.Errorf("writing 2 MiB to a volume of 1 MiB: %v, want ENOSPC", err)
	}
	c.expect("", "patch", "pvc", "data", "-p", `{"spec": {"resources": {"requests": {"storage": "8Mi"}}}}`)
	c.expect("8Mi", "get", "pvc", "data", "-o", "jsonpath={.status.capacity.storage}")
	c.expect("", "exec", "web", "--", "dd", "if=/dev/zero", "of=/data/bigger", "bs=1M", "count=4")
}

func testFreeze(c cluster) {
	testkit.Must(c.t, c.FreezeAPI(c.t.Context()))
	short, cancel := context.WithTimeout(c.t.Context(), time.Second)
	defer cancel()
	if _, err := c.Client().CoreV1().Nodes().List(short, metav1.ListOptions{}); err == nil {
		c.t.Error("the frozen API server responded, want a timeout")
	}
	c.awaitStarts("the Service without the API server", 1)
	testkit.Must(c.t, c.ThawAPI(c.t.Context()))
	testkit.Must(c.t, c.FreezeDNS(c.t.Context()))
	if c.starts() != 0 {
		c.t.Error("a name was resolved while DNS was frozen, want a timeout")
	}
	testkit.Must(c.t, c.ThawDNS(c.t.Context()))
	c.awaitStarts("DNS", 1)
}

func testNodeFaults(c cluster) {
	ctx := c.t.Context()
	ips, err := c.LookupHost(ctx, "web.default.svc")
	testkit.Must(c.t, err)
	testkit.Must(c.t, c.CutOff(ctx, "node1"))
	if c.starts() != 0 {
		c.t.Error("a Pod on a cut-off node responded, want a timeout")
	}
	conn, err := c.DialFrom(ctx, "node1", "tcp", ips[0]+":80")
	testkit.Must(c.t, err)
	conn.Close()
	testkit.Must(c.t, c.Reconnect(ctx, "node1"))
	c.awaitStarts("the reconnected node", 1)

	testkit.Must(c.t, c.Kill(ctx, "node1"))
	if c.starts() != 0 {
		c.t.Error("a Pod on a killed node responded, want a timeout")
	}
	testkit.Must(c.t, c.Restart(ctx, "node1"))
	c.awaitStarts("the restarted Pod, with its data", 2)

	testkit.Must(c.t, c.Kill(ctx, "node1"))
	testkit.Must(c.t, c.DestroyVolume(ctx, "default", "data"))
	testkit.Must(c.t, c.Restart(ctx, "node1"))
	c.awaitStarts("the restarted Pod, without its data", 1)
}

func testReclaim(c cluster) {
	path, err := c.VolumePath(c.t.Context(), "default", "data")
	testkit.Must(c.t, err)
	c.expect("", "delete", "pod/web", "pvc/data", "--wait=false")
	testkit.Await(c.t, time.Minute, "deletion of the volume", func() bool {
		_, err := c.Client().CoreV1().PersistentVolumes().Get(c.t.Context(), filepath.Base(path), metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	})
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		c.t.Errorf("directory of a deleted volume: %v, want none", err)
	}
}

func TestAPIOnly(t *testing.T) {
	t.Setenv(kubelab.EnvDir, "")
	opts := kubelab.Options{APIOnly: true}
	lab := kubelab.ForTest(t, opts)
	if _, err := kubelab.Start(t.Context(), lab.Dir(), opts); err == nil {
		t.Error("a second lab started in the same directory, want an error")
	}
	if err := lab.Kill(t.Context(), "node1"); err == nil {
		t.Error("Kill succeeded without nodes, want an error")
	}
	_, err := lab.Client().StorageV1().StorageClasses().Get(t.Context(), kubelab.LocalClass, metav1.GetOptions{})
	testkit.Must(t, err)
	testkit.Must(t, lab.Close())
	if _, err := lab.Client().Discovery().ServerVersion(); err == nil {
		t.Error("the API server responded after Close, want an error")
	}
}
