// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/test/testbed"
)

// table is the table that the application writes to.
const table = "rows"

// event is a fault or an operation that is applied to the hosts.
type event struct {
	name string
	text string
	do   func(s *site, app *testbed.Writer, primary *host) error
	none bool // with gausskit, the application must see no interruption
}

// selected reports whether -faults includes the event.
func (e event) selected() bool {
	return *only == "" || slices.Contains(strings.Split(*only, ","), e.name)
}

func events() []event {
	return []event{
		{"managers", "the managers are replaced, one after the other", replaceAll, true},
		{"etcd", "etcd is away on all hosts", etcdAway, true},
		{"switchover", "planned switchover", func(s *site, _ *testbed.Writer, p *host) error { return s.system.switchOver(s, p) }, false},
		{"reboot", "all hosts are stopped in order and started again, one after the other", rebootAll, false},
		{"server", "the primary's server is killed", killServer, false},
		{"member", "the primary's server and manager are killed", killMember, false},
		{"host", "the primary's host loses its power", losePower, false},
		{"cable", "the primary's host is cut off", cutOff, false},
	}
}

func replaceAll(s *site, _ *testbed.Writer, _ *host) error {
	for _, h := range s.hosts {
		if err := s.system.replace(s, h); err != nil {
			return err
		}
		s.whole()
	}
	return nil
}

func rebootAll(s *site, _ *testbed.Writer, _ *host) error {
	for _, h := range s.hosts {
		if err := errors.Join(h.end(syscall.SIGTERM), s.start(h)); err != nil {
			return err
		}
		s.whole()
	}
	return nil
}

// etcdAway suspends the etcd processes, so that connections hang as they do when etcd's disk is
// full or its machine is overloaded.
func etcdAway(s *site, _ *testbed.Writer, _ *host) error {
	var errs []error
	for _, how := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT} {
		for _, h := range s.hosts {
			errs = append(errs, h.etcd.Process.Signal(how))
		}
		if how == syscall.SIGSTOP {
			testbed.Wait(s.Context(), *away)
		}
	}
	return errors.Join(errs...)
}

func killServer(_ *site, _ *testbed.Writer, p *host) error {
	var text []byte
	for _, dir := range []string{p.dir, filepath.Join(p.dir, "data")} {
		if found, err := os.ReadFile(filepath.Join(dir, "postmaster.pid")); err == nil {
			text = found
		}
	}
	line, _, _ := strings.Cut(string(text), "\n")
	pid, err := strconv.Atoi(line)
	if err != nil {
		return fmt.Errorf("the process of %s's server: %w", p.name, err)
	}
	return syscall.Kill(pid, syscall.SIGKILL)
}

// losePower cuts a host's power, and boots the host again after another host has taken over.
func losePower(s *site, app *testbed.Writer, p *host) error {
	p.CutPower(s.T)
	_ = p.wait() // killed
	err := s.taken(app)
	p.Plug(s.T)
	if p.etcd == nil { // the store is embedded
		return errors.Join(err, s.start(p))
	}
	_ = p.etcd.Wait() // killed
	again := p.Command(context.Background(), p.etcd.Path)
	again.Args, again.Env = p.etcd.Args, p.etcd.Env
	p.etcd = again
	return errors.Join(err, p.etcd.Start(), s.start(p))
}

func cutOff(s *site, app *testbed.Writer, p *host) error {
	p.Unplug(s.T)
	err := s.taken(app)
	p.Plug(s.T)
	return err
}

// taken waits until the application can write again.
func (s *site) taken(app *testbed.Writer) error {
	limited, cancel := context.WithTimeout(s.Context(), patience)
	defer cancel()
	testbed.Wait(limited, time.Second) // let in-flight writes finish
	if err := app.AwaitWrite(limited); err != nil {
		return err
	}
	testbed.Wait(limited, time.Second)
	return nil
}

