// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/freeport"
)

// balance starts HAProxy with the configuration from docs/reference/http.md and returns the port for writes.
func (s *site) balance() int {
	s.Helper()
	program, err := exec.LookPath("haproxy")
	if err != nil {
		s.Skipf("needs HAProxy: %v", err)
	}
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference/http.md"))
	must(s, err)
	_, text, found := strings.Cut(string(page), "```\ndefaults\n")
	text, _, closed := strings.Cut(text, "\n```")
	if !found || !closed {
		s.Fatal("docs/reference/http.md has no configuration of HAProxy")
	}
	ports, err := freeport.Take(2)
	must(s, err)
	swaps := []string{"*:5000", fmt.Sprintf("127.0.0.1:%d", ports[0]), "*:5001", fmt.Sprintf("127.0.0.1:%d", ports[1])}
	for i := range 3 {
		m := s.members[ha.MemberID(fmt.Sprintf("m%d", i+1))]
		cfg, err := member.Load(m.file)
		must(s, err)
		_, port, _ := strings.Cut(cfg.HTTP.Listen, ":")
		swaps = append(swaps, fmt.Sprintf("10.0.0.%d:5432 check port 8008", i+1), m.address+" check port "+port)
	}
	text = "defaults\n" + strings.NewReplacer(swaps...).Replace(text) + "\n"
	file := filepath.Join(s.dir, "haproxy.cfg")
	must(s, os.WriteFile(file, []byte(text), 0o600))
	cmd := exec.Command(program, "-db", "-f", file)
	var said strings.Builder
	cmd.Stdout, cmd.Stderr = &said, &said
	must(s, cmd.Start())
	s.Cleanup(func() {
		_ = cmd.Process.Kill() // it may already have exited, which is reported separately
		_ = cmd.Wait()
		if s.Failed() {
			s.Logf("%s\nhaproxy:\n%s", text, said.String())
		}
	})
	return ports[0]
}

// application inserts rows through a single address and records which ones were acknowledged.
type application struct {
	address string
	mu      sync.Mutex
	acked   []int
	last    time.Time     // time of the last acknowledgement
	gap     time.Duration // longest time without an acknowledgement since the last reset
}

func (a *application) run(ctx context.Context) {
	var conn *pgx.Conn
	for row := 1; ctx.Err() == nil; row++ {
		once, cancel := context.WithTimeout(ctx, 2*time.Second)
		err := error(nil)
		if conn == nil {
			conn, err = pgx.Connect(once, a.address)
		}
		if err == nil {
			_, err = conn.Exec(once, "INSERT INTO t VALUES ($1)", row)
		}
		if err != nil && conn != nil {
			_ = conn.Close(once) // the connection is no longer usable
			conn = nil
		}
		cancel()
		if err == nil {
			a.ack(row, time.Now())
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-ctx.Done():
		}
	}
	if conn != nil {
		_ = conn.Close(context.WithoutCancel(ctx)) // all rows have been counted
	}
}

func (a *application) ack(row int, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.acked = append(a.acked, row)
	if !a.last.IsZero() {
		a.gap = max(a.gap, now.Sub(a.last))
	}
	a.last = now
}

// stoodStill returns the longest time without an acknowledgement, and resets the measurement.
func (a *application) stoodStill() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	gap := a.gap
	a.gap = 0
	return gap
}

func (a *application) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.acked)
}

// TestBehindHAProxy runs an application that connects only to HAProxy, which uses the documented
// configuration. With -v it prints how long writes were blocked.
func TestBehindHAProxy(t *testing.T) {
	s := newSite(t, "durability: {k: 1, quorum: true}")
	s.primary("", 2)
	port := s.balance()
	app := &application{address: fmt.Sprintf("host=127.0.0.1 port=%d user=app password='of the app' dbname=orders sslmode=disable", port)}
	s.eventually("the table", func() bool {
		conn, err := pgx.Connect(s.ctx, app.address)
		if err != nil {
			return false
		}
		defer conn.Close(s.ctx)
		_, err = conn.Exec(s.ctx, "CREATE TABLE IF NOT EXISTS t (row int PRIMARY KEY)")
		return err == nil
	})
	ctx, stop := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	writing.Go(func() { app.run(ctx) })
	defer writing.Wait()
	defer stop()
	writesOn := func(what string) {
		t.Helper()
		enough := app.count() + 20
		s.eventually("writes after "+what, func() bool { return app.count() >= enough })
		t.Logf("%s: writes were blocked for %.2f s", what, app.stoodStill().Seconds())
	}
	writesOn("the start")

	old := s.primary("", 2)
	s.eventually("a switchover", func() bool {
		_, err := s.admin.Switchover(s.ctx, "")
		return err == nil
	})
	s.primary(old, 2)
	writesOn("a switchover")

	old = s.primary("", 2)
	p := s.members[old]
	must(t, errors.Join(p.cmd.Process.Kill(), syscall.Kill(s.serverPID(old), syscall.SIGKILL)))
	_ = p.cmd.Wait() // killed
	p.cmd = nil
	s.primary(old, 1)
	writesOn("the death of the primary's manager and server")
	s.start(old)
	s.primary("", 2)

	stop()
	writing.Wait()
	conn, err := s.connect()
	must(t, err)
	defer conn.Close(t.Context())
	rows, err := conn.Query(t.Context(), "SELECT row FROM t")
	must(t, err)
	all, err := pgx.CollectRows(rows, pgx.RowTo[int])
	must(t, err)
	have := map[int]bool{}
	for _, row := range all {
		have[row] = true
	}
	for _, row := range app.acked {
		if !have[row] {
			t.Errorf("row %d was acknowledged, and is lost", row)
		}
	}
}
