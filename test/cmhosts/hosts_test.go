// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package cmhosts_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/etcdtest"
)

const (
	cluster  = "shop"
	patience = 60 * time.Second // timeout for waits; only a failing test reaches it
)

// site is one test's cluster, which has its own key prefix in the shared etcd server.
type site struct {
	etcd     *etcdtest.Server
	prefix   string // key prefix
	dss, dms *cmagent.Group
}

func newSite(t *testing.T) *site {
	t.Helper()
	if shared.skip != "" {
		t.Skip(shared.skip)
	}
	s := &site{etcd: server(t), prefix: t.Name()}
	store, err := etcd.Open(t.Context(), etcd.Config{Endpoints: s.etcd.Endpoints(), Prefix: s.prefix})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	for resource, g := range map[string]**cmagent.Group{cmagent.ResourceDSS: &s.dss, cmagent.ResourceDMS: &s.dms} {
		if *g, err = cmagent.NewGroup(store, cluster, resource); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// host simulates a machine with a GAUSSHOME, an agent and a network path to etcd.
type host struct {
	t       *testing.T
	site    *site
	id      uint32 // instance ID; add 6001 for the DMS instance
	dir     string
	network *etcdtest.Proxy
	agent   *process
}

// host creates a machine whose instances are cluster members.
func (s *site) host(t *testing.T, id uint32) *host {
	t.Helper()
	dir, err := os.MkdirTemp("", "cm") // short, for Unix socket paths
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	for _, d := range []string{"bin", "log/cm"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	h := &host{t: t, site: s, id: id, dir: dir}
	if h.network, err = etcdtest.NewProxy(s.etcd.Addr()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.network.Close)
	for g, offset := range map[*cmagent.Group]uint32{s.dss: 0, s.dms: cmagent.DMSOffset} {
		x := cmagent.Instance{Node: id + 1, CMInstance: 20001 + id, ID: id + offset, Status: cmagent.StatusOnline}
		if err := g.Admit(t.Context(), x); err != nil {
			t.Fatal(err)
		}
	}
	h.start()
	return h
}

// start starts the agent.
func (h *host) start() {
	h.t.Helper()
	h.agent = h.run("agent", "http://"+h.network.Addr(), h.site.prefix, fmt.Sprint(h.id))
}

func (h *host) run(role string, args ...string) *process {
	h.t.Helper()
	p, err := start(h.dir, role, args...)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { p.kill() })
	return p
}

// gaussdb starts a program that acts as a DMS instance, and waits until it has received an instance
// list.
func (h *host) gaussdb() *member {
	h.t.Helper()
	m := &member{h.run("member", shared.library, cmagent.ResourceDMS, fmt.Sprint(h.id+cmagent.DMSOffset)), h.t}
	m.until("a list", func(l list) bool { return l.Version > 0 })
	return m
}

// process is a child process that runs the test binary as an agent or as a CM client.
type process struct {
	cmd    *exec.Cmd
	in     io.WriteCloser
	out    *bufio.Reader
	stderr bytes.Buffer
}

// start starts a process and waits until it reports that it is ready.
func start(home, role string, args ...string) (*process, error) {
	p := &process{cmd: exec.Command("/proc/self/exe", args...)}
	p.cmd.Env = append(os.Environ(), envRole+"="+role, "GAUSSHOME="+home, "GAUSSLOG="+filepath.Join(home, "log"))
	p.cmd.Stderr = &p.stderr
	out, err := p.cmd.StdoutPipe()
	if err == nil {
		p.in, err = p.cmd.StdinPipe()
	}
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	p.out = bufio.NewReader(out)
	if _, err := p.out.ReadString('\n'); err != nil {
		p.kill()
		return nil, fmt.Errorf("%s %v: %w: %s", role, args, err, p.stderr.String())
	}
	return p, nil
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may already have exited
	_ = p.cmd.Wait()         // killed
}

func (p *process) freeze(t *testing.T) { p.signal(t, syscall.SIGSTOP) }

func (p *process) thaw(t *testing.T) { p.signal(t, syscall.SIGCONT) }

func (p *process) signal(t *testing.T, s syscall.Signal) {
	t.Helper()
	if err := p.cmd.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
}

// member is a program that uses the CM library.
type member struct {
	*process
	t *testing.T
}

// ask sends a command to the child process and returns the reply. The obey function defines the
// commands.
func (m *member) ask(words ...string) string {
	m.t.Helper()
	answer, err := m.tell(words...)()
	if err != nil {
		m.t.Fatal(err)
	}
	return answer
}

// tell sends a command and returns a function that waits for the reply.
func (m *member) tell(words ...string) func() (string, error) {
	_, err := fmt.Fprintln(m.in, strings.Join(words, "\t"))
	return func() (string, error) {
		if err != nil {
			return "", err
		}
		answer, err := m.out.ReadString('\n')
		if err != nil {
			return "", fmt.Errorf("%v: %w: %s", words, err, m.stderr.String())
		}
		return strings.TrimSpace(answer), nil
	}
}

// expect runs a command and checks the reply.
func (m *member) expect(want string, words ...string) {
	m.t.Helper()
	if got := m.ask(words...); got != want {
		m.t.Fatalf("%v: %s, want %s", words, got, want)
	}
}

// eventually repeats a command until the reply equals want. Every earlier reply must be one of the
// allowed replies.
func (m *member) eventually(want string, allowed []string, words ...string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	for {
		got := m.ask(words...)
		if got == want {
			return
		}
		ok := false
		for _, a := range allowed {
			ok = ok || got == a
		}
		if !ok || ctx.Err() != nil {
			m.t.Fatalf("%v: %s, want %s", words, got, want)
		}
	}
}

// list is the result of CmGetResStats.
type list struct {
	Version   uint64 `json:"version"`
	Resource  string `json:"res_name"`
	Count     int    `json:"inst_count"`
	Instances []struct {
		Node   uint32 `json:"node_id"`
		CM     uint32 `json:"cm_instance_id"`
		ID     uint32 `json:"res_instance_id"`
		Member uint32 `json:"is_work_member"`
		Status uint32 `json:"status"`
	} `json:"inst_status"`
}

func (m *member) list() list {
	m.t.Helper()
	var l list
	if text := m.ask("stats"); text != "" {
		if err := json.Unmarshal([]byte(text), &l); err != nil {
			m.t.Fatalf("cannot decode the list %s: %v", text, err)
		}
	}
	return l
}

// until waits until the library's instance list satisfies want.
func (m *member) until(what string, want func(list) bool) (l list) {
	m.t.Helper()
	if !testkit.Poll(patience, func() bool { l = m.list(); return want(l) }) {
		m.t.Fatalf("timed out waiting for %s; the list is %+v", what, l)
	}
	return l
}
