// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

const (
	// EnvDir is the environment variable with the directory of a running lab.
	EnvDir = "GAUSSKIT_KUBELAB"
	// ClientNode is the name of the node for operators and clients.
	ClientNode = "client"
	// ClientKey is the key of the label (value "true") and of the NoSchedule taint of [ClientNode].
	ClientKey = "kubelab/client"
	// NodeCIDR contains the addresses of the nodes, from which [Lab.DialContext] connects.
	NodeCIDR = "10.77.0.0/24"
	// PodCIDR contains the addresses of the Pods.
	PodCIDR = "10.78.0.0/16"
	// ServiceCIDR contains the addresses of the Services.
	ServiceCIDR = "10.79.0.0/24"

	bridgeIP = "10.77.0.1"
	apiPort  = "6443"
)

// Workers returns the names of the untainted nodes. Each is in a zone of its own.
func Workers() []string { return []string{"node1", "node2", "node3"} }

func allNodes() []string { return append(Workers(), ClientNode) }

// Options configures [Start].
type Options struct {
	// APIOnly starts only etcd, the API server and the controller manager, on loopback. Pods never
	// run, and claims are never bound.
	APIOnly bool
	// APIServerFlags are added to the flags of kube-apiserver.
	APIServerFlags []string
	// ControllerManagerFlags are added to the flags of kube-controller-manager.
	ControllerManagerFlags []string
}

// state is what [Attach] needs to know about a lab.
type state struct {
	ID      string // random; distinguishes this lab's processes from later ones with the same PID
	APIOnly bool
	Init    int    // PID, on the host, of the first process in the lab's namespaces
	Path    string // PATH of the starting process
	Server  string // URL of the API server on the host's loopback interface
	Token   string
	CA      []byte
	Cgroups []string
}

// Lab is a running cluster. Its methods are safe for concurrent use.
type Lab struct {
	dir    string
	state  state
	client kubernetes.Interface

	// The remaining fields are set only in the starting process.
	lifeline, lifelineEnd *os.File // every process ends when it reads EOF from lifelineEnd
	stop                  context.CancelFunc
	owned                 sync.WaitGroup
	closing               sync.Once
	closeErr              error
}

// Missing returns an error that names the absent prerequisites of a lab, or nil.
func Missing(opts Options) error {
	programs := []string{"sh", "etcd", "kube-apiserver", "kube-controller-manager"}
	var absent []string
	if !opts.APIOnly {
		programs = append(programs, "kube-scheduler", "kubelet", "kube-proxy", "kubectl", "coredns", "containerd", "ctr",
			"runc", "nft", "ip", "nsenter", "unshare", "setsid", "catatonit", "busybox", "ldd")
		if os.Geteuid() != 0 {
			absent = append(absent, "root privileges")
		}
		if cniDir() == "" {
			absent = append(absent, "the CNI plugins")
		}
		if _, err := os.Stat("/sys/fs/cgroup/memory/tasks"); err != nil {
			absent = append(absent, "cgroup v1")
		}
	}
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			absent = append(absent, p+" in PATH")
		}
	}
	if len(absent) > 0 {
		return fmt.Errorf("kubelab: the cluster needs %s", strings.Join(absent, ", "))
	}
	return nil
}

func cniDir() string {
	for _, dir := range []string{"/usr/lib/cni", "/opt/cni/bin", "/usr/libexec/cni"} {
		if _, err := os.Stat(filepath.Join(dir, "ptp")); err == nil {
			return dir
		}
	}
	return ""
}

