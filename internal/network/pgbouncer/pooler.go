// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgbouncer

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

const pollInterval = 2 * time.Millisecond

// pooler is one PgBouncer. Its methods require mu.
type pooler struct {
	mu      sync.Mutex
	console *console
	proxy   *net.TCPAddr

	settings row
	listed   []string // the result of SHOW DATABASES
	ours     []string // the databases that connect through the proxy
	refilled []string // those of them that have a min_pool_size of their own
	stopped  []string // the databases that are paused
	upgraded bool     // the cluster has a new major version, which PgBouncer has not seen
	paused   []string // those that this process may have paused
	adopted  []string // those that have been resumed in case an earlier process left them paused
	relisted bool     // relist has succeeded
}

// refresh reads the settings and the list of databases.
func (p *pooler) refresh() error {
	p.ours, p.stopped = nil, nil
	p.listed, p.refilled = nil, nil
	if err := p.readSettings(); err != nil {
		return err
	}
	rows, err := p.console.show("DATABASES")
	reaches := map[string]bool{}
	for _, r := range rows {
		p.listed = append(p.listed, r["name"])
		if r["paused"] == "1" {
			p.stopped = append(p.stopped, r["name"])
		}
		if r["port"] != strconv.Itoa(p.proxy.Port) {
			continue
		}
		hosts := r["host"]
		if _, known := reaches[hosts]; !known {
			reaches[hosts] = slices.ContainsFunc(strings.Split(hosts, ","), p.isProxy)
		}
		if !reaches[hosts] {
			continue
		}
		p.ours = append(p.ours, r["name"])
		if n := r.number(minPoolSize); n > 0 && n != p.settings.number(minPoolSize) {
			p.refilled = append(p.refilled, r["name"])
		}
	}
	return err
}

// isProxy reports whether the proxy listens on an address of a host.
func (p *pooler) isProxy(host string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	addresses, _ := net.DefaultResolver.LookupIP(ctx, "ip", strings.TrimSpace(host)) // advice reports it if no database remains
	if p.proxy.IP != nil && !p.proxy.IP.IsUnspecified() {
		return slices.ContainsFunc(addresses, p.proxy.IP.Equal)
	}
	own, _ := net.InterfaceAddrs() // likewise
	return slices.ContainsFunc(addresses, net.IP.IsLoopback) || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && slices.ContainsFunc(addresses, network.IP.Equal)
	})
}

// databasesWith returns the proxy's databases that have a pool that matches.
func (p *pooler) databasesWith(match func(row) bool) (names []string, _ error) {
	rows, err := p.console.show("POOLS")
	for _, r := range rows {
		if match(r) && slices.Contains(p.ours, r["database"]) {
			names = append(names, r["database"])
		}
	}
	return names, err
}

func logsIn(pool row) bool { return pool["sv_login"] != "0" }

// inTransaction ignores a pool in session mode, which keeps its connections for as long as the clients do.
func inTransaction(pool row) bool { return pool["sv_active"] != "0" && !inSessionMode(pool) }

func inSessionMode(pool row) bool { return pool["pool_mode"] == "session" }

// awaitNone waits until no pool matches, or ctx is done.
func (p *pooler) awaitNone(ctx context.Context, match func(row) bool) error {
	for {
		if names, err := p.databasesWith(match); len(names) == 0 || !wait.For(ctx, pollInterval) {
			return err
		}
	}
}

// prepare waits for pools that are growing; see pause.
func (p *pooler) prepare(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if err := p.refresh(); err != nil {
		return err
	}
	if err := p.checkProcess(); err != nil {
		return err
	}
	return p.awaitNone(ctx, logsIn)
}

// pause pauses each database at a moment when it has no login in progress, or else when ctx is done. PgBouncer
// would count an interrupted login as failed, and reject clients after the pause until it has retried.
func (p *pooler) pause(ctx context.Context) error {
	if err := p.suspendRefills(); err != nil {
		return err
	}
	for left := without(p.ours, p.stopped); len(left) > 0; {
		busy, err := p.databasesWith(func(pool row) bool { return logsIn(pool) && ctx.Err() == nil })
		if err != nil {
			return err
		}
		due := without(left, busy)
		p.paused = append(p.paused, due...)
		if err := p.console.apply(due, "PAUSE"); err != nil {
			return err
		}
		if left = without(left, due); len(left) > 0 {
			wait.For(ctx, pollInterval)
		}
	}
	return p.suspendRefills() // another proxy may have restored the setting while no database was paused
}

// resume resumes the databases that this process has paused. It also resumes each of the proxy's databases when it
// first sees it, because an earlier process may have been killed during a change.
func (p *pooler) resume() error {
	if !p.relisted {
		if err := p.relist(); err != nil {
			return err
		}
	}
	if err := p.refresh(); err != nil {
		return err
	}
	unseen := without(p.ours, p.adopted)
	p.paused, p.adopted = append(p.paused, unseen...), append(p.adopted, unseen...)
	due := only(p.stopped, p.paused)
	commands := []string{"RESUME"}
	if p.upgraded { // PgBouncer would keep reporting the old version to new clients
		commands = []string{"RECONNECT", "RESUME"}
	}
	if err := p.resumeUnlisted(commands); err != nil { // before the others; see unlisted.go
		return err
	}
	if err := p.console.apply(due, commands...); err != nil {
		return err
	}
	// An unlisted database without a pool is still paused when a client returns.
	p.paused, p.upgraded = without(p.paused, slices.Concat(p.ours, due)), false
	p.stopped = without(p.stopped, due)
	return p.restoreRefills()
}

func without(all, except []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(except, name) })
}

func only(all, wanted []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return !slices.Contains(wanted, name) })
}

// advice returns what would cause errors in applications during a change. It follows a refresh.
func (p *pooler) advice() (problems []string, _ error) {
	sessions, err := p.databasesWith(inSessionMode)
	if err != nil {
		return nil, err
	}
	report := func(wrong bool, format string, args ...any) {
		if wrong {
			problems = append(problems, fmt.Sprintf(format, args...))
		}
	}
	user := p.console.config.User
	listed := func(key string) bool {
		return slices.Contains(strings.Fields(strings.ReplaceAll(p.settings[key], ",", " ")), user)
	}
	retry, _ := strconv.ParseFloat(p.settings["server_login_retry"], 64) // an unknown value needs no advice
	report(len(p.ours) == 0, `none of its databases connects to %s yet; check the section [databases], where "*" counts only once it is used`, p.proxy)
	report(listed("stats_users") && !listed("admin_users"), "%q is not allowed to pause it; add that user to admin_users", user)
	report(len(sessions) > 0, "clients of %q lose their connections in each change; set pool_mode = transaction", slices.Compact(sessions))
	report(retry > 1, "one interrupted login blocks clients for %g s; set server_login_retry = 1", retry)
	return append(problems, p.refillAdvice()...), nil
}
