// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
)

// pods is a cluster whose members run as they do in Kubernetes: supervised, without root or a
// temporary directory, and with their files in a volume that root replaces through a symbolic link.
type pods struct {
	*site
	gauss string // the openGauss installation, or "" for PostgreSQL
	uid   int
	size  int // the number of members that the files list
	ports map[ha.MemberID]podPorts
	// files holds the secrets, and the variable parts of the member file.
	files map[string]string
}

type podPorts struct{ server, store, http int }

const podConfiguration = `cluster: orders
dataDir: %[1]s/data
watch: true
log: {server: true}
store: {embedded: {peers: [%[3]s], secret: {file: %[2]s/store}}}
http: {listen: '127.0.0.1:%[4]d'}
settings: {durability: {k: 1, quorum: true}}
`

func podName(i int) ha.MemberID { return ha.MemberID(fmt.Sprint("m", i+1)) }

// onBothEngines runs a test on three PostgreSQL members and on three openGauss members.
func onBothEngines(t *testing.T, test func(*pods)) {
	longtest.Skip(t, "starts real servers")
	if os.Getuid() != 0 {
		t.Skip("needs root to run members as another user")
	}
	program := fixture.Gausskit(t, fixture.Dir(t))
	t.Run("postgresql", func(t *testing.T) {
		fixture.Postgres(t)
		if found, _ := filepath.Glob("/usr/lib/*/libnss_wrapper.so"); len(found) == 0 {
			longtest.Missing(t, "nss_wrapper")
		}
		const unlisted = 1000654321
		test(newPods(t, program, "", unlisted))
	})
	t.Run("opengauss", func(t *testing.T) {
		home := filepath.Join(fixture.Dir(t), "app")
		must(t, gaussdbsim.InstallPlain(t.Context(), home))
		const nobody = 65534
		test(newPods(t, program, home, nobody))
	})
}

func newPods(t *testing.T, program, gauss string, uid int) *pods {
	s := &pods{site: &site{T: t, ctx: t.Context(), dir: fixture.Dir(t), program: program, members: map[ha.MemberID]*process{}},
		gauss: gauss, uid: uid, size: 3, ports: map[ha.MemberID]podPorts{}, files: map[string]string{
			"store": "the secret of the store", "replication": "Between_members1", "app": "Of_the_app1", "parameters": "work_mem: 5MB",
			"setup": "roles: [{name: app, password: {file: SECRETS/app}}], databases: [{name: orders, owner: app}]", "more": "",
		}}
	ports, err := freeport.Take(12, 1, 2)
	must(t, err)
	for i := range 4 {
		s.ports[podName(i)] = podPorts{ports[3*i], ports[3*i+1], ports[3*i+2]}
	}
	t.Cleanup(func() {
		for _, p := range s.members {
			if p.cmd != nil {
				_ = p.cmd.Process.Signal(syscall.SIGTERM) // Wait reports the result
			}
		}
		for name, p := range s.members {
			if p.cmd == nil {
				continue
			}
			if err := p.cmd.Wait(); err != nil || t.Failed() {
				t.Errorf("member %s exited with error %v; its output:\n%s", name, err, s.output(name))
			}
		}
	})
	for i := range s.size {
		s.add(podName(i))
	}
	t.Setenv("GAUSSKIT_NAME", "m1")
	t.Setenv("GAUSSKIT_ADDRESS", s.members["m1"].address)
	s.openAdmin()
	s.primary("", 2)
	s.awaitReady()
	return s
}

func (s *pods) add(name ha.MemberID) {
	volume := filepath.Join(s.dir, string(name))
	must(s, errors.Join(os.Mkdir(volume, 0o700), os.Chown(volume, s.uid, s.uid), os.Mkdir(volume+".secrets", 0o755)))
	s.members[name] = &process{file: volume + ".secrets/member.yaml", address: fmt.Sprint("127.0.0.1:", s.ports[name].server), data: volume + "/data"}
	s.deliver(name)
	s.run(name)
}

func (s *pods) run(name ha.MemberID) {
	p := s.members[name]
	out, err := os.OpenFile(filepath.Join(s.dir, string(name)+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	must(s, err)
	defer out.Close()
	p.cmd = exec.Command(s.program, "member", "--supervise", "-c", p.file)
	p.cmd.Env = []string{"GAUSSKIT_NAME=" + string(name), "GAUSSKIT_ADDRESS=" + p.address, "GAUSSKIT_DISK_ALARMS=off", "TMPDIR=/missing", "PATH=" + os.Getenv("PATH")}
	p.cmd.Stderr, p.cmd.Dir = out, "/"
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(s.uid), Gid: uint32(s.uid)}}
	must(s, p.cmd.Start())
}

