// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// door proxies connections to a port. The cuts argument is the number of initial connections to
// drop.
func door(t *testing.T, from, to, cuts int) (refused *atomic.Int32) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(from))
	if err != nil {
		t.Fatal(err)
	}
	refused = &atomic.Int32{}
	var all sync.WaitGroup
	ctx, end := context.WithCancel(context.Background())
	t.Cleanup(func() { // runs before the servers stop, while they hold connections
		end()
		l.Close()
		all.Wait()
	})
	all.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			if int(refused.Load()) < cuts {
				refused.Add(1)
				in.Close()
				continue
			}
			out, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(to))
			if err != nil {
				in.Close()
				continue
			}
			for _, way := range [][2]net.Conn{{in, out}, {out, in}} {
				all.Go(func() {
					defer context.AfterFunc(ctx, func() { way[0].Close() })()
					_, _ = io.Copy(way[0], way[1]) // returns when either side closes
					way[0].Close()
				})
			}
		}
	})
	return refused
}

// TestConfigurationOfAnUpstreamThatHasJustStarted verifies that a copy inherits the upstream's
// settings even if the upstream drops the first sessions.
func TestConfigurationOfAnUpstreamThatHasJustStarted(t *testing.T) {
	c := newMembers(t, 2)
	ctx := t.Context()
	const cuts = 8
	err := conf.Edit(ctx, filepath.Join(c[0].cfg.DataDir, "postgresql.conf"), func(f *conf.File) error { return f.Set("work_mem", "12MB") })
	if err := errors.Join(err, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), c[1].Wipe()); err != nil {
		t.Fatal(err)
	}
	port := freePort(t)
	refused := door(t, port, c[0].cfg.Port, cuts)
	door(t, port+1, c[0].cfg.Port+1, 0)
	up := ha.Upstream{Member: "m-1", Address: "127.0.0.1:" + strconv.Itoa(port)}
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}); err != nil {
		t.Fatal(err)
	}
	f, err := conf.Open(filepath.Join(c[1].cfg.DataDir, "postgresql.conf"))
	if err != nil {
		t.Fatal(err)
	}
	if s, ok := f.Get("work_mem"); !ok || s.Value != "12MB" && s.Value != "12288kB" || refused.Load() != cuts {
		t.Errorf("after %d cut sessions: work_mem %+v", refused.Load(), s)
	}
}

// TestCopyInheritsExtensionSettings checks a parameter that gs_initdb sets and pg_settings omits.
func TestCopyInheritsExtensionSettings(t *testing.T) {
	ctx, c := t.Context(), realMembers(t, 2, nil)
	noError(t, c[0].engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}), c[1].Wipe(),
		c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream()}))
	policy := func(m *member) string {
		f, err := conf.Open(filepath.Join(m.cfg.DataDir, "postgresql.conf"))
		noError(t, err)
		s, _ := f.Get("dolphin.nulls_minimal_policy")
		return s.Value
	}
	if got, want := policy(c[1]), policy(c[0]); got != want {
		t.Errorf("the copy has %q, and its upstream has %q", got, want)
	}
}
