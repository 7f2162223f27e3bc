// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"flag"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
	"github.com/gausskit/gausskit/test/fixture"
)

var (
	switchovers   = flag.Int("switchovers", 4, "number of switchovers in TestSwitchoversCauseNoElection")                     // read-only
	defaultTiming = flag.Bool("default-timing", false, "run that test with the default timeouts, which need an idle machine") // read-only
	busyLoops     = flag.Int("busy-loops", 0, "number of processes that compete with the switchovers for the processors")     // read-only
)

// TestSwitchoversCauseNoElection swaps two sites in quorum mode under a writer, and prints how long writes were blocked.
// The standbys of a promoted site restart before they can connect, which they must not take for a failure of their primary.
func TestSwitchoversCauseNoElection(t *testing.T) {
	l := newLab(t, 6)
	if l == nil {
		return
	}
	from, to := newSites(l, l.OpenGauss())
	for name := range from.machines {
		from.machines[name].Quorum = true
		from.machines[name].DefaultTiming = *defaultTiming
		to.machines[name].Quorum = true
		to.machines[name].DefaultTiming = *defaultTiming
	}
	from.start("m-1", "m-2", "m-3")
	from.createData(from.leads(3))
	to.start("m-1", "m-2", "m-3")
	to.follows()
	open := func(s *site) sdr.Site { return hasite.New(s.store, s.name, "test") }
	perform(l)(sdr.Start(open(from), open(to)))
	servers, err := gausspgx.ParseConfig(fixture.AppURL(password, 1, l.Hosts...))
	l.Must(err)
	l.Backoff = 100 * time.Millisecond // each attempt logs in to six servers
	w := l.StartWriter("the application", l.Table(servers, "numbers"), 20*time.Millisecond, time.Minute)
	stop := l.BusyLoops(*busyLoops)
	w.Measure("switchover between sites", *switchovers, func() func() {
		before := len(to.history())
		perform(l)(sdr.Switchover(open(from), open(to)))
		return func() {
			to.leads(3)
			from.follows()
			if terms := to.history()[before:]; len(terms) != 1 || terms[0].Cause != "cluster promoted" {
				t.Errorf("the new terms of %s are %+v, want only the promotion of the cluster", to.name, terms)
			}
			from, to = to, from
		}
	})
	stop()
	from.checkData(from.leads(3), to)
}

func (s *site) history() []ha.TermEntry {
	terms, err := s.admin.History(s.Context())
	s.Must(err)
	return terms
}
