// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/test/testbed"
)

const (
	foundLimit  = 15 * time.Minute       // timeout for creating the database, which takes minutes on a busy machine
	settleLimit = 2 * time.Minute        // time allowed for the cluster to recover after a fault has ended
	before      = time.Second            // how long the client writes before a fault; a random delay is added
	afterwards  = 2 * time.Second        // how long the client writes to the new primary before a fault ends
	calm        = 500 * time.Millisecond // how long the client keeps writing after the recovery
)

// bench measures one cluster at a time.
type bench struct {
	opts   options
	bin    postgres.Binaries
	report *report
	says   io.Writer
	began  time.Time
}

// measure runs the whole benchmark. After an error, the report holds the measurements made so far;
// it is nil if nothing was started.
func measure(ctx context.Context, opts options, says io.Writer) (*report, error) {
	var bin postgres.Binaries
	if opts.engine == onPostgres {
		var err error
		if bin, err = postgres.FindBinaries(ctx); err != nil {
			return nil, err
		}
	}
	b := &bench{opts: opts, bin: bin, report: newReport(opts, bin), says: says, began: time.Now()}
	for _, m := range opts.modes {
		if m.patroni() {
			version, err := patroniVersion(ctx)
			if err != nil {
				b.say(m, "left out: %v", err)
				b.report.leaveOut(m, err)
				continue
			}
			b.report.Patroni = version
		}
		run := b.measureMode
		if opts.idle != 0 {
			run = b.measureIdle
		}
		if err := run(ctx, m); err != nil {
			return b.report, fmt.Errorf("mode %s: %w", m, err)
		}
	}
	return b.report, nil
}

func (b *bench) now() time.Duration { return time.Since(b.began) }

func (b *bench) say(m mode, format string, args ...any) {
	fmt.Fprintf(b.says, "%8.1f  %-12s %s\n", b.now().Seconds(), m, fmt.Sprintf(format, args...))
}

// trial holds the state of the benchmark for one cluster.
type trial struct {
	*bench
	mode   mode
	system system
	ledger *testbed.Ledger
	app    *testbed.Writer
	acked  testbed.Latest[testbed.Ack] // the application's latest acknowledgement
}

// errStuck means that a cluster did not recover by itself after a fault had ended.
var errStuck = errors.New("the cluster is stuck")

// measureMode runs all repetitions for a mode. A stuck cluster is discarded, and a new one
// continues with the remaining repetitions.
func (b *bench) measureMode(ctx context.Context, m mode) error {
	done := 0
	for done < b.opts.n*len(b.opts.faults) {
		var err error
		if done, err = b.measureCluster(ctx, m, done); err != nil && !errors.Is(err, errStuck) {
			return err
		}
	}
	return nil
}

// measureCluster creates a cluster and runs the remaining repetitions. It returns the total number
// completed.
func (b *bench) measureCluster(ctx context.Context, m mode, done int) (_ int, err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	dir, err := testbed.MakeDir("gausskit-failbench-", false)
	if err != nil {
		return done, err
	}
	t := &trial{bench: b, mode: m, ledger: testbed.NewLedger()}
	if m.patroni() {
		t.system = newPatroni(m, b.opts, dir, b.bin, fail)
	} else {
		t.system = newGausskit(m, b.opts, dir, b.bin, b.now, fail)
	}
	var writing sync.WaitGroup
	stopped, stop := context.WithCancel(ctx)
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
		if cause := context.Cause(ctx); cause != nil && err != nil {
			err = cause // report the underlying cause
		}
		stop()
		writing.Wait()
		if cerr := t.system.close(); cerr != nil {
			err = fmt.Errorf("cannot clean up: %w", cerr)
		}
		if b.opts.keep {
			b.say(m, "data and logs are in %s", dir)
			b.report.Dirs = append(b.report.Dirs, dir)
		}
	}()
	b.say(m, "creating a cluster")
	opening, cancel := context.WithTimeoutCause(ctx, foundLimit, fmt.Errorf("not done within %v", foundLimit))
	defer cancel()
	if err := t.system.open(opening); err != nil {
		return done, fmt.Errorf("cannot start the cluster: %w", err)
	}
	if err := t.startWriters(stopped, &writing); err != nil {
		return done, err
	}
	for ; done < b.opts.n*len(b.opts.faults); done++ {
		f, i := b.opts.faults[done%len(b.opts.faults)], done/len(b.opts.faults)
		if err := t.repeat(ctx, f, i); errors.Is(err, errStuck) {
			return done + 1, err
		} else if err != nil {
			return done, fmt.Errorf("%s, repetition %d: %w", f, i+1, err)
		}
	}
	return done, nil
}

