// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const (
	unchanged       = "#"
	connectPatience = 10 * time.Second // enough for several attempts of a standby
)

// replicates reports for each change of m1 whether the members exchange WAL and heartbeats, in both roles.
func (s *realServer) replicates(t *testing.T, changes []string) []bool {
	if !s.starts(t, unchanged) {
		t.Fatal("the server does not start")
	}
	pairs := []*pair{{realServer: s, t: t, role: "standby", peerRole: "primary"}, {realServer: s, t: t, role: "primary", peerRole: "standby"}}
	works := make([]bool, len(changes))
	for round, p := range pairs {
		p.create()
		for i, change := range changes {
			if round > 0 && !works[i] {
				continue
			}
			err := p.judge(change)
			works[i] = err == nil
			t.Logf("%s as %s: %v", change, p.role, err)
		}
		p.stopPeer()
	}
	return works
}

// pair restarts m1 with different files. m2 keeps running, unless a trial has damaged the pair.
type pair struct {
	*realServer
	t              *testing.T
	role, peerRole string
	peer           *process
}

// judge returns the failure that a change causes in a working pair.
func (p *pair) judge(change string) error {
	err := p.try(change)
	if err != nil && p.try(unchanged) != nil {
		p.create()
	}
	return err
}

// create starts with new data directories, and checks that the members replicate with correct files.
func (p *pair) create() {
	p.stopPeer()
	for _, member := range []string{"m1", "m2"} {
		dir := filepath.Join(p.dir, member)
		testkit.Must(p.t, os.RemoveAll(dir))
		testkit.Must(p.t, exec.Command("cp", "-a", filepath.Join(p.dir, "db"), dir).Run())
	}
	var started bool
	if p.peer, started = p.startMember("m2", p.peerRole, unchanged); !started {
		p.t.Fatalf("m2 does not start: %s", p.peer.failure())
	}
	if err := p.try(unchanged); err != nil {
		p.t.Fatalf("with correct files, m1 fails as %s: %v", p.role, err)
	}
}

func (p *pair) stopPeer() {
	if p.peer != nil {
		p.peer.kill()
	}
	p.peer = nil
}

func (p *pair) try(change string) error {
	p.peer.forget()
	m1, started := p.startMember("m1", p.role, change)
	defer m1.kill()
	name, primary, standby := "m1", m1, p.peer
	if p.role == "standby" {
		name, primary, standby = "m2", p.peer, m1
	}
	switch {
	case !started:
		return fmt.Errorf("no start: %s", m1.failure())
	case !standby.logs("streaming replication successfully connected", connectPatience):
		return fmt.Errorf("no connection: %s", standby.failure())
	case !primary.logs("Adding connection successed", connectPatience):
		return errors.New("no heartbeats")
	}
	end, err := p.query(name, change, "SELECT pg_current_xlog_location()")
	if err != nil {
		return err
	}
	return testkit.Retry(connectPatience, 100*time.Millisecond, func() error {
		replayed, err := p.query(name, change, "SELECT pg_xlog_location_diff(receiver_replay_location, '"+end+"') >= 0 FROM pg_stat_replication")
		if err == nil && replayed != "t" {
			err = fmt.Errorf("no replay up to %s", end)
		}
		return err
	})
}

func (p *pair) query(member, change, sql string) (string, error) {
	port := regexp.MustCompile(`(?m)^port = (\d+)`).FindStringSubmatch(pairFiles(change)[member+"/postgresql.conf"])[1]
	out, err := p.command(p.t.Context(), "gsql", "-h", filepath.Join(p.dir, member), "-p", port, "-d", "postgres", "-AtXc", sql).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

func (p *pair) startMember(member, role, change string) (server *process, started bool) {
	dir, all := filepath.Join(p.dir, member), pairFiles(change)
	p.write(p.t, files{member + "/postgresql.conf": all[member+"/postgresql.conf"], member + "/pg_hba.conf": all[member+"/pg_hba.conf"]})
	args := []string{"-D", dir, "-M", role}
	for _, setting := range []string{
		"unix_socket_directory=" + dir, "logging_collector=off", "shared_buffers=64MB", "cstore_buffers=16MB", "fsync=off", "wal_receiver_status_interval=1",
	} {
		args = append(args, "-c", setting)
	}
	server = start(p.t, p.command(p.t.Context(), "gaussdb", args...))
	return server, server.logs(map[string]string{"primary": ready, "standby": "entering standby mode"}[role], time.Minute)
}