// TestApplication applies various faults to the hosts while an application writes through HAProxy.
// No acknowledged row may be lost, and the cluster must recover without intervention. With -v it
// prints how long writes were blocked.
func TestApplication(t *testing.T) {
	var with system = &gausskit{}
	if *which == "patroni" {
		with = patroni{}
	}
	s := newSite(t, with)
	if s == nil {
		return
	}
	user, password, database := with.user()
	cfg, err := pgx.ParseConfig(fmt.Sprintf("postgres://%s@%s/%s?sslmode=disable", user, s.balance(), database))
	must(t, err)
	cfg.Password = password
	s.whole()
	s.ask(cfg, func(conn *pgx.Conn) error {
		_, err := conn.Exec(t.Context(), "CREATE TABLE IF NOT EXISTS "+table+" (n bigint PRIMARY KEY)")
		return err
	})

	began := time.Now()
	app := &testbed.Writer{
		To:     testbed.NewLoyalClient(cfg, table, nil, func() time.Duration { return time.Since(began) }),
		Ledger: testbed.NewLedger(), Pace: 5 * time.Millisecond, Rest: 10 * time.Millisecond, Limit: 2 * time.Second,
		Failed: func(_ int64, err error) { s.note("the application: %v", err) },
		Acknowledged: func(_ testbed.Ack, gap time.Duration) {
			if gap >= time.Second {
				s.note("the application writes again, after %.2f s", gap.Seconds())
			}
		},
	}
	ctx, stop := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	writing.Go(func() { app.Write(ctx) })
	defer writing.Wait()
	defer stop()

	gaps := map[string][]time.Duration{}
	for range *rounds {
		for _, e := range events() {
			if !e.selected() {
				continue
			}
			p := s.settled()
			must(t, app.AwaitWrite(t.Context()))
			app.Gaps.Mark()
			if err := e.do(s, app, p); err != nil {
				t.Fatalf("%s failed: %v", e.text, err)
			}
			now := s.settled()
			must(t, app.AwaitWrite(t.Context()))
			gap, _ := app.Gaps.Measured(time.Since(began))
			gaps[e.name] = append(gaps[e.name], gap)
			t.Logf("%6.2f s, %s -> %s: %s", gap.Seconds(), p.name, now.name, e.text)
			if e.none && p != now && *which == "gausskit" {
				t.Errorf("%s: %s was primary, and %s is", e.text, p.name, now.name)
			}
			acks := app.Ledger.Snapshot()
			if lost := app.Ledger.Compare(acks, s.rows(cfg)); len(lost) > 0 {
				t.Errorf("%s: %d of %d acknowledged rows are lost, the first is %d", e.text, len(lost), len(acks), lost[0].N)
			}
		}
	}
	var out strings.Builder
	fmt.Fprintf(&out, "writes through HAProxy with %s stood still, in seconds:\n\n| what happens | median | longest | times |\n|---|---|---|---|\n", *which)
	for _, e := range events() {
		if all := slices.Sorted(slices.Values(gaps[e.name])); len(all) > 0 {
			fmt.Fprintf(&out, "| %s | %.1f | %.1f | %d |\n", e.text, all[len(all)/2].Seconds(), all[len(all)-1].Seconds(), len(all))
		}
	}
	t.Log(out.String())
}

// settled waits until the cluster is healthy and stays healthy.
func (s *site) settled() *host {
	s.Helper()
	testbed.Wait(s.Context(), time.Second) // the health check results may be stale
	s.whole()
	testbed.Wait(s.Context(), s.system.calm())
	return s.whole()
}

// ask waits until HAProxy has found the primary, connects through HAProxy, and passes the
// connection to the callback.
func (s *site) ask(cfg *pgx.ConnConfig, do func(*pgx.Conn) error) {
	s.Helper()
	for until := time.Now().Add(patience); ; <-time.After(lookPause) {
		conn, err := pgx.ConnectConfig(s.Context(), cfg)
		if err == nil {
			err = errors.Join(do(conn), conn.Close(s.Context()))
		}
		if err == nil {
			return
		}
		if time.Now().After(until) {
			s.Fatalf("through HAProxy: %v", err)
		}
	}
}

func (s *site) rows(cfg *pgx.ConnConfig) (rows []int64) {
	s.Helper()
	s.ask(cfg, func(conn *pgx.Conn) (err error) {
		rows, err = testbed.ReadRows(s.Context(), conn, table)
		return err
	})
	return rows
}