// startWriters starts the application, and one client pinned to each member.
func (r *trial) startWriters(ctx context.Context, writing *sync.WaitGroup) error {
	ports := map[string]ha.MemberID{}
	for _, m := range r.system.members() {
		cfg, err := m.ownConfig()
		if err != nil {
			return err
		}
		ports[fmt.Sprint(cfg.Port)] = m.Name()
	}
	app, err := newSeeker(table, r.system.members(), ports, r.now)
	if err != nil {
		return err
	}
	r.app = &testbed.Writer{
		To: app, Ledger: r.ledger, Pace: 5 * time.Millisecond, Rest: 5 * time.Millisecond, Limit: settleLimit,
		Acknowledged: func(a testbed.Ack, _ time.Duration) { r.acked.Update(func(v *testbed.Ack) { *v = a }) },
	}
	writing.Go(func() {
		r.app.Write(ctx)
		app.wait()
	})
	for _, m := range r.system.members() {
		cfg, err := m.ownConfig()
		if err != nil {
			return err
		}
		w := &testbed.Writer{
			To:     testbed.NewLoyalClient(cfg, table, ports, r.now),
			Ledger: r.ledger,
			Pace:   20 * time.Millisecond,
			Rest:   200 * time.Millisecond,
			Limit:  3 * time.Second,
		}
		writing.Go(func() { w.Write(ctx) })
	}
	return nil
}

// repeat injects a fault once and measures it.
func (r *trial) repeat(ctx context.Context, f fault, i int) error {
	if err := r.awaitWhole(ctx); err != nil {
		if ctx.Err() == nil {
			r.report.omit(f, r.mode, err)
		}
		return err
	}
	testbed.Wait(ctx, before+rand.N(r.mode.rhythm(r.opts.ttl)))
	m, err := r.system.primary(ctx)
	if err != nil {
		return err
	}
	acksBefore := len(r.ledger.Snapshot())
	r.app.Gaps.Mark()
	undo, err := inflict(ctx, r.system, f, m)
	if undo != nil {
		r.hold(ctx, f, m)
		err = errors.Join(err, undo())
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil && f == switchover:
		r.say(r.mode, "%-14s %d/%d: not done: %v", f, i+1, r.opts.n, err)
		r.report.omit(f, r.mode, err)
		return nil
	case err != nil:
		return err
	}
	testbed.Wait(ctx, calm) // the members' published status may still be from before the fault
	if err := r.awaitWhole(ctx); err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		gap, _ := r.app.Gaps.Measured(r.now())
		r.report.add(f, r.mode, sample{gap: gap, stuck: true})
		r.say(r.mode, "%-14s %d/%d: %7.3f s  %v", f, i+1, r.opts.n, gap.Seconds(), err)
		return err
	}
	testbed.Wait(ctx, calm)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	gap, _ := r.app.Gaps.Measured(r.now())
	return r.enter(ctx, f, i, m, gap, acksBefore)
}

// awaitWhole waits until all members have their expected roles and the application can write.
func (r *trial) awaitWhole(ctx context.Context) error {
	limited, cancel := context.WithTimeoutCause(ctx, settleLimit, fmt.Errorf("the cluster did not recover within %v", settleLimit))
	defer cancel()
	err := r.system.settle(limited)
	if err == nil {
		err = r.app.AwaitWrite(limited)
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%w: %w", errStuck, err)
	}
	return err
}

// hold waits for the duration of the fault.
func (r *trial) hold(ctx context.Context, f fault, m node) {
	if !f.lasts() {
		testbed.Wait(ctx, r.opts.hold)
		return
	}
	limited, cancel := context.WithTimeout(ctx, max(r.opts.hold, r.mode.patience(r.opts.ttl)))
	defer cancel()
	if _, err := r.acked.Await(limited, func(a *testbed.Ack) bool { return a.Member != m.Name() }); err == nil {
		testbed.Wait(ctx, afterwards)
	}
}

// enter checks for lost rows and adds the measurement to the report.
func (r *trial) enter(ctx context.Context, f fault, i int, old node, gap time.Duration, acksBefore int) error {
	acks := r.ledger.Snapshot()
	now, err := r.system.primary(ctx)
	if err != nil {
		return err
	}
	rows, err := rowsOf(ctx, now)
	if err != nil {
		return fmt.Errorf("cannot read the rows of %s: %w", now.Name(), err)
	}
	s := sample{
		gap: gap, taken: now.Name() != old.Name(),
		lost: len(r.ledger.Compare(acks, rows)), two: len(testbed.BehindBacks(acks[acksBefore:])),
	}
	r.report.add(f, r.mode, s)
	r.say(r.mode, "%-14s %d/%d: %7.3f s  %s -> %s%s", f, i+1, r.opts.n, gap.Seconds(), old.Name(), now.Name(), s.complaint())
	return nil
}

func rowsOf(ctx context.Context, m node) ([]int64, error) {
	cfg, err := m.ownConfig()
	if err != nil {
		return nil, err
	}
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil, err
	}
	rows, err := testbed.ReadRows(ctx, conn, table)
	return rows, errors.Join(err, conn.Close(ctx))
}
