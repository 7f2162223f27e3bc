// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Defaults and limits of a [Collector].
const (
	DefaultTimeout  = 2 * time.Second
	DefaultParallel = 256
	// MaxMembers bounds the number of members that one discovery run can add to a cluster.
	MaxMembers = 10_000
)

// Collector discovers clusters and refreshes their snapshots. It is safe for concurrent use. Its
// fields must not change after the first call.
type Collector struct {
	Drivers []Driver
	// Networks restricts which server-reported addresses the collector connects to, and therefore
	// where it sends credentials. The addresses given to Discover are always allowed. If the list
	// is empty, the collector may connect to the hosts given to Discover, loopback addresses, and
	// private networks (RFC 1918 and RFC 4193).
	Networks []netip.Prefix
	// Ports lists the ports to try on a replica's host when the upstream does not know the
	// replica's port.
	Ports    []uint16
	Timeout  time.Duration // for one probe; 0 means DefaultTimeout
	Parallel int           // limit on concurrent probes across all calls; 0 means DefaultParallel

	once  sync.Once
	slots chan struct{}
}

// Driver returns the driver for a kind of database, or nil.
func (c *Collector) Driver(kind Kind) Driver {
	for _, d := range c.Drivers {
		if slices.Contains(d.Kinds(), kind) {
			return d
		}
	}
	return nil
}

// Discover finds the members of a cluster, starting from the given addresses (host:port). It fails
// only if none of these addresses can be probed; [FailureOf] classifies that error.
func (c *Collector) Discover(ctx context.Context, addresses ...string) (Snapshot, error) {
	var seeds []string
	for _, text := range addresses {
		address, err := ParseAddress(text, 0)
		if err != nil {
			return Snapshot{}, err
		}
		if !slices.Contains(seeds, address) {
			seeds = append(seeds, address)
		}
	}
	if len(seeds) == 0 {
		return Snapshot{}, errors.New("topology: discovery needs an address")
	}
	results := make([]result, len(seeds))
	each(len(seeds), func(i int) { results[i] = c.probe(ctx, seeds[i], c.detect) })
	first := slices.IndexFunc(results, func(r result) bool { return r.err == nil })
	if first < 0 {
		errs := make([]error, len(seeds))
		for i, r := range results {
			errs[i] = fmt.Errorf("cannot probe %s: %w", seeds[i], r.err)
		}
		return Snapshot{}, errors.Join(errs...)
	}
	run := newCollection(Snapshot{Kind: results[first].member.Kind, Seeds: seeds}, c.Ports, time.Now())
	run.systemID = results[first].member.SystemID
	for i, seed := range seeds {
		run.add(seed, results[i])
	}
	return c.collect(ctx, run), ctx.Err()
}

// Refresh probes all members of a snapshot again, and adds the members that have joined. A member
// that no longer answers stays in the snapshot with its last known state. If ctx is done first, the
// members that were not probed are [Unavailable].
func (c *Collector) Refresh(ctx context.Context, previous Snapshot) Snapshot {
	return c.collect(ctx, newCollection(previous, c.Ports, time.Now()))
}

// Probe returns the current state of one member, without changing its position in the replication
// tree.
func (c *Collector) Probe(ctx context.Context, m Member) Member {
	if m.Seen.IsZero() {
		ctx = c.restrict(ctx, m.Address, nil)
	}
	probe := c.detect
	if d := c.Driver(m.Kind); d != nil {
		probe = d.Probe
	}
	now := updated(m, c.probe(ctx, m.Address, probe).ofCluster(m.Kind, m.SystemID))
	if now.Binlog != nil && keptChannel(&m, &now) {
		now.lead()
	}
	return now
}

func (c *Collector) collect(ctx context.Context, run *collection) Snapshot {
	probe := c.detect
	if d := c.Driver(run.previous.Kind); d != nil {
		probe = d.Probe
	}
	probeAll := func(addresses []string) {
		results := make([]result, len(addresses))
		each(len(addresses), func(i int) {
			results[i] = c.probe(c.restrict(ctx, addresses[i], run.previous.Seeds), addresses[i], probe)
		})
		for i, address := range addresses {
			run.add(address, results[i])
		}
	}
	probeAll(run.known())
	s := run.assemble()
	for next := run.leads(s); len(next) > 0; next = run.leads(s) {
		probeAll(next)
		s = run.assemble()
	}
	// A replica that was read after its primary can appear to be ahead of it.
	if again := overtaken(s); len(again) > 0 {
		probeAll(again)
		s = run.assemble()
	}
	return s
}

func each(n int, do func(i int)) {
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { do(i) })
	}
	wg.Wait()
}

// restrict returns a context in which [Dial] connects to address only if that address is allowed.
func (c *Collector) restrict(ctx context.Context, address string, seeds []string) context.Context {
	onSeedHost := slices.ContainsFunc(seeds, func(seed string) bool { return hostOf(seed) == hostOf(address) })
	if slices.Contains(seeds, address) || (onSeedHost && len(c.Networks) == 0) {
		return ctx
	}
	return context.WithValue(ctx, allowedKey{}, c.allows)
}

