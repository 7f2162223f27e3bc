// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package deploytest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
)

// Hosts is a set of simulated hosts, and the Transport that reaches them. It is safe for concurrent use.
type Hosts struct {
	mu       sync.Mutex
	hosts    map[string]*host
	clusters map[string]*cluster
	changes  int // left until the crash; negative if none is due
}

type host struct {
	address   string
	isOff     bool
	lock      *session
	hasUser   bool
	installed string // the digest of the program
	file      string // the member file
	record    *agent.Record
	secrets   map[string][]byte
	dirs      map[string]bool
	hasData   bool
	pool      *agent.Pool

	manager  keys.Keys // what the manager runs with; nil if it is stopped
	server   keys.Keys // what the server has started with
	program  string    // of the manager
	instance int
}

// NewHosts returns bare hosts with 32 GiB of memory. They are in one subnet if their IP addresses differ only in the last byte.
func NewHosts(addresses ...string) *Hosts {
	h := &Hosts{hosts: map[string]*host{}, clusters: map[string]*cluster{}, changes: -1}
	for _, address := range addresses {
		h.hosts[address] = &host{address: address, secrets: map[string][]byte{}, dirs: map[string]bool{}}
	}
	return h
}

// CrashAfter lets n more requests change a host. The further changes of that run fail, as if it had been killed.
// A negative n cancels the crash.
func (h *Hosts) CrashAfter(n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changes = n
}

// PowerOff makes a host unreachable for good. Another member replaces a primary.
func (h *Hosts) PowerOff(address string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if one := h.hosts[address]; one != nil {
		one.isOff, one.manager = true, nil
	}
}

// Stop stops the servers of a cluster, as "gausskit stop" does. Members can then be added on shared storage.
func (h *Hosts) Stop(cluster string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.settle()
	if c := h.clusters[cluster]; c != nil {
		c.isStopped = true
	}
}

// Primary returns the name of a cluster's primary, or "".
func (h *Hosts) Primary(cluster string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.settle()
	if c := h.clusters[cluster]; c != nil {
		return c.primary
	}
	return ""
}

// MemberFile returns the text of a host's member file, or "".
func (h *Hosts) MemberFile(address string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if one := h.hosts[address]; one != nil {
		return one.file
	}
	return ""
}

// SetMemberFile replaces a host's member file, as an administrator might.
func (h *Hosts) SetMemberFile(address, text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if one := h.hosts[address]; one != nil {
		one.file = text
	}
}

// Open connects to the host whose address is the destination, after an optional "USER@". It ignores the command.
func (h *Hosts) Open(ctx context.Context, destination, _ string) (io.ReadWriteCloser, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	one := h.hosts[destination[strings.LastIndex(destination, "@")+1:]]
	if one == nil || one.isOff {
		return nil, fmt.Errorf("deploytest: no route to %s", destination)
	}
	near, far := net.Pipe()
	s := &session{Conn: near, all: h, host: one}
	s.served.Go(func() {
		defer far.Close()
		_ = agent.Serve(context.WithoutCancel(ctx), far, far, s) // the client sees the end of the connection
	})
	return s, nil
}

// session is a connection, and the agent at its other end.
type session struct {
	net.Conn
	*host
	all     *Hosts
	served  sync.WaitGroup
	digest  string // of the program that the run has sent
	crashed bool
}

func (s *session) Close() error {
	err := s.Conn.Close()
	s.served.Wait()
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	if s.lock == s {
		s.lock = nil
	}
	if s.crashed {
		s.all.changes = -1
	}
	return err
}

func (s *session) Abandon() {}

func (s *session) config() (keys.Keys, error) {
	if s.file == "" {
		return nil, nil
	}
	c, err := member.Parse(member.DefaultFile, []byte(s.file))
	if err != nil {
		return nil, err
	}
	return keys.Of(c), nil
}

