// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/test/testbed"
)

// This file has the application of the busy benchmarks. It runs pgbench's transaction, but unlike
// pgbench it connects again after an error, and records each acknowledgement.

const (
	busyClients = 500
	// reconnectPause is the mean wait of a client after an error.
	reconnectPause = 250 * time.Millisecond
)

// transaction runs a function in a transaction. One client calls it at a time.
type transaction func(context.Context, func(pgx.Tx) error) error

// route is one way to reach the primary.
type route struct {
	name   string
	client func() (run transaction, disconnect func())
	errors atomic.Int64

	mu   sync.Mutex
	acks []time.Duration // in ascending order
	ids  []int64
}

// poolRoute returns a route through the Go client.
func (l *lab) poolRoute(connections int) *route {
	db, err := client.Open(appURL("10.77.0.1,10.77.0.2,10.77.0.3")+fmt.Sprintf("&pool_max_conns=%d", connections), client.Options{})
	l.Must(err)
	var users atomic.Int64
	return &route{name: "pool", client: func() (transaction, func()) {
		users.Add(1)
		return db.InTx, func() {
			if users.Add(-1) == 0 {
				db.Close()
			}
		}
	}}
}

// addressRoute returns a route on which each client has its own connection to an address.
func (l *lab) addressRoute(name, address string) *route {
	cfg, err := pgx.ParseConfig(appURL(address))
	l.Must(err)
	return connectionRoute(name, cfg)
}

// poolerRoute is like addressRoute for a PgBouncer.
func (l *lab) poolerRoute(p *pooler) *route {
	cfg := p.config()
	if l.pgBouncerPrepares() {
		cfg.DefaultQueryExecMode = pgx.QueryExecModeCacheStatement
	}
	return connectionRoute("pgbouncer", cfg)
}

func connectionRoute(name string, cfg *pgx.ConnConfig) *route {
	return &route{name: name, client: func() (transaction, func()) {
		var conn *pgx.Conn
		disconnect := func() {
			if conn != nil {
				_ = conn.Close(context.Background()) // the connection may be broken
				conn = nil
			}
		}
		return func(ctx context.Context, f func(pgx.Tx) error) (err error) {
			if conn == nil {
				if conn, err = pgx.ConnectConfig(ctx, cfg); err != nil {
					return err
				}
			}
			if err = pgx.BeginFunc(ctx, conn, f); err != nil {
				disconnect()
			}
			return err
		}, disconnect
	}}
}

// times returns the times of all acknowledgements so far.
func (r *route) times() []time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.acks)
}

// workload is a set of clients, divided evenly among routes.
type workload struct {
	lab    *lab
	scale  int
	routes []*route
	period atomic.Int64 // mean time between two transactions of a client; 0 is as fast as possible
	paused atomic.Bool  // the clients keep their connections, but begin no transaction
	lastID atomic.Int64
	stop   func()
}

// startWorkload waits for a commit of each client, and then lets them run at full speed.
func (l *lab) startWorkload(scale int, routes ...*route) *workload {
	w := &workload{lab: l, scale: scale, routes: routes}
	w.lastID.Store(int64(l.number(l.appOn(l.awaitFullRedundancy()), "SELECT coalesce(max(filler::text::bigint), 0) FROM pgbench_history")))
	var started atomic.Int64
	w.paused.Store(true)
	defer w.paused.Store(false)
	w.stop = l.Go(func(ctx context.Context) {
		var clients sync.WaitGroup
		for i := range busyClients {
			r := routes[i%len(routes)]
			run, disconnect := r.client()
			clients.Go(func() {
				defer disconnect()
				w.serve(ctx, r, run, sync.OnceFunc(func() { started.Add(1) }))
			})
		}
		clients.Wait()
	})
	l.Until("a commit of every client", func() bool { return started.Load() == busyClients })
	return w
}

func (w *workload) serve(ctx context.Context, r *route, run transaction, committed func()) {
	for ctx.Err() == nil {
		id, began := w.lastID.Add(1), time.Now()
		if err := run(ctx, w.transfer(ctx, id)); err != nil {
			if ctx.Err() == nil && r.errors.Add(1) == 1 {
				w.lab.Note("the first error through the %s: %v", r.name, err)
			}
			testbed.Wait(ctx, rand.N(2*reconnectPause))
			continue
		}
		r.mu.Lock()
		r.acks, r.ids = append(r.acks, w.lab.Now()), append(r.ids, id)
		r.mu.Unlock()
		committed()
		if period := time.Duration(w.period.Load()); period > 0 {
			testbed.Wait(ctx, period/2+rand.N(period)-time.Since(began))
		}
		for w.paused.Load() && ctx.Err() == nil {
			testbed.Wait(ctx, time.Second/2+rand.N(time.Second)) // the clients resume at different times
		}
	}
}

