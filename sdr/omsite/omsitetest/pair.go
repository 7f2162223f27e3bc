// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsitetest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite"
	"github.com/gausskit/gausskit/sdr/omsite/internal/sitesim"
)

// The names of the sites. North has the machines n1 and n2, and South has s1 and s2.
const (
	North = "north"
	South = "south"
)

// rowPrefix distinguishes rows from other WAL records.
const rowPrefix = "row:"

// Options selects the kind of both clusters.
type Options struct {
	HasCM bool // CM manages them
	// SharedStorage gives each cluster one storage. Its WAL reaches the other site by [gssdr.Stream].
	SharedStorage bool
}

// Pair holds two clusters, each with two machines. It is safe for concurrent use, and needs no cleanup.
type Pair struct {
	options Options
	created time.Time

	mu       sync.Mutex
	world    *sitesim.World
	off      map[string]bool // by machine
	mistakes []error         // of the current command
}

// NewPair returns two independent clusters with different databases, each with a primary and a standby.
func NewPair(o Options) *Pair {
	p := &Pair{options: o, created: time.Now(), world: sitesim.New(), off: map[string]bool{}}
	p.world.Reachable = func(h *sitesim.Host) bool { return !p.off[h.Name] }
	p.world.Errorf = func(format string, args ...any) { p.mistakes = append(p.mistakes, fmt.Errorf(format, args...)) }
	if o.SharedStorage {
		p.world.AddStorage(gssdr.Stream)
	}
	if o.HasCM {
		p.world.AddCM()
	}
	return p
}

// Config returns the configuration of a site for [omsite.New], which rejects it unless the site is
// North or South. A test can wrap its Exec to record commands or make them fail.
func (p *Pair) Config(site string) omsite.Config {
	c := omsite.Config{
		Name: site, Port: sitesim.Port, Exec: executor{p}, HasCM: p.options.HasCM,
		Env:      []string{"GAUSSHOME=" + sitesim.Home, "PGHOST=" + sitesim.RunDir},
		Login:    func(context.Context) (gssdr.Login, error) { return gssdr.NewLogin(sitesim.User, sitesim.Password) },
		Patience: 20 * time.Second,
		Poll:     10 * time.Millisecond,
	}
	if p.options.SharedStorage {
		c.Storage = gssdr.Stream
		c.Env = append(c.Env, "DSS_HOME="+sitesim.DSSHome)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range p.world.At(site) {
		c.Nodes = append(c.Nodes, omsite.Node{Name: h.Name, Host: h.Name, Address: h.Address, Dir: sitesim.DataDir})
	}
	return c
}

// Write commits a row at a site. It fails if no server there accepts writes.
func (p *Pair) Write(site, row string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range p.world.At(site) {
		if h.Writes() && !h.Maintained {
			p.world.Commit(h, rowPrefix+row)
			p.world.Replicate()
			return nil
		}
	}
	return fmt.Errorf("omsitetest: write to %s: no server accepts writes", site)
}

// Rows returns the rows of a site's primary or main standby, or nil if it has neither.
func (p *Pair) Rows(site string) (rows []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range p.world.At(site) {
		if !h.Leads() {
			continue
		}
		for _, record := range h.WAL {
			if row, ok := strings.CutPrefix(record, rowPrefix); ok {
				rows = append(rows, row)
			}
		}
		break
	}
	return rows
}

// PauseReplication keeps new rows from reaching the other site, as a slow link does. The sites stay connected, and
// the primary site acknowledges writes. A failover then loses those rows, and a switchover waits for them.
func (p *Pair) PauseReplication() { p.setLagging(true) }

// ResumeReplication sends the standby site the rows that it lacks, if the primary site runs.
func (p *Pair) ResumeReplication() { p.setLagging(false) }

func (p *Pair) setLagging(lagging bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.world.Lagging = lagging
	p.world.Replicate()
}

// PowerOff stops the servers of the named machines or whole sites, and makes them unreachable.
func (p *Pair) PowerOff(names ...string) error {
	return p.each("power off", names, func(h *sitesim.Host) {
		p.off[h.Name] = true
		h.Runs = false
		h.DSS.Serves = false
	})
}

// PowerOn makes the named machines or whole sites reachable again. Their servers stay stopped, even
// with CM, until a task such as sdr.Return starts them.
func (p *Pair) PowerOn(names ...string) error {
	return p.each("power on", names, func(h *sitesim.Host) { delete(p.off, h.Name) })
}

// each changes the named machines, or none if a name is unknown.
func (p *Pair) each(op string, names []string, change func(*sitesim.Host)) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var hosts []*sitesim.Host
	for _, name := range names {
		found := p.world.At(name)
		if h := p.world.Hosts[name]; h != nil {
			found = append(found, h)
		}
		if len(found) == 0 {
			return fmt.Errorf("omsitetest: %s %q: no such site or machine", op, name)
		}
		hosts = append(hosts, found...)
	}
	for _, h := range hosts {
		change(h)
	}
	p.world.Replicate()
	return nil
}

// executor runs commands on the machines of a pair.
type executor struct{ *Pair }

// Run implements [plan.Executor].
func (e executor) Run(ctx context.Context, host string, c plan.Command) (result plan.Result, err error) {
	if ctx.Err() != nil {
		return plan.Result{}, context.Cause(ctx)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	h := e.world.Hosts[host]
	if h == nil || e.off[host] {
		return plan.Result{}, fmt.Errorf("omsitetest: connect to %q: no route to host", host)
	}
	defer func() {
		if recover() != nil { // the simulated programs do not count their arguments
			err = fmt.Errorf("omsitetest: run on %s: not simulated: a command with too few arguments", host)
		}
	}()
	e.mistakes = nil
	e.world.Now = int(time.Since(e.created) / time.Second)
	result = h.Do(e.world, c)
	e.world.Replicate()
	if err := errors.Join(e.mistakes...); err != nil {
		return plan.Result{}, fmt.Errorf("omsitetest: run on %s: %w", host, err)
	}
	return result, nil
}
