// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// fill writes until the given amount of WAL follows the last checkpoint. The manager may write one meanwhile,
// when it first changes the synchronous set.
func (c *quorumCluster) fill(size string) {
	c.t.Helper()
	for _, h := range c.hosts {
		h.exec(c.ctx, c.t, "ALTER SYSTEM SET max_wal_size = '2GB'", "SELECT pg_reload_conf()")
	}
	c.primary.exec(c.ctx, c.t, "CREATE TABLE filler (i int, pad text)")
	for c.primary.ask(c.ctx, c.t, "SELECT (pg_current_wal_lsn() - redo_lsn < pg_size_bytes('"+size+"'))::text FROM pg_control_checkpoint()") == "true" {
		c.primary.exec(c.ctx, c.t, "INSERT INTO filler SELECT i, repeat('x', 40) FROM generate_series(1, 100000) i")
	}
	testkit.Must(c.t, c.primary.Write(c.ctx, "acknowledged"))
}

func (c *quorumCluster) recoveryTime(h *host) time.Duration {
	for _, m := range c.status().Members {
		if m.Name == h.cfg.Member {
			return m.Status.RecoveryTime
		}
	}
	return 0
}

// awaitReplay waits until the standbys report that they have no backlog.
func (c *quorumCluster) awaitReplay(standbys ...*host) {
	c.t.Helper()
	for _, h := range standbys {
		testkit.Await(c.t, time.Minute, "a standby without a backlog", func() bool {
			has, _ := h.Has(c.ctx, "acknowledged")
			d := c.recoveryTime(h)
			return has && d > 0 && d < 100*time.Millisecond
		})
	}
}

// firstCommit waits until one of the hosts commits, and returns it.
func (c *quorumCluster) firstCommit(began time.Time, hosts ...*host) (writer *host) {
	c.t.Helper()
	eventually(c.ctx, c.t, func() bool {
		for _, h := range hosts {
			ctx, cancel := context.WithTimeout(c.ctx, time.Second)
			if h.node.Status().Writable && h.Write(ctx, rowKey()) == nil {
				writer = h
			}
			cancel()
		}
		return writer != nil
	})
	c.t.Logf("%s committed after %v", writer.cfg.Member, time.Since(began))
	writer.has(c.ctx, c.t, "acknowledged")
	return writer
}

func TestLongCrashRecoveryFailsOver(t *testing.T) {
	// The standbys wait for half a minute, so only the primary's own choice can cause a failover.
	c := newQuorumCluster(t, func(cfg *ha.Config) { cfg.Settings.SuspectAfter = 30 * time.Second })
	all := []*host{c.primary, c.standbys[0], c.standbys[1]}
	testkit.Must(t, c.primary.Write(c.ctx, "acknowledged"))
	c.awaitReplay(c.standbys...)
	t.Logf("expected for a small database: %+v", c.status().ExpectedOutage)
	testkit.Must(t, c.primary.Kill())
	if h := c.firstCommit(time.Now(), all...); h != c.primary || c.status().Term != c.term {
		t.Fatalf("%s commits in term %v, want a restart in place in term %v", h.cfg.Member, c.status().Term, c.term)
	}

	c.primary.exec(c.ctx, t, "DELETE FROM rows")
	c.fill("300MB")
	c.awaitReplay(c.standbys...)
	testkit.Await(t, time.Minute, "a long crash recovery", func() bool { return c.recoveryTime(c.primary) > 2*time.Second })
	t.Logf("expected with a restart of %v: %+v", c.recoveryTime(c.primary), c.status().ExpectedOutage)
	testkit.Must(t, c.primary.Kill())
	if h := c.firstCommit(time.Now(), all...); h == c.primary {
		t.Fatal("the server was restarted in place, want a failover")
	}
	if s := c.failedOver(); s.Reign.Loss.Kind != ha.LossSafe {
		t.Errorf("the failover's loss is %v, want none", s.Reign.Loss)
	}
	testkit.Await(t, time.Minute, "the former primary to stream", func() bool { return c.primary.node.Status().Streaming })
}

func TestRestartLimitKeepsRestartInPlace(t *testing.T) {
	c := newQuorumCluster(t, func(cfg *ha.Config) { cfg.Settings.SuspectAfter, cfg.Settings.RestartLimit = time.Minute, time.Minute })
	c.fill("300MB")
	c.awaitReplay(c.standbys...)
	testkit.Await(t, time.Minute, "a long crash recovery", func() bool { return c.recoveryTime(c.primary) > 2*time.Second })
	t.Logf("expected: %+v", c.status().ExpectedOutage)
	testkit.Must(t, c.primary.Kill())
	if h := c.firstCommit(time.Now(), c.primary, c.standbys[0], c.standbys[1]); h != c.primary {
		t.Errorf("%s was promoted, want a restart in place", h.cfg.Member)
	}
}

// TestStandbyWithBacklogIsNotPromoted blocks the replay of the standby that would otherwise win. It cannot
// confirm the new primary's commits until its manager has ended the blocking session.
func TestStandbyWithBacklogIsNotPromoted(t *testing.T) {
	c := newQuorumCluster(t, func(cfg *ha.Config) { cfg.Settings.SuspectAfter, cfg.Settings.RejoinAfter = time.Second, time.Hour })
	slow, quick := c.standbys[0], c.standbys[1]
	if slow.cfg.Member > quick.cfg.Member {
		slow, quick = quick, slow
	}
	slow.exec(c.ctx, t, "ALTER SYSTEM SET max_standby_streaming_delay = -1", "ALTER SYSTEM SET max_standby_archive_delay = -1", "SELECT pg_reload_conf()")
	reader, err := slow.connect(c.ctx)
	testkit.Must(t, err)
	defer reader.Close(c.ctx)
	_, err = reader.Exec(c.ctx, "BEGIN; SELECT FROM rows")
	testkit.Must(t, err)
	c.primary.exec(c.ctx, t, "TRUNCATE rows")
	c.fill("200MB")
	c.awaitReplay(quick)
	c.alarm("replay does not keep up")
	c.primary.exec(c.ctx, t, "CHECKPOINT") // so that no more WAL follows soon
	eventually(c.ctx, t, func() bool {
		end := c.primary.observe(c.ctx, t).LSN
		return slow.observe(c.ctx, t).LSN == end && quick.observe(c.ctx, t).LSN == end
	})
	t.Logf("expected with a backlog of %v: %+v", c.recoveryTime(slow), c.status().ExpectedOutage)
	c.primary.cutOff()
	if h := c.firstCommit(time.Now(), slow, quick); h != quick {
		t.Errorf("%s was promoted, want %s, which has no backlog", h.cfg.Member, quick.cfg.Member)
	}
}