func (s *pods) output(name ha.MemberID) string {
	text, err := os.ReadFile(filepath.Join(s.dir, string(name)+".log"))
	must(s, err)
	return string(text)
}

func (s *pods) awaitOutput(name ha.MemberID, text string) {
	s.Helper()
	s.eventually(fmt.Sprintf("%q in the log of %s", text, name), func() bool { return strings.Contains(s.output(name), text) })
}

func (s *pods) memberFile(name ha.MemberID) string {
	secrets := filepath.Dir(s.members[name].file)
	var stores, peers []string
	for i := range s.size {
		other := podName(i)
		stores = append(stores, fmt.Sprintf("'%s=127.0.0.1:%d'", other, s.ports[other].store))
		if other != name && s.gauss != "" {
			peers = append(peers, fmt.Sprintf("{name: %s, address: '127.0.0.1:%d'}", other, s.ports[other].server))
		}
	}
	text := fmt.Sprintf(podConfiguration, filepath.Dir(s.members[name].data), secrets, strings.Join(stores, ", "), s.ports[name].http)
	text += fmt.Sprintf("replication: {user: gausskit, password: {file: SECRETS/replication}, peers: [%s]}\nsetup: {%s}\n", strings.Join(peers, ", "), s.files["setup"])
	if s.gauss != "" {
		text += fmt.Sprintf("engine: opengauss\nserver: {programs: %s, parameters: {%s}, access: [host all app 127.0.0.1/32 sha256]}\n", s.gauss, s.files["parameters"])
	} else {
		text += fmt.Sprintf("server: {parameters: {shared_buffers: 16MB, log_statement: ddl, %s}, access: [host all app 127.0.0.1/32 scram-sha-256]}\n", s.files["parameters"])
	}
	return strings.ReplaceAll(text+s.files["more"], "SECRETS", secrets)
}

// deliver replaces the files of a member in one step, as a kubelet does.
func (s *pods) deliver(name ha.MemberID) {
	secrets := filepath.Dir(s.members[name].file)
	next, err := os.MkdirTemp(secrets, "..version")
	must(s, errors.Join(err, os.Chmod(next, 0o755)))
	files := maps.Clone(s.files)
	files["member.yaml"] = s.memberFile(name)
	for file, text := range files {
		must(s, errors.Join(os.WriteFile(filepath.Join(next, file), []byte(text), 0o440), os.Chown(filepath.Join(next, file), 0, s.uid)))
		if err := os.Symlink("..data/"+file, filepath.Join(secrets, file)); !errors.Is(err, os.ErrExist) {
			must(s, err)
		}
	}
	must(s, errors.Join(os.Symlink(next, secrets+"/..new"), os.Rename(secrets+"/..new", secrets+"/..data")))
}

func (s *pods) deliverAll() {
	for name := range s.members {
		s.deliver(name)
	}
}

func (s *pods) awaitReady() {
	s.Helper()
	for name := range s.members {
		s.eventually("the readiness of "+string(name), func() bool {
			r, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/readiness?store=true", s.ports[name].http))
			if err != nil {
				return false
			}
			_, err = io.Copy(io.Discard, r.Body)
			return errors.Join(err, r.Body.Close()) == nil && r.StatusCode == http.StatusOK
		})
	}
}

// login opens a session of the role app on a member.
func (s *pods) login(name ha.MemberID, database, password string) (*pgx.Conn, error) {
	at := fmt.Sprintf("host=127.0.0.1 port=%d user=app password=%s dbname=%s sslmode=disable connect_timeout=5", s.ports[name].server, password, database)
	if s.gauss != "" {
		return gausspgx.Connect(s.ctx, at)
	}
	return pgx.Connect(s.ctx, at)
}

