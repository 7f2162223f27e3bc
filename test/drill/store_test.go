// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

// store is the cluster's store: either the embedded one, or a single etcd server that is operated with
// etcdctl.
type store struct {
	c          *cluster
	host       *fixture.Host
	embedded   bool
	generation atomic.Int32 // counts etcd replacements; each one gets its own ports and directory
	started    atomic.Int64 // Unix nanoseconds of the last event that made etcd extend its leases
	process    *fixture.Process
}

func (s *store) url(offset int) string {
	return fmt.Sprintf("http://%s:%d", s.host.Addr, 20000+2*int(s.generation.Load())+offset)
}

func (s *store) endpoint() string { return s.url(0) }

func (s *store) dir() string { return s.c.Path(fmt.Sprint("etcd", s.generation.Load())) }

// identity returns the flags that etcd and "etcdctl snapshot restore" share.
func (s *store) identity() []string {
	return []string{"--name=e", "--data-dir=" + s.dir(), "--initial-cluster=e=" + s.url(1), "--initial-advertise-peer-urls=" + s.url(1)}
}

// choose switches the operator and new member files to the embedded store, or to an empty etcd at a new
// address. It does not stop the previous store.
func (s *store) choose(embedded bool) {
	if s.embedded = embedded; !embedded {
		s.generation.Add(1)
		s.start()
	}
	s.publish()
}

// section returns the value of the key "store" in a member file.
func (s *store) section() string {
	if !s.embedded {
		return fmt.Sprintf("{endpoints: [%q]}", s.endpoint())
	}
	var peers []string
	for _, h := range s.c.members() {
		peers = append(peers, h.Name+"="+h.Addr)
	}
	return fmt.Sprintf("{embedded: {peers: [%s], secret: {file: %s}, electionTimeout: 1s}}", strings.Join(peers, ", "), s.c.Path("store-secret"))
}

// publish replaces the file with which the operator's commands find the store.
func (s *store) publish() {
	path := s.c.operator.File
	s.c.WriteFile(path+".new", "cluster: orders\nstore: "+s.section()+"\n", 0o600)
	s.c.Must(os.Rename(path+".new", path))
}

// mayElect records an event after which the embedded store may elect a leader, which extends all leases.
func (s *store) mayElect() {
	if s.embedded {
		s.started.Store(time.Now().UnixNano())
	}
}

// start starts the external etcd. The embedded store starts with the members.
func (s *store) start() {
	if s.embedded {
		return
	}
	s.c.logf("start etcd at %s", s.endpoint())
	if _, err := os.Stat(s.dir()); err == nil {
		s.started.Store(time.Now().UnixNano())
	}
	cmd := s.host.Command(context.Background(), "etcd", append(s.identity(), "--listen-peer-urls="+s.url(1),
		"--listen-client-urls="+s.endpoint(), "--advertise-client-urls="+s.endpoint(), "--quota-backend-bytes=33554432")...)
	s.process = s.c.Spawn(cmd, s.c.Path("etcd.log"))
	s.c.Await("etcd", func() error { _, err := s.ctl("", "get", "probe"); return err })
}

// extendsLeases reports whether etcd still lists managers that died while etcd was down. At
// startup, etcd gives every stored lease a full TTL. The status is read only from the store, so it
// still shows those managers as running.
func (s *store) extendsLeases() bool {
	return time.Since(time.Unix(0, s.started.Load())) < s.c.bounds.leaseExtension
}

// kill stops the external etcd. The embedded store stops with the hosts.
func (s *store) kill() {
	if s.embedded {
		return
	}
	s.c.logf("kill etcd")
	s.c.Must(s.process.Process.Kill())
	<-s.process.Exited
}

func (s *store) erase() {
	s.c.logf("erase the data of etcd")
	s.c.Must(os.RemoveAll(s.dir()))
}

func (s *store) snapshot() {
	if s.embedded {
		return
	}
	s.c.logf("save a snapshot of etcd")
	s.mustCtl("snapshot", "save", s.c.Path("snapshot.db"))
}

func (s *store) restore() {
	s.erase()
	s.c.logf("restore the snapshot of etcd")
	s.mustCtl(append([]string{"snapshot", "restore", s.c.Path("snapshot.db")}, s.identity()...)...)
}

// fill writes another application's data until etcd exceeds its quota.
func (s *store) fill() {
	s.c.logf("fill etcd")
	for i := range 1000 {
		if _, err := s.ctl(strings.Repeat("x", 1<<20), "put", "/other/"+strconv.Itoa(i)); err != nil && strings.Contains(err.Error(), "space exceeded") {
			return
		}
	}
	s.c.Fatal("etcd does not reach its quota")
}

// reclaim follows etcd's procedure for an exceeded quota.
func (s *store) reclaim() {
	s.c.logf("reclaim the space of etcd")
	var reply struct{ Header struct{ Revision int64 } }
	s.c.Must(json.Unmarshal([]byte(s.mustCtl("del", "--prefix", "/other/", "-w", "json")), &reply))
	s.mustCtl("compact", "--physical", strconv.FormatInt(reply.Header.Revision, 10))
	s.mustCtl("defrag")
	s.mustCtl("alarm", "disarm")
}

func (s *store) ctl(input string, args ...string) (string, error) {
	cmd := exec.Command("etcdctl", append(args, "--endpoints="+s.endpoint(), "--command-timeout=30s")...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("etcdctl %s: %w: %s", args[0], err, exit.Stderr)
	}
	return string(out), err
}

func (s *store) mustCtl(args ...string) string {
	out, err := s.ctl("", args...)
	s.c.Must(err)
	return out
}
