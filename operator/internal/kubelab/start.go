// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// keeperScript stays outside the lab's namespaces, so that it can remove the cgroups even if the
// starting process is killed. Its argument is initScript.
const keeperScript = `
for c in $CGROUPS; do
	mkdir "$c"
	for f in cpuset.cpus cpuset.mems; do
		if [ -e "$c/$f" ]; then cat "$c/../$f" >"$c/$f"; fi
	done
done
unshare -m -n -p -f --kill-child --propagation private sh -ec "$1"
for try in $(seq 100); do
	left=
	for c in $CGROUPS; do
		if [ -d "$c" ]; then find "$c" -depth -type d -exec rmdir {} + || left=1; fi
	done
	[ -z "$left" ] && break
	sleep 0.1
done
rm -f "$LAB/lab.json" "$LAB/kubeconfig"
`

// initScript is the first process of the lab. It prints its PID on the host, which it reads before
// it replaces /proc. When its standard input ends, the kernel kills all other processes.
const initScript = `
read -r pid rest </proc/self/stat
mount -t proc proc /proc
mount -t tmpfs tmpfs /run
mount -t tmpfs -o mode=755 tmpfs "$LIVE"
mkdir "$LIVE/volumes" "$LIVE/images" "$LIVE/blobs"
mount --bind "$LIVE/volumes" "$LIVE/volumes"
mount --make-shared "$LIVE/volumes"
ip link set lo up
ip link add br0 address 02:77:00:00:00:01 type bridge
ip addr add 10.77.0.1/24 dev br0
ip link set br0 up
for n in 1 2 3 4; do ip route add 10.78.$n.0/24 via 10.77.0.1$n; done
echo "$pid"
exec catatonit -- cat >/dev/null
`

// superviseScript runs a program until standard input ends. $0 is the file for its PID.
const superviseScript = `
exec 3<&0
"$@" 3<&- &
program=$!
echo $program >"$0"
{ read -r line <&3; kill -KILL $program; } &
wait $program
status=$?
kill $! 2>/dev/null
exit $status
`

// Start starts a cluster, and returns when it can run Pods. It creates dir if necessary, and
// replaces the files of an earlier lab in it. ctx limits only the start.
func Start(ctx context.Context, dir string, opts Options) (*Lab, error) {
	if err := Missing(opts); err != nil {
		return nil, err
	}
	l := &Lab{state: state{ID: rand.Text(), APIOnly: opts.APIOnly, Path: os.Getenv("PATH"), Token: rand.Text()}}
	if err := l.prepare(dir); err != nil {
		return nil, fmt.Errorf("kubelab: start in %s: %w", dir, err)
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	l.stop = stop
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	if err := l.start(ctx, running, fail, opts); err != nil {
		return nil, errors.Join(fmt.Errorf("kubelab: start in %s: %w", dir, err), l.Close())
	}
	return l, nil
}

func (l *Lab) prepare(dir string) (err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	for _, hidden := range []string{"/run/", "/var/run/", "/var/lib/", "/var/log/"} {
		if strings.HasPrefix(dir, hidden) {
			return fmt.Errorf("the nodes have their own %s", hidden)
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if l.dir, err = filepath.EvalSymlinks(dir); err != nil {
		return err
	}
	if _, err := Attach(dir); err == nil {
		return errors.New("another lab is running there")
	}
	// The marker keeps a mistaken argument from deleting unrelated files.
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if _, err := os.Stat(l.path(".kubelab")); err != nil && len(entries) > 0 {
		return errors.New("the directory is not empty, and is not that of an earlier lab")
	}
	err = errors.Join(os.WriteFile(l.path(".kubelab"), nil, 0o600),
		os.RemoveAll(l.live()), os.RemoveAll(l.path("logs")), os.Mkdir(l.live(), 0o755), os.Mkdir(l.path("logs"), 0o755))
	if err != nil {
		return err
	}
	l.lifelineEnd, l.lifeline, err = os.Pipe()
	return err
}

// start starts everything. Goroutines last until running ends; fail is called if a program exits.
func (l *Lab) start(ctx, running context.Context, fail context.CancelCauseFunc, opts Options) error {
	ports, err := l.startNetwork(running, fail)
	if err != nil {
		return err
	}
	if err := l.writeCredentials(); err != nil {
		return err
	}
	if l.client, err = kubernetes.NewForConfig(l.Config()); err != nil {
		return err
	}
	err = errors.Join(l.spawn(fail, l.etcdArgs(ports)), l.spawn(fail, append(l.apiServerArgs(ports), opts.APIServerFlags...)))
	if err != nil {
		return err
	}
	err = await(ctx, "the API server", func() error {
		return l.client.Discovery().RESTClient().Get().AbsPath("/readyz").MaxRetries(0).Do(ctx).Error()
	})
	if err != nil {
		return err
	}
	if err := l.spawn(fail, append(l.controllerManagerArgs(), opts.ControllerManagerFlags...)); err != nil {
		return err
	}
	if err := l.createClasses(ctx); err != nil {
		return err
	}
	if !opts.APIOnly {
		if err := l.startNodes(ctx, fail); err != nil {
			return err
		}
		l.owned.Go(func() { l.provision(running) })
	}
	err = await(ctx, "the default service account", func() error {
		_, err := l.client.CoreV1().ServiceAccounts("default").Get(ctx, "default", metav1.GetOptions{})
		return err
	})
	if err != nil {
		return err
	}
	data, err := json.Marshal(l.state)
	if err != nil {
		return err
	}
	return os.WriteFile(l.path("lab.json"), data, 0o600)
}

type ports struct{ api, etcd, peer string }

// startNetwork chooses the ports, and creates the namespaces if the lab has nodes.
func (l *Lab) startNetwork(running context.Context, fail context.CancelCauseFunc) (ports, error) {
	if l.state.APIOnly {
		var free [3]string
		for i := range free {
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return ports{}, err
			}
			defer ln.Close()
			_, free[i], _ = net.SplitHostPort(ln.Addr().String())
		}
		l.state.Server = "https://127.0.0.1:" + free[0]
		return ports{free[0], free[1], free[2]}, nil
	}
	if err := l.createNamespaces(fail); err != nil {
		return ports{}, err
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return ports{}, err
	}
	l.state.Server = "https://" + ln.Addr().String()
	l.owned.Go(func() { l.relay(running, ln) })
	return ports{apiPort, "2379", "2380"}, nil
}

func (l *Lab) createNamespaces(fail context.CancelCauseFunc) error {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return err
	}
	for _, h := range hierarchies(string(own)) {
		l.state.Cgroups = append(l.state.Cgroups, filepath.Join("/sys/fs/cgroup", h.dir, h.current, "kubelab-"+l.state.ID))
	}
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	err = l.launch(fail, "init", w, []string{"sh", "-c", keeperScript, "sh", initScript})
	if err := errors.Join(err, w.Close()); err != nil {
		return err
	}
	line, _ := bufio.NewReader(r).ReadString('\n')
	if l.state.Init, err = strconv.Atoi(strings.TrimSpace(line)); err != nil {
		return fmt.Errorf("create namespaces: %s", l.logTail("init"))
	}
	return l.writeFiles(map[string]string{l.state.ID: ""})
}

// A hierarchy is a mounted cgroup hierarchy.
type hierarchy struct {
	dir     string // under /sys/fs/cgroup
	mount   string // arguments of mount
	current string // the cgroup of this process
}

// hierarchies parses /proc/self/cgroup.
func hierarchies(text string) []hierarchy {
	var all []hierarchy
	for line := range strings.Lines(text) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, current, _ := strings.Cut(rest, ":")
		h := hierarchy{controllers, "-t cgroup -o " + controllers, current}
		if name, ok := strings.CutPrefix(controllers, "name="); ok {
			h.dir, h.mount = name, "-t cgroup -o none,"+controllers
		} else if controllers == "" {
			h.dir, h.mount = "unified", "-t cgroup2"
		}
		if _, err := os.Stat(filepath.Join("/sys/fs/cgroup", h.dir, "cgroup.procs")); err == nil {
			all = append(all, h)
		}
	}
	return all
}

