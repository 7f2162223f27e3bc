// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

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

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/test/fixture"
)

// pods is a cluster whose members run as they do in Kubernetes: supervised, without root or a
// temporary directory, and with their files in a volume that root replaces through a symbolic link.
type pods struct {
	*site
	gauss string // the openGauss installation, or "" for PostgreSQL
	uid   int
	size  int                 // the number of members that the files list
	ports map[string]podPorts // by member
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

func podName(i int) string { return fmt.Sprint("m", i+1) }

// onBothEngines runs a test on three PostgreSQL members and on three openGauss members, which are simulated unless GAUSSHOME is set.
func onBothEngines(t *testing.T, test func(*pods)) {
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
		home := os.Getenv("GAUSSHOME")
		if !fixture.HasOpenGauss() {
			home = filepath.Join(fixture.Dir(t), "app")
			if err := gaussdbsim.InstallPlain(t.Context(), home); err != nil {
				t.Fatal(err)
			}
		}
		const nobody = 65534
		test(newPods(t, program, home, nobody))
	})
}

func newPods(t *testing.T, program, gauss string, uid int) *pods {
	s := &pods{site: &site{Lab: fixture.NewLab(t)},
		gauss: gauss, uid: uid, size: 3, ports: map[string]podPorts{}, files: map[string]string{
			"store": "the secret of the store", "replication": "Between_members1", "app": "Of_the_app1", "parameters": "work_mem: 5MB",
			"setup": "roles: [{name: app, password: {file: SECRETS/app}}], databases: [{name: orders, owner: app}]", "more": "",
		}}
	ports, err := freeport.Take(12, 1, 2)
	s.Must(err)
	for i := range 4 {
		s.ports[podName(i)] = podPorts{ports[3*i], ports[3*i+1], ports[3*i+2]}
	}
	s.Launch = func(h *host) *exec.Cmd {
		cmd := exec.Command(program, "member", "--supervise", "-c", h.File)
		cmd.Env = []string{"GAUSSKIT_NAME=" + h.Name, "GAUSSKIT_ADDRESS=" + h.Address(), "GAUSSKIT_DISK_ALARMS=off", "TMPDIR=/missing", "PATH=" + os.Getenv("PATH")}
		cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(uid)}}
		return cmd
	}
	t.Cleanup(func() { s.Stop(syscall.SIGTERM, s.Hosts...) })
	for range s.size {
		s.add()
	}
	t.Setenv("GAUSSKIT_NAME", "m1")
	t.Setenv("GAUSSKIT_ADDRESS", s.Hosts[0].Address())
	s.openAdmin(s.Hosts[0])
	s.primary(nil, 2)
	s.awaitReady()
	return s
}

// add starts the next member.
func (s *pods) add() *host {
	h := s.AddLocalHost(s.ports[podName(len(s.Hosts))].server)
	s.Must(errors.Join(os.Chmod(h.Dir, 0o700), os.Chown(h.Dir, s.uid, s.uid), os.Mkdir(h.Dir+".secrets", 0o755)))
	h.File = h.Dir + ".secrets/member.yaml"
	s.deliver(h)
	s.Start(h)
	return h
}

func (s *pods) awaitOutput(h *host, text string) {
	s.Helper()
	s.Until(fmt.Sprintf("%q in the log of %s", text, h), func() bool { return strings.Contains(s.ReadFile(h.Log), text) })
}

func (s *pods) memberFile(h *host) string {
	secrets := filepath.Dir(h.File)
	var stores, peers []string
	for i := range s.size {
		other := podName(i)
		stores = append(stores, fmt.Sprintf("'%s=127.0.0.1:%d'", other, s.ports[other].store))
		if other != h.Name && s.gauss != "" {
			peers = append(peers, fmt.Sprintf("{name: %s, address: '127.0.0.1:%d'}", other, s.ports[other].server))
		}
	}
	text := fmt.Sprintf(podConfiguration, h.Dir, secrets, strings.Join(stores, ", "), s.ports[h.Name].http)
	text += fmt.Sprintf("replication: {user: gausskit, password: {file: SECRETS/replication}, peers: [%s]}\nsetup: {%s}\n", strings.Join(peers, ", "), s.files["setup"])
	if s.gauss != "" {
		text += fmt.Sprintf("engine: opengauss\nserver: {programs: %s, parameters: {%s}, access: [host all app 127.0.0.1/32 sha256]}\n", s.gauss, s.files["parameters"])
	} else {
		text += fmt.Sprintf("server: {parameters: {shared_buffers: 16MB, log_statement: ddl, %s}, access: [host all app 127.0.0.1/32 scram-sha-256]}\n", s.files["parameters"])
	}
	return strings.ReplaceAll(text+s.files["more"], "SECRETS", secrets)
}

// deliver replaces the files of a member in one step, as a kubelet does.
func (s *pods) deliver(h *host) {
	secrets := filepath.Dir(h.File)
	next, err := os.MkdirTemp(secrets, "..version")
	s.Must(errors.Join(err, os.Chmod(next, 0o755)))
	files := maps.Clone(s.files)
	files["member.yaml"] = s.memberFile(h)
	for file, text := range files {
		s.Must(errors.Join(os.WriteFile(filepath.Join(next, file), []byte(text), 0o440), os.Chown(filepath.Join(next, file), 0, s.uid)))
		if err := os.Symlink("..data/"+file, filepath.Join(secrets, file)); !errors.Is(err, os.ErrExist) {
			s.Must(err)
		}
	}
	s.Must(errors.Join(os.Symlink(next, secrets+"/..new"), os.Rename(secrets+"/..new", secrets+"/..data")))
}

