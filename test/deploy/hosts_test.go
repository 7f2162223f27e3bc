// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package deploy_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/reuse"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// isolated is set in the copy of the test that has its own network.
const isolated = "GAUSSKIT_TEST_ISOLATED"

// TestMain moves the tests to a network with only the hosts' bridge.
func TestMain(m *testing.M) {
	if os.Getenv(isolated) != "" || os.Getuid() != 0 {
		os.Exit(m.Run())
	}
	if err := errors.Join(buildImage(), reuse.DownloadModules(context.Background())); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	dir, err := os.MkdirTemp("", "gausskit-")
	if home := os.Getenv("GAUSSHOME"); err == nil && home != "" && os.Getenv("GAUSSKIT_ARCHIVE") == "" {
		archive := filepath.Join(dir, "opengauss.tar")
		err = errors.Join(exec.Command("tar", "-C", home, "-cf", archive, ".").Run(), os.Setenv("GAUSSKIT_ARCHIVE", archive))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "cannot pack GAUSSHOME:", err)
	}
	const network = `ip link set lo up && ip link add hosts type bridge && ip address add 10.0.0.254/24 dev hosts && ip link set hosts up && exec "$@"`
	cmd := exec.Command("unshare", append([]string{"--net", "sh", "-c", network, "sh"}, os.Args...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), isolated+"=1"), os.Stdout, os.Stderr
	if err := errors.Join(cmd.Run(), os.RemoveAll(dir)); err != nil {
		os.Exit(1)
	}
}

func image() string {
	return filepath.Join(cmp.Or(os.Getenv("GAUSSKIT_CACHE"), "/var/cache/gausskit"), "hosts-1")
}

func hasImage() bool {
	_, err := os.Stat(filepath.Join(image(), ".complete"))
	return err == nil
}

// buildImage installs the libraries that openGauss links. PostgreSQL is only in the cache of packages.
func buildImage() error {
	const script = `set -e; mkdir -p "$1"
exec 9>"$1.lock"; flock 9 # several test processes start together
[ ! -e "$1/.complete" ] || exit 0
rm -rf "$1"; mkdir "$1"
debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,openssh-server,sudo,iproute2,procps bookworm "$1" http://deb.debian.org/debian
chroot "$1" sh -ec 'apt-get update
	apt-get install -y --no-install-recommends --download-only postgresql pgbackrest
	apt-get install -y --no-install-recommends libaio1 libcgroup2 libcjson1 libcurl4 libreadline8 libxml2'
touch "$1/.complete"`
	_, missing := exec.LookPath("debootstrap")
	if hasImage() || missing != nil {
		return nil
	}
	if out, err := exec.Command("sh", "-c", script, "sh", image()).CombinedOutput(); err != nil {
		return fmt.Errorf("cannot build the hosts' image: %w: %s", err, out[max(0, len(out)-1000):])
	}
	return nil
}

// machineUnit gives a container what a machine has: an address, its own memory size, and writable parameters for its IPC.
const machineUnit = `[Unit]
DefaultDependencies=no
Before=systemd-sysctl.service sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -ec 'ip address add %s/24 dev host0; ip link set host0 up; mount --bind /etc/meminfo /proc/meminfo; \
	for p in sem shmmax shmall; do mount --bind /proc/sys/kernel/$$p /proc/sys/kernel/$$p; mount -o remount,bind,rw /proc/sys/kernel/$$p; done'
`

// boot runs in its own mount namespace, and in a control group below that of the test. The arguments are the image, the
// host's directory, its name and the shared directory.
const boot = `set -e
mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" "$2/root"
mount -t cgroup2 none /sys/fs/cgroup
group=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/$3
mkdir -p "$group"
sh -c 'echo $$ >"$1/cgroup.procs"; shift; exec "$@"' sh "$group" systemd-nspawn -q -b -D "$2/root" -M "$3" --register=no --keep-unit \
	--capability=CAP_SYS_RAWIO --network-bridge=hosts --bind "$4:/mnt/backup" --rlimit=RLIMIT_NOFILE=1024:$(ulimit -Hn) --console=passive --resolv-conf=off --link-journal=no &
echo $! >"$2/pid"
wait $! || true
find "$group" -depth -type d -exec rmdir {} +`

// host is a container.
type host struct {
	name, address, dir string
	running            *exec.Cmd
}

func need(t *testing.T) {
	for _, program := range []string{"systemd-nspawn", "ssh", "ssh-keygen"} {
		if _, err := exec.LookPath(program); err != nil {
			longtest.Missing(t, "%s", program)
		}
	}
	if os.Getenv(isolated) == "" || !hasImage() {
		longtest.Missing(t, "the hosts need root, and debootstrap for their image")
	}
}

func (l *lab) write(path, text string, mode os.FileMode) {
	l.Helper()
	testkit.Must(l, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), mode))
}

func (l *lab) local(name string, args ...string) string {
	l.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		l.Fatalf("%s %q failed: %v: %s", name, args, err, out)
	}
	return string(out)
}