func (s *session) Do(_ context.Context, r agent.Request, _ io.Reader) (reply agent.Reply, err error) {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.all.settle()
	switch r.Op {
	case agent.OpLock:
		if s.lock != nil {
			return agent.Reply{Busy: true}, errors.New("started by this test")
		}
		s.lock = s
	case agent.OpObserve:
		s.digest, reply.Facts = r.Text, s.observe(r.Text)
	case agent.OpDraft:
		reply.Keys, err = r.Draft.Keys()
	case agent.OpInspect:
		reply.Findings, err = s.inspect(r.Needs)
	case agent.OpMeasure:
	case agent.OpView:
		reply.View = s.view()
	case agent.OpRead:
		reply.Data = s.secrets[r.Text]
	default:
		s.crashed = s.all.changes == 0
		if s.crashed || s.lock != s {
			return reply, errors.New("deploytest: the run has crashed, or has not locked the host")
		}
		s.all.changes--
		err = s.change(r)
	}
	return reply, err
}

func (s *session) observe(digest string) agent.Facts {
	f := agent.Facts{
		Machine: "amd64", Memory: 32 << 30, Now: time.Now(), Networks: []string{s.address + "/24"}, Record: s.record, Pool: s.pool,
		Installed: s.installed == digest, Active: s.manager != nil, Enabled: true, Outdated: s.manager != nil && s.program != s.installed,
	}
	var err error
	if f.Config, err = s.config(); err != nil {
		f.Invalid = err.Error()
	}
	return f
}

func (s *session) inspect(n agent.Needs) (f agent.Findings, err error) {
	f = agent.Findings{Server: "simulated", HasData: s.hasData, Files: map[string]string{}}
	if s.hasUser {
		f.ID = 800
	}
	for _, dir := range n.Tablespaces {
		if !s.dirs[dir] {
			f.Directories = append(f.Directories, dir)
		}
	}
	for _, file := range n.Files {
		if content, ok := s.secrets[file]; ok && err == nil {
			f.Files[file], err = agent.Digest(strings.NewReader(strings.TrimSpace(string(content))))
		}
	}
	return f, err
}

func (s *session) change(r agent.Request) error {
	switch r.Op {
	case agent.OpRecord:
		s.record = r.Record
	case agent.OpPrepare:
		s.hasUser = true
	case agent.OpProvide:
		for _, dir := range r.Needs.Tablespaces {
			s.dirs[dir] = true
		}
	case agent.OpInstall:
		s.installed = s.digest
	case agent.OpWrite:
		s.secrets[r.Text] = r.Data
	case agent.OpInstance:
		return s.createInstance(r.Draft)
	case agent.OpRelist:
		s.pool = &agent.Pool{Instances: r.Args, Volumes: s.pool.Volumes, Programs: s.pool.Programs}
	case agent.OpConfigure, agent.OpStart:
		return s.start(r.Text)
	case agent.OpStop:
		return s.stop()
	case agent.OpRetire:
		s.file = ""
	case agent.OpErase:
		s.erase(r.Args)
	case agent.OpUninstall:
		s.installed = ""
		if len(r.Args) > 0 {
			s.record, s.secrets = nil, map[string][]byte{}
		}
	default:
		return s.operate(r)
	}
	return nil
}

func (s *session) createInstance(d *agent.Draft) error {
	if c := s.all.clusters[d.Cluster]; c != nil && !c.isStopped {
		return errors.New("a dssserver runs on another host")
	}
	s.hasData, s.pool = true, &agent.Pool{Volumes: d.Volumes, Programs: d.Programs}
	for _, peer := range d.Members {
		_, address, _ := strings.Cut(peer, "=")
		s.pool.Instances = append(s.pool.Instances, address)
	}
	return nil
}

func (s *session) start(text string) error {
	if text != "" {
		s.file = text
	}
	config, err := s.config()
	if err != nil {
		return err
	}
	if config == nil || !s.hasUser || s.installed == "" {
		return errors.New("the host lacks the member file, the user or gausskit")
	}
	for file := range config.Files() {
		if s.secrets[file] == nil {
			return fmt.Errorf("%s is missing", file)
		}
	}
	if s.manager == nil {
		s.server = config
	}
	s.manager, s.program = config, s.installed
	s.instance++
	return nil
}