func (c *Collector) allows(ip netip.Addr) bool {
	if len(c.Networks) == 0 {
		return ip.IsLoopback() || ip.IsPrivate()
	}
	return slices.ContainsFunc(c.Networks, func(network netip.Prefix) bool { return network.Contains(ip) })
}

// result is the outcome of one probe.
type result struct {
	member Member
	err    error
	start  time.Time
	took   time.Duration
}

func (c *Collector) probe(ctx context.Context, address string, probe func(context.Context, string) (Member, error)) result {
	c.once.Do(func() { c.slots = make(chan struct{}, cmp.Or(max(c.Parallel, 0), DefaultParallel)) })
	r := result{start: time.Now(), err: context.Canceled}
	select {
	case c.slots <- struct{}{}:
		timeout := cmp.Or(c.Timeout, DefaultTimeout)
		limited, cancel := context.WithTimeout(ctx, timeout)
		r.start = time.Now()
		r.member, r.err = probe(limited, address)
		r.took = time.Since(r.start)
		cancel()
		<-c.slots
		switch failure := FailureOf(r.err); {
		case failure == Unreachable && r.took >= timeout:
			r.err = &ProbeError{failure, fmt.Errorf("no answer within %s", timeout)}
		case failure == Refused:
			r.err = &ProbeError{failure, errors.New("connection refused")}
		case failure == NotAllowed:
			r.err = &ProbeError{failure, errNotAllowed}
		}
	case <-ctx.Done():
	}
	if r.err != nil && ctx.Err() != nil {
		// The caller's context ended, so this failure does not mean that the server is down.
		r.err = &ProbeError{Unavailable, fmt.Errorf("the probe was interrupted: %w", ctx.Err())}
	}
	if r.err == nil {
		r.member = canonical(r.member, address)
	}
	return r
}

// canonical normalizes the addresses that a server reported.
func canonical(m Member, address string) Member {
	if m.Upstream != nil {
		upstream := *m.Upstream
		upstream.Address = reportedAddress(upstream.Address, address)
		m.Upstream = &upstream
	}
	m.Sources = slices.Clone(m.Sources)
	for i := range m.Sources {
		m.Sources[i].Address = reportedAddress(m.Sources[i].Address, address)
	}
	m.Peers = reportedAddresses(m.Peers, address)
	m.Downstreams = slices.Clone(m.Downstreams)
	for i := range m.Downstreams {
		m.Downstreams[i].Addresses = reportedAddresses(m.Downstreams[i].Addresses, address)
	}
	return m
}

// ofCluster marks a probe as failed if the server that answered belongs to a different cluster.
func (r result) ofCluster(kind Kind, systemID string) result {
	m := r.member
	switch {
	case r.err != nil:
	case kind != "" && m.Kind != kind && !(m.Kind.greets() && kind.greets()):
		r.err = &ProbeError{Foreign, fmt.Errorf("the server is %s, but the cluster is %s", m.Kind, kind)}
	case systemID != "" && m.SystemID != "" && m.SystemID != systemID:
		r.err = &ProbeError{Foreign, fmt.Errorf("the server has system identifier %s, but the cluster has %s", m.SystemID, systemID)}
	}
	return r
}

// updated returns the state of a member after a probe.
func updated(old Member, r result) Member {
	if r.err != nil {
		// Time during which probes were merely denied or interrupted does not count as downtime.
		wasDown := old.Down()
		old.Failure, old.Error = FailureOf(r.err), r.err.Error()
		if old.FailedSince.IsZero() || old.Down() != wasDown {
			old.FailedSince = r.start
		}
		return old
	}
	m := r.member
	m.Address = old.Address
	m.Aliases = old.Aliases
	m.Seen = r.start
	m.Took = r.took
	if m.Role != Primary {
		m.Parent = old.Parent
	}
	if old.Upstream != nil {
		m.useChannel(func(u Upstream) bool { return sameChannel(u, *old.Upstream) })
	}
	if heardNothing(&old, &m) {
		upstream := *m.Upstream
		upstream.Silence = old.Upstream.Silence + max(m.Seen.Sub(old.Seen)-old.Took, 0)
		m.Upstream = &upstream
	}
	return m
}

// heardNothing reports whether a replica received no message from its upstream between two probes.
// It applies only to replicas that report a heartbeat count.
func heardNothing(old, m *Member) bool {
	if old.Upstream == nil || m.Upstream == nil || m.Upstream.Silence != 0 {
		return false
	}
	before, now := old.Upstream, m.Upstream
	sameLink := before.Address == now.Address && before.State == Streaming && now.State == Streaming
	// GTIDs can also come from the replica itself or from another source. The count of heartbeats
	// includes the channel's own progress.
	level := m.Binlog != nil || old.Received.Compare(m.Received) == Equal
	return sameLink && before.Heartbeats == now.Heartbeats && level
}

// overtaken returns the addresses of the primaries that appear to be behind one of their replicas.
func overtaken(s Snapshot) []string {
	var addresses []string
	for _, n := range newTree(s, Thresholds{}).nodes {
		if top := n.top; n.Up() && top.Up() && !slices.Contains(addresses, top.Address) {
			if order := n.Received.Compare(top.Received); order == Ahead || order == Diverged {
				addresses = append(addresses, top.Address)
			}
		}
	}
	return addresses
}