// addHosts boots the hosts 10.0.0.11 and so on. They admit root, and the user admin with sudo.
func (l *lab) addHosts(count int) {
	for _, key := range []string{"user-key", "host-key"} {
		l.local("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", l.path(key))
	}
	l.write(l.path("known_hosts"), "10.0.0.* "+l.read(l.path("host-key.pub")), 0o600)
	l.write(l.path("ssh_config"), fmt.Sprintf("User admin\nIdentityFile %s\nUserKnownHostsFile %s\n", l.path("user-key"), l.path("known_hosts")), 0o600)
	testkit.Must(l, os.Mkdir(l.path("backup"), 0o755))
	for i := range count {
		h := &host{name: fmt.Sprintf("h%d-%d", os.Getpid(), i+1), address: fmt.Sprint("10.0.0.", 11+i), dir: l.path(fmt.Sprint("host", i+1))}
		l.format(h)
		l.hosts = append(l.hosts, h)
	}
	l.Cleanup(func() {
		if l.Failed() {
			l.showLogs()
		}
		l.powerOff(l.hosts...)
	})
	l.boot(l.hosts...)
}

// format gives a host that is off a new disk.
func (l *lab) format(h *host) {
	testkit.Must(l, os.RemoveAll(h.dir))
	_, memory, _ := strings.Cut(l.read("/proc/meminfo"), "\n")
	for path, text := range map[string]string{
		"etc/systemd/system/machine.service": fmt.Sprintf(machineUnit, h.address),
		"etc/meminfo":                        "MemTotal:        4194304 kB\n" + memory,
		"etc/hostname":                       h.name + "\n",
		"etc/hosts":                          "127.0.0.1 localhost\n" + h.address + " " + h.name + "\n",
		"etc/machine-id":                     fmt.Sprintf("%032x\n", rand.Uint64()),
		"etc/passwd":                         l.read(image()+"/etc/passwd") + "admin:*:1000:100::/:/bin/bash\n",
		"etc/sudoers.d/admin":                "admin ALL=(ALL) NOPASSWD: ALL\n",
		"etc/ssh/keys":                       l.read(l.path("user-key.pub")),
		"etc/ssh/sshd_config.d/test.conf":    "AuthorizedKeysFile /etc/ssh/keys\nHostKey /etc/ssh/test-key\n",
	} {
		l.write(filepath.Join(h.dir, "upper", path), text, 0o644)
	}
	l.write(h.dir+"/upper/etc/ssh/test-key", l.read(l.path("host-key")), 0o600)
	wants := h.dir + "/upper/etc/systemd/system/sysinit.target.wants"
	testkit.Must(l, os.Mkdir(h.dir+"/work", 0o755), os.Mkdir(h.dir+"/root", 0o755), os.Mkdir(wants, 0o755))
	testkit.Must(l, os.Symlink("../machine.service", wants+"/machine.service"))
}

func (l *lab) boot(hosts ...*host) {
	for _, h := range hosts {
		log, err := os.Create(h.dir + "/console")
		testkit.Must(l, err)
		h.running = exec.Command("unshare", "--mount", "bash", "-c", boot, "bash", image(), h.dir, h.name, l.path("backup"))
		h.running.Stdout, h.running.Stderr = log, log
		testkit.Must(l, h.running.Start(), log.Close())
	}
	for _, h := range hosts {
		err := testkit.Retry(time.Minute, 200*time.Millisecond, func() error {
			out, err := l.try(h, "test $(ps -p 1 -o comm=) = systemd && ! test -e /run/nologin")
			return errors.Join(err, map[bool]error{true: errors.New(out)}[err != nil])
		})
		if err != nil {
			l.Fatalf("%s has not booted: %v\n%s", h.address, err, l.read(h.dir+"/console"))
		}
	}
}

// powerOff kills the hosts' first processes.
func (l *lab) powerOff(hosts ...*host) {
	for _, h := range hosts {
		var nspawn, first int
		_, _ = fmt.Sscan(l.read(h.dir+"/pid"), &nspawn) // a host that has not booted has no process
		children, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", nspawn))
		if _, err := fmt.Sscan(string(children), &first); err == nil && h.running != nil {
			_ = syscall.Kill(first, syscall.SIGKILL) // it may have exited
		}
	}
	for _, h := range hosts {
		if h.running != nil {
			_ = h.running.Wait() // the console has the cause
			h.running = nil
		}
	}
}

// reboot shuts a host down as an administrator does, and boots it.
func (l *lab) reboot(h *host) {
	_, _ = l.try(h, "systemctl poweroff") // the connection may end first
	_ = h.running.Wait()                  // the console has the cause
	l.boot(h)
}

// try runs a script on a host as root.
func (l *lab) try(h *host, script string) (string, error) {
	out, err := exec.Command("ssh", "-F", l.path("ssh_config"), "-o", "BatchMode=yes", "-o", "ConnectTimeout=2", "root@"+h.address, script).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (l *lab) on(h *host, script string) string {
	l.Helper()
	out, err := l.try(h, "set -e; "+script)
	if err != nil {
		l.Fatalf("%s on %s failed: %v: %s", script, h.address, err, out)
	}
	return out
}

func (l *lab) send(h *host, from, to string) {
	l.Helper()
	l.local("scp", "-qrp", "-F", l.path("ssh_config"), from, "root@"+h.address+":"+to)
}

func (l *lab) showLogs() {
	for i, h := range l.hosts {
		script := "journalctl -q -u gausskit-member -n 15 -o cat | cut -c1-400; tail -n 5 /var/lib/gausskit/data.run/server.log"
		if i == 0 {
			script += "; gausskit status"
		}
		out, _ := l.try(h, script) // the host may be off
		l.Logf("%s:\n%s", h.address, out)
	}
}