// transfer returns pgbench's tpcb-like transaction. The filler of the history row identifies it.
func (w *workload) transfer(ctx context.Context, id int64) func(pgx.Tx) error {
	account, teller, branch := 1+rand.N(w.scale*accountsPerScale), 1+rand.N(w.scale*10), 1+rand.N(w.scale)
	delta := rand.N(10001) - 5000
	return func(tx pgx.Tx) error {
		for _, statement := range [][]any{
			{"UPDATE pgbench_accounts SET abalance = abalance + $1 WHERE aid = $2", delta, account},
			{"SELECT abalance FROM pgbench_accounts WHERE aid = $1", account},
			{"UPDATE pgbench_tellers SET tbalance = tbalance + $1 WHERE tid = $2", delta, teller},
			{"UPDATE pgbench_branches SET bbalance = bbalance + $1 WHERE bid = $2", delta, branch},
			{"INSERT INTO pgbench_history VALUES ($1, $2, $3, $4, CURRENT_TIMESTAMP, $5)", teller, branch, account, delta, strconv.FormatInt(id, 10)},
		} {
			if _, err := tx.Exec(ctx, statement[0].(string), statement[1:]...); err != nil {
				return err
			}
		}
		return nil
	}
}

// times returns the times of the acknowledgements on all routes since the given time.
func (w *workload) times(since time.Duration) (all []time.Duration) {
	for _, r := range w.routes {
		all = append(all, after(r.times(), since)...)
	}
	slices.Sort(all)
	return all
}

// rate returns the transactions per second during the next interval.
func (w *workload) rate(interval time.Duration) float64 {
	began := w.lab.Now()
	testbed.Wait(w.lab.Context(), interval)
	return float64(len(w.times(began))) / (w.lab.Now() - began).Seconds()
}

// pace limits the clients to a total number of transactions per second.
func (w *workload) pace(rate float64) {
	w.period.Store(int64(busyClients / rate * float64(time.Second)))
}

// verify stops the clients. It checks that each acknowledged transaction took effect exactly once,
// and that the balances agree with the history.
func (w *workload) verify() {
	w.stop()
	l := w.lab
	primary := l.appOn(l.awaitFullRedundancy())
	for _, r := range w.routes {
		const wrong = `SELECT count(*) FROM unnest($1::bigint[]) id
			LEFT JOIN (SELECT filler::text::bigint id, count(*) n FROM pgbench_history GROUP BY 1) h USING (id) WHERE n IS DISTINCT FROM 1`
		if n := l.number(primary, wrong, r.ids); n != 0 {
			l.Errorf("%.0f of %d acknowledged transactions through the %s are lost or repeated", n, len(r.ids), r.name)
		}
		l.Note("checked %d acknowledged transactions through the %s; %d attempts failed", len(r.ids), r.name, r.errors.Load())
	}
	const difference = `SELECT abs(h - t) + abs(h - b) FROM (SELECT sum(delta) h FROM pgbench_history) h,
		(SELECT sum(tbalance) t FROM pgbench_tellers) t, (SELECT sum(bbalance) b FROM pgbench_branches) b`
	if n := l.number(primary, difference); n != 0 {
		l.Errorf("the balances differ from the history by %.0f", n)
	}
}

// after returns the sorted times from t on.
func after(times []time.Duration, t time.Duration) []time.Duration {
	i, _ := slices.BinarySearch(times, t)
	return times[i:]
}

// longestGap returns the longest interval between from and to that contains none of the sorted times.
func longestGap(times []time.Duration, from, to time.Duration) (gap testbed.Interval) {
	extend := func(t time.Duration) {
		if t-from > gap.To-gap.From {
			gap = testbed.Interval{From: from, To: t}
		}
		from = t
	}
	for _, t := range after(times, from) {
		if t >= to {
			break
		}
		extend(t)
	}
	extend(to)
	return gap
}

// recoveredAt returns the end of the first second, from the given time on, that contains at least n of
// the sorted times.
func recoveredAt(times []time.Duration, from time.Duration, n int) (end time.Duration, ok bool) {
	times = after(times, from)
	for last := n - 1; last < len(times); last++ {
		if times[last]-times[last-n+1] <= time.Second {
			return max(times[last], from+time.Second), true
		}
	}
	return 0, false
}

func TestGapAndRecoveryOfASeries(t *testing.T) {
	const ms = time.Millisecond
	times := []time.Duration{0, 900 * ms, 1000 * ms, 3000 * ms, 3800 * ms, 4500 * ms, 4600 * ms, 4700 * ms}
	if got, want := longestGap(times, 500*ms, 5000*ms), (testbed.Interval{From: 1000 * ms, To: 3000 * ms}); got != want {
		t.Errorf("longestGap = %v, want %v", got, want)
	}
	if got, want := longestGap(times, 500*ms, 9000*ms), (testbed.Interval{From: 4700 * ms, To: 9000 * ms}); got != want {
		t.Errorf("longestGap with an outage that continues = %v, want %v", got, want)
	}
	if got, ok := recoveredAt(times, 3000*ms, 3); !ok || got != 4600*ms {
		t.Errorf("recoveredAt for 3 per second = %v, %t, want 4.6s", got, ok)
	}
	if got, ok := recoveredAt(times, 3000*ms, 5); ok {
		t.Errorf("recoveredAt for 5 per second = %v, want none", got)
	}
}
