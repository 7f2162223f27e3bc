// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hosts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// TestPgBouncerSettings covers the settings that interfere with a pause. Two processes share a port, and have a min_pool_size.
func TestPgBouncerSettings(t *testing.T) {
	fixture.EachEngine(t, newPoolerLab, (*lab).tryPgBouncerSettings)
}

func (l *lab) tryPgBouncerSettings() {
	l.startPooledMembers(patientDrain)
	both := []*pooler{l.startSharingBouncer("a"), l.startSharingBouncer("b")}
	p := both[0]
	sockets := []string{"postgres://pgbouncer@127.0.0.1:6432", "host=" + p.socketDir + " --pgbouncer host=" + both[1].socketDir}
	paused := func() bool { return both[0].paused() && both[1].paused() }
	restored := func() bool {
		return !slices.ContainsFunc(both, func(p *pooler) bool { return p.paused() || p.setting("min_pool_size") != "5" })
	}
	switchover := func() (wait func() error) {
		l.replicating(l.Hosts...)
		return l.Spawn(l.Command(l.Others(l.awaitFullRedundancy())[0], "switchover", "--yes"), l.Path("switchover.log")).Wait
	}

	l.Note("through TCP, no process is paused")
	p.spawnProxy()
	p.awaitProxyLog("so_reuseport is on")
	p.awaitProxyLog("forwarding writes")
	l.Must(switchover()())
	if out, err := p.runScript("127.0.0.1", "true"); err == nil || !strings.Contains(out, "so_reuseport is on") {
		l.Errorf("gausskit-paused through TCP: %v, %s; want a refusal", err, out)
	}
	for _, p := range both {
		if strings.Contains(l.ReadFile(p.file()+".log"), "PAUSE") {
			l.Errorf("the process in %s was paused through the shared port", p.socketDir)
		}
	}
	p.proxy.Kill()

	l.Note("through the sockets, clients see no error")
	p.startProxy(sockets...)
	p.awaitProxyLog(`clients of ["own"] can lose`)
	l.Until("both processes to fill their pools", func() bool { return both[0].serves() && both[1].serves() })
	stop := p.startIdleClients()
	for range 3 {
		l.Must(switchover()())
		l.Until("the end of the pause", restored)
	}
	stop()
	out, err := p.runScript(p.socketDir, "psql", "-XAt", "-d", "pgbouncer", "-c", "SHOW CONFIG")
	if err != nil || !strings.Contains(out, "min_pool_size|-5|") || !restored() {
		l.Errorf("gausskit-paused: %v; want min_pool_size negated during the command, and then restored:\n%s", err, out)
	}

	// An open transaction keeps the change in its second stage until the fault has happened.
	midway := func(fault func()) {
		commit := p.begin()
		wait := switchover()
		l.Until("the pause of both processes", paused)
		if got := p.setting("min_pool_size"); got != "-5" {
			l.Errorf("min_pool_size = %s during the pause, want -5", got)
		}
		fault()
		l.Note("the open transaction's commit: %v", commit())
		l.Must(wait())
		p.startProxy(sockets...)
	}
	midway(func() {
		p.proxy.Kill()
		l.Until("the guard to restore both processes", restored)
	})
	midway(func() { l.Must(syscall.Kill(-p.proxy.Process.Pid, syscall.SIGKILL)) })
	l.Until("the next proxy to restore both processes", restored)
}

// startSharingBouncer starts one of the processes on port 6432. No client uses its database "own".
func (l *lab) startSharingBouncer(name string) *pooler {
	p := &pooler{lab: l, port: "6432", upstream: "5010", socketDir: l.Path(name)}
	l.Must(os.Mkdir(p.socketDir, 0o777))
	l.Must(os.Chmod(p.socketDir, 0o777))
	p.startBouncer("[pgbouncer]\n", "own = host=127.0.0.1 port=5010 min_pool_size=2\n[pgbouncer]\nso_reuseport = 1\nmin_pool_size = 5\n")
	return p
}

func (p *pooler) setting(key string) string {
	for _, r := range p.show("CONFIG") {
		if r["key"] == key {
			return fmt.Sprint(r["value"])
		}
	}
	return ""
}

// serves reports whether this process can run a transaction.
func (p *pooler) serves() bool {
	cfg := p.config()
	cfg.Host, cfg.TLSConfig = p.socketDir, nil
	conn, err := pgx.ConnectConfig(p.lab.Context(), cfg)
	if err != nil {
		return false
	}
	defer conn.Close(p.lab.Context())
	return conn.Ping(p.lab.Context()) == nil
}

func (p *pooler) runScript(host string, command ...string) (string, error) {
	cmd := exec.Command("../../contrib/pgbouncer/gausskit-paused", append([]string{"orders"}, command...)...)
	cmd.Env = append(cmd.Environ(), "PGHOST="+host, "PGPORT="+p.port, "PGUSER=pgbouncer", "PAUSE_TIMEOUT=30")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// startIdleClients starts clients that are mostly idle, and fails the test if one gets an error. A failed login
// affects only the transactions that begin after a pause, so busy clients would not notice it.
func (p *pooler) startIdleClients() (stop func()) {
	const clients, apart = 120, 50 * time.Millisecond
	l := p.lab
	var stops []func()
	for i := range clients {
		conn, err := pgx.ConnectConfig(l.Context(), p.config())
		l.Must(err)
		stops = append(stops, l.Go(func(ctx context.Context) {
			defer conn.Close(l.Context())
			for testbed.Wait(ctx, time.Duration(i)*apart); ctx.Err() == nil; testbed.Wait(ctx, clients*apart) {
				if _, err := conn.Exec(l.Context(), "SELECT txid_current()"); err != nil {
					l.Errorf("client %d failed during a planned change: %v", i, err)
					return
				}
			}
		}))
	}
	return func() {
		for _, stop := range stops {
			stop()
		}
	}
}