// keepWriting writes in one session until the returned function is called. That function fails the
// test if a write has failed.
func (s *pods) keepWriting(primary ha.MemberID) (stop func()) {
	conn, err := s.login(primary, "orders", s.files["app"])
	must(s, err)
	_, err = conn.Exec(s.ctx, "CREATE TABLE IF NOT EXISTS w (n int)")
	must(s, err)
	ctx, cancel := context.WithCancel(s.ctx)
	result := make(chan error, 1)
	var longest time.Duration
	go func() {
		var err error
		for ; err == nil && (longest == 0 || ctx.Err() == nil); <-time.After(20 * time.Millisecond) {
			began := time.Now()
			_, err = conn.Exec(s.ctx, "INSERT INTO w VALUES (1)")
			longest = max(longest, time.Since(began))
		}
		result <- errors.Join(err, conn.Close(s.ctx))
	}()
	return func() {
		s.Helper()
		cancel()
		must(s, <-result)
		s.Logf("the longest write took %v", longest)
	}
}

// child returns the process ID of the supervisor's child with the given first argument, or 0.
func (s *pods) child(name ha.MemberID, argument string) int {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", s.members[name].cmd.Process.Pid))
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have ended
		for word := range strings.FieldsSeq(string(text)) {
			if line, _ := os.ReadFile("/proc/" + word + "/cmdline"); strings.Contains(string(line), "\x00"+argument+"\x00") {
				pid, _ := strconv.Atoi(word)
				return pid
			}
		}
	}
	return 0
}

// replaceManager signals a member's manager, and waits for the next one.
func (s *pods) replaceManager(name ha.MemberID, how syscall.Signal) {
	s.Helper()
	old := s.child(name, "member")
	if old == 0 {
		s.Fatalf("found no manager of %s", name)
	}
	must(s, syscall.Kill(old, how))
	s.eventually("a new manager", func() bool { now := s.child(name, "member"); return now != 0 && now != old })
	s.awaitReady()
}

// TestSupervisedMembers changes files, kills managers and adds a member during writes.
func TestSupervisedMembers(t *testing.T) {
	onBothEngines(t, func(s *pods) {
		primary := s.primary("", 2)
		server, stop := s.serverPID(primary), s.keepWriting(primary)

		s.files["parameters"] = "work_mem: 6MB, log_connections: on"
		s.deliverAll()
		s.eventually("the new work_mem", func() bool {
			conn, err := s.login(primary, "orders", s.files["app"])
			must(s, err)
			defer conn.Close(s.ctx)
			var is string
			must(s, conn.QueryRow(s.ctx, "SHOW work_mem").Scan(&is))
			return is == "6MB"
		})
		s.awaitOutput(primary, "\tserver\t")

		s.files["more"] = "noSuchKey: 1\n"
		s.deliver(primary)
		s.replaceManager(primary, syscall.SIGKILL)
		s.awaitOutput(primary, "running with its previous contents")
		s.files["more"] = ""
		s.deliver(primary)
		s.replaceManager(primary, syscall.SIGUSR1)

		s.size = 4
		s.deliverAll()
		for name := range s.members {
			s.awaitOutput(name, "as soon as the majority can spare it")
		}
		s.add("m4")
		s.primary("", 3)
		s.awaitReady()
		stop()
		if now := s.primary("", 3); now != primary || s.serverPID(primary) != server {
			s.Errorf("%s is primary with server %d, want %s with server %d", now, s.serverPID(now), primary, server)
		}
		if s.gauss != "" {
			text, err := os.ReadFile(filepath.Join(s.members[primary].data, "postgresql.conf"))
			if channel := fmt.Sprint("remoteport=", s.ports["m4"].server+1); err != nil || !strings.Contains(string(text), channel) {
				s.Errorf("the primary's configuration lacks %s: %v", channel, err)
			}
		}
		log := s.output(primary)
		if n := strings.Count(log, "CREATE TABLE IF NOT EXISTS w"); s.gauss == "" && n != 1 {
			s.Errorf("the manager's log has a line of the server %d times, want once", n)
		}
		if strings.Contains(log, "world-readable") {
			s.Error("the manager warns about a secret that only its group can read")
		}
	})
}

// TestSupervisorEndsOnAnInvalidFile verifies that a mistake in the first file is not retried.
func TestSupervisorEndsOnAnInvalidFile(t *testing.T) {
	longtest.Skip(t, "builds the command")
	dir := fixture.Dir(t)
	file := filepath.Join(dir, filepath.Base(member.DefaultFile))
	must(t, os.WriteFile(file, []byte("noSuchKey: 1\n"), 0o600))
	out, err := exec.CommandContext(t.Context(), fixture.Gausskit(t, dir), "member", "--supervise", "-c", file).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 2 || strings.Count(string(out), "noSuchKey") != 1 {
		t.Errorf("the supervisor ended with %v and printed %s, want status 2 and one error", err, out)
	}
}
