// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
)

// onSocket runs statements as the superuser on a host's server, and returns the last value.
func (l *lab) onSocket(h *host, statements string) (value string) {
	l.Helper()
	conn, err := pgx.Connect(l.Context(), "user=postgres dbname=orders host="+filepath.Join(h.dir, "data.run"))
	must(l, err)
	defer conn.Close(l.Context())
	results, err := conn.PgConn().Exec(l.Context(), statements).ReadAll()
	must(l, err)
	for _, r := range results {
		for _, row := range r.Rows {
			value = string(row[0])
		}
	}
	return value
}

func (l *lab) clusterStatus(h *host) (s ha.ClusterStatus) {
	l.Helper()
	out, _ := l.run(h, "status", "-o", "json")
	must(l, json.Unmarshal([]byte(out), &s))
	return s
}

func (l *lab) allBut(h *host) []*host {
	return slices.DeleteFunc(slices.Clone(l.hosts), func(other *host) bool { return other == h })
}

func (l *lab) wantNoServer(hosts ...*host) {
	l.Helper()
	for _, h := range hosts {
		if files, _ := filepath.Glob(filepath.Join(h.dir, "data", "postmaster.pid")); files != nil {
			l.Fatalf("the server of %s is running or was not shut down cleanly", h.name)
		}
	}
}

// TestStopAndStartACluster follows docs/operate/operations.md#stop-and-start-a-cluster with the embedded store.
func TestStopAndStartACluster(t *testing.T) {
	for name, durability := range map[string]string{"quorum": "{k: 1, quorum: true}", "lease": "{k: 1}"} {
		t.Run(name, func(t *testing.T) {
			if l := newLab(t); l != nil {
				l.create("{k: 1, quorum: true}", durability)
				l.stopAndStart()
			}
		})
	}
}

func (l *lab) stopAndStart() {
	primary := l.whole()
	a, b := l.allBut(primary)[0], l.allBut(primary)[1]
	l.onSocket(primary, "CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 100)")
	timeline := l.clusterStatus(a).Reign.Timeline
	start := func(after string) {
		l.Helper()
		l.await(a, 0, primary.name+" is the primary", "start", "-y")
		l.verify(after)
		s, rows := l.clusterStatus(a), l.onSocket(primary, "SELECT count(*) FROM cache")
		if s.Pause != nil || s.Reign.Timeline != timeline || rows != "100" {
			l.Fatalf("%s: pause %+v, timeline %d, %s unlogged rows; want no pause, timeline %d and 100 rows", after, s.Pause, s.Reign.Timeline, rows, timeline)
		}
	}

	l.expect(a, 0, primary.name+" is the primary", "start", "-y")
	l.expect(a, 0, "the cluster is stopped", "stop", "-y", "--reason", "power maintenance")
	l.wantNoServer(l.hosts...)
	l.expect(a, 7, "[cluster-stopped", "status", "--check")
	l.expect(a, 3, "run gausskit start", "resume", "-y")
	l.expect(a, 3, "run gausskit start", "failover", "-y")
	start("a stop and a start")

	// The managers finish a stop whose command has timed out. Then the hosts go down in different ways.
	postmaster, err := strconv.Atoi(l.onSocket(primary, `SELECT split_part(pg_read_file('postmaster.pid'), E'\n', 1)`))
	must(l, err)
	must(l, syscall.Kill(postmaster, syscall.SIGSTOP))
	l.await(a, 5, "waiting for the servers", "stop", "-y", "--timeout", "1s")
	must(l, syscall.Kill(postmaster, syscall.SIGCONT))
	l.expect(b, 0, "the cluster is stopped", "stop", "-y")
	must(l, primary.end(syscall.SIGTERM))
	primary.Unplug(l.T)
	primary.CutPower(l.T)
	l.powerOff(a, b)
	l.boot(b, a)
	l.await(a, 0, "no manager is running on "+primary.name, "stop", "-y")
	l.wantNoServer(l.hosts...)
	l.await(a, 5, "waits for "+primary.name, "start", "-y", "--timeout", "2s")
	l.boot(primary)
	start("all hosts were rebooted")

	l.powerOff(b)
	l.await(a, 0, "no manager is running on "+b.name, "stop", "-y")
	l.wantNoServer(primary, a)
	start("a standby was down")
	l.boot(b)
	l.replicating(l.hosts...)
}