func (s *pods) deliverAll() {
	for _, h := range s.Hosts {
		s.deliver(h)
	}
}

// announceMember adds a member to the files, and waits until the running store nodes know it.
func (s *pods) announceMember() {
	s.Helper()
	s.size++
	s.deliverAll()
	for _, h := range s.Hosts {
		s.Until("the new peers on "+h.Name, func() bool {
			return strings.Contains(s.ReadFile(h.Data+".store/store.log"), "applied the new list of peers")
		})
	}
}

func (s *pods) awaitReady() {
	s.Helper()
	for _, h := range s.Hosts {
		s.Until("the readiness of "+h.Name, func() bool {
			r, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/readiness?store=true", s.ports[h.Name].http))
			if err != nil {
				return false
			}
			_, err = io.Copy(io.Discard, r.Body)
			return errors.Join(err, r.Body.Close()) == nil && r.StatusCode == http.StatusOK
		})
	}
}

// login opens a session of the role app on a member.
func (s *pods) login(h *host, database, password string) (*pgx.Conn, error) {
	at := fmt.Sprintf("host=127.0.0.1 port=%d user=app password=%s dbname=%s sslmode=disable connect_timeout=5", s.ports[h.Name].server, password, database)
	if s.gauss != "" {
		return gausspgx.Connect(s.Context(), at)
	}
	return pgx.Connect(s.Context(), at)
}

// keepWriting writes in one session until the returned function is called. That function fails the
// test if a write has failed.
func (s *pods) keepWriting(primary *host) (stop func()) {
	conn, err := s.login(primary, "orders", s.files["app"])
	s.Must(err)
	_, err = conn.Exec(s.Context(), "CREATE TABLE IF NOT EXISTS w (n int)")
	s.Must(err)
	insert := func(_ context.Context, n int64) error {
		_, err := conn.Exec(s.Context(), "INSERT INTO w VALUES ($1)", n) // stop must not interrupt it
		return err
	}
	w := rowtest.NewGroup(s.Context())
	s.Cleanup(w.Stop)
	s.Must(w.Write(s.Context(), insert))
	w.Go(20*time.Millisecond, insert)
	return func() {
		s.Helper()
		w.Stop()
		s.Must(w.Err())
		s.Must(conn.Close(s.Context()))
		s.Logf("the longest gap between two writes was %v", w.Gap())
	}
}

// child returns the process ID of the supervisor's child with the given first argument, or 0.
func (s *pods) child(h *host, argument string) int {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", h.Manager.Process.Pid))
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
func (s *pods) replaceManager(h *host, how syscall.Signal) {
	s.Helper()
	old := s.child(h, "member")
	if old == 0 {
		s.Fatalf("found no manager of %s", h)
	}
	s.Must(syscall.Kill(old, how))
	s.Until("a new manager", func() bool { now := s.child(h, "member"); return now != 0 && now != old })
	s.awaitReady()
}

// TestSupervisedMembers changes files, kills managers and adds a member during writes.
func TestSupervisedMembers(t *testing.T) {
	onBothEngines(t, func(s *pods) {
		primary := s.primary(nil, 2)
		server, stop := s.ServerPID(primary), s.keepWriting(primary)

		s.files["parameters"] = "work_mem: 6MB, log_connections: on"
		s.deliverAll()
		s.Until("the new work_mem", func() bool {
			conn, err := s.login(primary, "orders", s.files["app"])
			s.Must(err)
			defer conn.Close(s.Context())
			var is string
			s.Must(conn.QueryRow(s.Context(), "SHOW work_mem").Scan(&is))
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

		s.announceMember()
		s.add()
		s.primary(nil, 3)
		s.awaitReady()
		stop()
		if now := s.primary(nil, 3); now != primary || s.ServerPID(primary) != server {
			s.Errorf("%s is primary with server %d, want %s with server %d", now, s.ServerPID(now), primary, server)
		}
		if s.gauss != "" {
			text, err := os.ReadFile(filepath.Join(primary.Data, "postgresql.conf"))
			if channel := fmt.Sprint("remoteport=", s.ports["m4"].server+1); err != nil || !strings.Contains(string(text), channel) {
				s.Errorf("the primary's configuration lacks %s: %v", channel, err)
			}
		}
		log := s.ReadFile(primary.Log)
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
	l := fixture.NewLab(t)
	file := l.Path(filepath.Base(member.DefaultFile))
	l.WriteFile(file, "noSuchKey: 1\n", 0o600)
	out, err := exec.CommandContext(t.Context(), fixture.Gausskit(t, l.Dir), "member", "--supervise", "-c", file).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 2 || strings.Count(string(out), "noSuchKey") != 1 {
		t.Errorf("the supervisor ended with %v and printed %s, want status 2 and one error", err, out)
	}
}
