// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"bytes"
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/walstall"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// narrowPath forwards connections until it is closed. On those of the member in victim, it delivers nothing from
// the first large response on, like a path that drops large packets.
func narrowPath(t *testing.T, listen, target string, victim *atomic.Value) (address string, closePath func()) {
	t.Helper()
	l, err := net.Listen("tcp", listen)
	testkit.Must(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	var workers sync.WaitGroup
	forward := func(to, from net.Conn, drops func([]byte) bool) {
		defer to.Close()
		defer context.AfterFunc(ctx, func() { _ = from.Close() })()
		for buffer, blocked := make([]byte, 1<<16), false; ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			if blocked = blocked || drops(buffer[:n]); !blocked {
				_, _ = to.Write(buffer[:n]) // the other direction notices a failure
			}
		}
	}
	workers.Go(func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			server, err := net.Dial("tcp", target)
			if err != nil {
				_ = client.Close()
				continue
			}
			var name atomic.Value
			name.Store("unknown")
			workers.Go(func() {
				forward(server, client, func(data []byte) bool {
					if _, rest, found := bytes.Cut(data, []byte("application_name\x00")); found {
						name.Store(string(rest[:len("m1")]))
					}
					return false
				})
			})
			workers.Go(func() {
				forward(client, server, func(data []byte) bool { return len(data) > 1400 && name.Load() == victim.Load() })
			})
		}
	})
	closePath = func() {
		_ = l.Close()
		cancel()
		workers.Wait()
	}
	t.Cleanup(closePath)
	return l.Addr().String(), closePath
}

// The standby reconnects and rejoins successfully, so most observations show it as streaming.
func TestStandbyThatReceivesNoWALHasALastingWarning(t *testing.T) {
	t.Parallel()
	var victim atomic.Value
	c := newQuorumCluster(t, func(cfg *ha.Config) {
		cfg.Address, _ = narrowPath(t, "127.0.0.1:0", cfg.Address, &victim)
		cfg.Settings.RejoinAfter = 8 * time.Second
	})
	h := c.standbys[0]
	victim.Store(string(h.cfg.Member))
	c.primary.exec(c.ctx, t, "INSERT INTO rows SELECT generate_series(1, 500)")
	var watch walstall.Watch
	warns := func() bool {
		s, _ := h.node.Cluster()
		return watch.Sample(h.cfg.Member, &s) != ""
	}
	testkit.Await(t, time.Minute, "the warning, and a rejoin", func() bool { return warns() && h.node.Status().State == ha.StateRebuilding })
	testkit.Await(t, time.Minute, "the next connection", func() bool {
		if !warns() {
			t.Fatalf("the warning ended during the fault: %+v", h.node.Status())
		}
		return slices.ContainsFunc(c.status().Members, func(m ha.MemberReport) bool {
			return m.Name == h.cfg.Member && m.Status.State == ha.StateStandby && m.Status.Streaming && h.node.Status().State == ha.StateStandby
		})
	})
	victim.Store("")
	eventually(c.ctx, t, func() bool { return !warns() })
	h.receives(c.ctx, t, "500")
}

func TestStandbyLeavesTheOldAddressOfItsUpstream(t *testing.T) {
	t.Parallel()
	ctx, m1, m2 := newPair(t)
	if release() < 13 {
		t.Skip("only a restart changes primary_conninfo")
	}
	named := m1.Upstream()
	_, closeOld := narrowPath(t, strings.Replace(named.Address, "127.0.0.1", "127.0.0.2", 1), named.Address, new(atomic.Value))
	named.Address = strings.Replace(named.Address, "127.0.0.1", "localhost", 1)
	var asked atomic.Bool
	moved := make(chan struct{})
	m2.engine.ResolveWith(func(ctx context.Context, _ string) ([]string, error) {
		if !asked.Swap(true) {
			return []string{"127.0.0.2"}, nil
		}
		select {
		case <-moved:
			return []string{"127.0.0.1"}, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	})
	m2.awaitRehearsal(ctx, t, named, "", "")
	testkit.Must(t, m2.engine.Follow(ctx, named))
	eventually(ctx, t, func() bool {
		return m2.ask(ctx, t, "SELECT count(*)::text FROM pg_stat_wal_receiver WHERE status = 'streaming' AND conninfo ~ 'hostaddr=127.0.0.2'") == "1"
	})
	close(moved)
	closeOld()
	testkit.Must(t, m1.Write(ctx, "moved"))
	end := m1.observe(ctx, t).LSN
	testkit.Await(t, time.Minute, "WAL from the new address", func() bool { return m2.observe(ctx, t).LSN >= end })
}