// ForTest returns the lab that [EnvDir] names, if it is of the requested kind; flags in opts then
// have no effect. Otherwise it starts a lab that ends with the test. If a prerequisite is missing,
// it skips the test, or fails it in CI.
func ForTest(t testing.TB, opts Options) *Lab {
	t.Helper()
	if dir := os.Getenv(EnvDir); dir != "" {
		l, err := Attach(dir)
		if err != nil {
			t.Fatal(err)
		}
		if l.state.APIOnly == opts.APIOnly {
			return l
		}
	}
	if err := Missing(opts); err != nil {
		longtest.Missing(t, "%v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	l, err := Start(ctx, t.TempDir(), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

// Attach returns the lab that another process started in dir. Closing the result does nothing.
func Attach(dir string) (*Lab, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("kubelab: attach: %w", err)
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return nil, fmt.Errorf("kubelab: attach: %w", err)
	}
	l := &Lab{dir: dir}
	data, err := os.ReadFile(l.path("lab.json"))
	if err == nil {
		err = json.Unmarshal(data, &l.state)
	}
	if err == nil {
		_, err = l.pidOf("kube-apiserver")
	}
	if err == nil && l.runsThisProcess() {
		l.state.Server = "https://" + net.JoinHostPort(bridgeIP, apiPort)
	}
	if err == nil {
		l.client, err = kubernetes.NewForConfig(l.Config())
	}
	if err != nil {
		return nil, fmt.Errorf("kubelab: attach to %s: %w", dir, err)
	}
	return l, nil
}

// runsThisProcess reports whether this process was started by [Lab.Command], and so cannot reach the
// host's loopback interface.
func (l *Lab) runsThisProcess() bool {
	own, ownErr := os.Stat("/proc/self/ns/net")
	client, clientErr := os.Stat(l.netns(ClientNode))
	return !l.state.APIOnly && errors.Join(ownErr, clientErr) == nil && os.SameFile(own, client)
}

// Dir returns the lab's directory.
func (l *Lab) Dir() string { return l.dir }

// Kubeconfig returns the path of an administrator's kubeconfig for programs on the host.
func (l *Lab) Kubeconfig() string { return l.path("kubeconfig") }

// Config returns a new configuration of an administrator's client, without a rate limit.
func (l *Lab) Config() *rest.Config {
	return &rest.Config{Host: l.state.Server, BearerToken: l.state.Token, QPS: -1, TLSClientConfig: rest.TLSClientConfig{CAData: l.state.CA}}
}

// Client returns an administrator's client.
func (l *Lab) Client() kubernetes.Interface { return l.client }

func (l *Lab) path(elem ...string) string {
	return filepath.Join(append([]string{l.dir}, elem...)...)
}

// live returns the path of a working file as the lab's processes see it.
func (l *Lab) live(elem ...string) string { return l.path(append([]string{"live"}, elem...)...) }

// outside converts a path in the lab's mount namespace to one that works on the host.
func (l *Lab) outside(path string) string {
	if l.state.APIOnly {
		return path
	}
	return fmt.Sprintf("/proc/%d/root%s", l.state.Init, path)
}

// checkNamespaces verifies that the PID in the state still belongs to this lab, so that a command
// never runs in the namespaces of another process.
func (l *Lab) checkNamespaces() error {
	if l.state.APIOnly {
		return errors.New("the lab has no nodes")
	}
	if _, err := os.Stat(l.outside(l.live(l.state.ID))); err != nil {
		return fmt.Errorf("the lab is not running: %w", err)
	}
	return nil
}

// inside returns the arguments that run a command in the lab's namespaces.
func (l *Lab) inside(args ...string) []string {
	if l.state.APIOnly {
		return args
	}
	return append([]string{"nsenter", "-t", strconv.Itoa(l.state.Init), "-m", "-n", "-p", "--"}, args...)
}

// shell runs a script with arguments in the lab's namespaces.
func (l *Lab) shell(ctx context.Context, script string, args ...string) error {
	if !l.state.APIOnly {
		if err := l.checkNamespaces(); err != nil {
			return err
		}
	}
	argv := l.inside(append([]string{"sh", "-ec", script, "sh"}, args...)...)
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = l.environment()
	return run(cmd)
}

func (l *Lab) environment() []string {
	return []string{"PATH=" + l.state.Path, "LAB=" + l.dir, "LIVE=" + l.live(), "CGROUPS=" + strings.Join(l.state.Cgroups, " ")}
}

// run runs cmd, and adds its output to an error.
func run(cmd *exec.Cmd) error {
	cmd.WaitDelay = 5 * time.Second
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, bytes.TrimSpace(out))
	}
	return nil
}

// pidOf returns the PID, in the lab's namespace, of a running program of the control plane.
func (l *Lab) pidOf(name string) (string, error) {
	data, err := os.ReadFile(l.outside(l.live(name + ".pid")))
	if err != nil {
		return "", fmt.Errorf("%s is not running: %w", name, err)
	}
	pid := strings.TrimSpace(string(data))
	args, err := os.ReadFile(l.outside("/proc/" + pid + "/cmdline"))
	if err != nil || !bytes.Contains(args, []byte(l.live())) {
		return "", fmt.Errorf("%s is not running", name)
	}
	return pid, nil
}

// await calls check until it succeeds or ctx ends.
func await(ctx context.Context, what string, check func() error) error {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w (last result: %w)", what, context.Cause(ctx), err)
		case <-tick.C:
		}
	}
}

// writeFiles writes files, given by their names in the directory of the working files.
func (l *Lab) writeFiles(files map[string]string) error {
	for name, content := range files {
		path := l.outside(l.live(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			return err
		}
	}
	return nil
}
