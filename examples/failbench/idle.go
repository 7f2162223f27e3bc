// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// calmDown is how long to wait before measuring an idle cluster, so that the work that follows an
// election has finished.
const calmDown = 10 * time.Second

// idling holds one member's CPU use while the cluster is idle.
type idling struct {
	Mode    string      `json:"mode"`
	Member  ha.MemberID `json:"member"`
	Primary bool        `json:"primary"`
	Manager float64     `json:"manager"` // in percent of a core
	Server  float64     `json:"server"`
}

// measureIdle creates a cluster, leaves it idle, and records the CPU use of its processes.
func (b *bench) measureIdle(ctx context.Context, m mode) (err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	dir, err := testbed.MakeDir("gausskit-failbench-", false)
	if err != nil {
		return err
	}
	g := newGausskit(m, b.opts, dir, b.bin, b.now, fail)
	defer func() {
		if cause := context.Cause(ctx); cause != nil && err != nil {
			err = cause
		}
		err = errors.Join(err, g.close())
	}()
	b.say(m, "creating a cluster")
	opening, cancel := context.WithTimeoutCause(ctx, foundLimit, fmt.Errorf("not done within %v", foundLimit))
	defer cancel()
	if err := g.open(opening); err != nil {
		return fmt.Errorf("cannot start the cluster: %w", err)
	}
	testbed.Wait(ctx, calmDown)
	from, began, err := g.busy()
	if err != nil {
		return err
	}
	b.say(m, "leaving the cluster idle for %v", b.opts.idle)
	testbed.Wait(ctx, b.opts.idle)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	to, ended, err := g.busy()
	if err != nil {
		return err
	}
	now, err := g.primary(ctx)
	if err != nil {
		return err
	}
	share := func(d time.Duration) float64 { return 100 * d.Seconds() / ended.Sub(began).Seconds() }
	for i, x := range g.cluster.Servers() {
		b.report.Idle = append(b.report.Idle, idling{
			Mode: m.String(), Member: x.Name(), Primary: x.Name() == now.Name(),
			Manager: share(to[i].Manager - from[i].Manager), Server: share(to[i].Server - from[i].Server),
		})
	}
	return nil
}

// busy reads each member's cumulative CPU use.
func (g *gausskit) busy() (all []testbed.Busy, at time.Time, err error) {
	at = time.Now()
	for _, m := range g.cluster.Servers() {
		b, err := m.Busy()
		if err != nil {
			return nil, at, err
		}
		all = append(all, b)
	}
	return all, at, nil
}

// printIdle prints the idle CPU use as a table.
func (r *report) printIdle(w io.Writer) {
	fmt.Fprintf(w, "\nIdle for %v, in percent of a core.\n\n", r.opts.idle)
	const row = "%-13s %-8s %-8s %8s %8s\n"
	fmt.Fprintf(w, row, "mode", "member", "role", "manager", "server")
	for _, x := range r.Idle {
		role := "standby"
		if x.Primary {
			role = "primary"
		}
		fmt.Fprintf(w, row, x.Mode, x.Member, role, fmt.Sprintf("%.2f", x.Manager), fmt.Sprintf("%.2f", x.Server))
	}
}
