// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"encoding/json"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
)

// onSocket runs statements as the superuser on a host's server, and returns the last value.
func (l *lab) onSocket(h *host, statements string) (value string) {
	l.Helper()
	conn, err := pgx.Connect(l.Context(), "user=postgres dbname=orders host="+filepath.Join(h.Dir, "data.run"))
	l.Must(err)
	defer conn.Close(l.Context())
	results, err := conn.PgConn().Exec(l.Context(), statements).ReadAll()
	l.Must(err)
	for _, r := range results {
		for _, row := range r.Rows {
			value = string(row[0])
		}
	}
	return value
}

func (l *lab) clusterStatus(h *host) (s ha.ClusterStatus) {
	l.Helper()
	out, _ := l.Gausskit(h, "status", "-o", "json")
	l.Must(json.Unmarshal([]byte(out), &s))
	return s
}

func (l *lab) wantNoServer(hosts ...*host) {
	l.Helper()
	for _, h := range hosts {
		if files, _ := filepath.Glob(filepath.Join(h.Data, "postmaster.pid")); files != nil {
			l.Fatalf("the server of %s is running or was not shut down cleanly", h.Name)
		}
	}
}

// TestStopAndStartACluster follows docs/operate/stop-start.md with the embedded store.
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
	a, b := l.Others(primary)[0], l.Others(primary)[1]
	l.onSocket(primary, "CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 100)")
	timeline := l.clusterStatus(a).Reign.Timeline
	start := func(after string) {
		l.Helper()
		l.AwaitOutput(a, 0, primary.Name+" is the primary", "start", "-y")
		l.verify(after)
		s, rows := l.clusterStatus(a), l.onSocket(primary, "SELECT count(*) FROM cache")
		if s.Pause != nil || s.Reign.Timeline != timeline || rows != "100" {
			l.Fatalf("%s: pause %+v, timeline %d, %s unlogged rows; want no pause, timeline %d and 100 rows", after, s.Pause, s.Reign.Timeline, rows, timeline)
		}
	}

	l.Expect(a, 0, primary.Name+" is the primary", "start", "-y")
	l.Expect(a, 0, "the cluster is stopped", "stop", "-y", "--reason", "power maintenance")
	l.wantNoServer(l.Hosts...)
	l.Expect(a, 7, "[cluster-stopped", "status", "--check")
	l.Expect(a, 3, "run gausskit start", "resume", "-y")
	l.Expect(a, 3, "run gausskit start", "failover", "-y")
	start("a stop and a start")

	// The managers finish a stop whose command has timed out. Then the hosts go down in different ways.
	l.SignalServer(syscall.SIGSTOP, primary)
	l.AwaitOutput(a, 5, "waiting for the servers", "stop", "-y", "--timeout", "1s")
	l.SignalServer(syscall.SIGCONT, primary)
	l.Expect(b, 0, "the cluster is stopped", "stop", "-y")
	l.Stop(syscall.SIGTERM, primary)
	l.PowerOff(primary)
	l.PowerOff(a, b)
	l.Boot(b, a)
	l.AwaitOutput(a, 0, "no manager is connected to the store on "+primary.Name, "stop", "-y")
	l.wantNoServer(l.Hosts...)
	l.AwaitOutput(a, 5, "waits for "+primary.Name, "start", "-y", "--timeout", "2s")
	l.Boot(primary)
	start("all hosts were rebooted")

	l.PowerOff(b)
	l.AwaitOutput(a, 0, "no manager is connected to the store on "+b.Name, "stop", "-y")
	l.wantNoServer(primary, a)
	start("a standby was down")
	l.Boot(b)
	l.replicating(l.Hosts...)
}