// spawn starts a program of the control plane.
func (l *Lab) spawn(fail context.CancelCauseFunc, args []string) error {
	return l.launch(fail, args[0], nil, l.inside(append([]string{"sh", "-c", superviseScript, l.live(args[0] + ".pid")}, args...)...))
}

// launch starts a process that reads the lifeline. It has its own session, so that a signal to the
// process group of the caller cannot interrupt its clean-up.
func (l *Lab) launch(fail context.CancelCauseFunc, name string, stdout *os.File, args []string) error {
	log, err := os.Create(l.path("logs", name+".log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = l.environment()
	cmd.Stdin = l.lifelineEnd
	cmd.Stdout = log
	cmd.Stderr = log
	if stdout != nil {
		cmd.Stdout = stdout
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	l.owned.Go(func() {
		_ = cmd.Wait() // any exit during the start is a failure
		fail(fmt.Errorf("%s ended with %v: %s", name, cmd.ProcessState, l.logTail(name)))
	})
	return nil
}

func (l *Lab) logTail(name string) string {
	data, _ := os.ReadFile(l.path("logs", name+".log"))
	return strings.TrimSpace(string(data[max(0, len(data)-1500):]))
}

func (l *Lab) startNodes(ctx context.Context, fail context.CancelCauseFunc) error {
	if err := l.writeNodeFiles(); err != nil {
		return err
	}
	err := errors.Join(
		l.spawn(fail, []string{"kube-scheduler", "--kubeconfig=" + l.live("kubeconfig"), "--leader-elect=false", "--secure-port=0"}),
		l.spawn(fail, []string{"coredns", "-conf", l.live("Corefile")}))
	if err != nil {
		return err
	}
	catatonit, err := exec.LookPath("catatonit")
	if err != nil {
		return err
	}
	pause := BinaryImage(pauseImage, catatonit)
	pause.Entrypoint = append(pause.Entrypoint, "-P")
	if _, err := l.store(pause, new([]writtenLayer)); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, node := range allNodes() {
		g.Go(func() error { return l.boot(ctx, node) })
	}
	return g.Wait()
}

// Close ends all processes of the lab, and verifies that its cgroups are gone.
func (l *Lab) Close() error {
	if l.lifeline == nil {
		return nil
	}
	l.closing.Do(func() {
		l.stop()
		errs := []error{l.lifeline.Close(), l.lifelineEnd.Close()}
		l.owned.Wait()
		for _, c := range l.state.Cgroups {
			if _, err := os.Stat(c); err == nil {
				errs = append(errs, fmt.Errorf("cgroup %s remains", c))
			}
		}
		for _, name := range []string{"lab.json", "kubeconfig", "live", "cache"} {
			errs = append(errs, os.RemoveAll(l.path(name)))
		}
		if err := errors.Join(errs...); err != nil {
			l.closeErr = fmt.Errorf("kubelab: close %s: %w", l.dir, err)
		}
	})
	return l.closeErr
}
