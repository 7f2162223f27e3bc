// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
)

var runs = flag.Int("runs", 0, "`number` of times that TestCompare repeats each event; 0 skips the test")

// manager is a way to run the cluster.
type manager struct {
	name       string
	setUp      func(*lab) // gets an installed cluster that CM does not run yet
	boot       string     // starts the manager on a host
	await      func(*lab) *host
	switchover func(to *host) string
	goClient   bool // the Go client works with this manager
}

// TestCompare measures the longest gap between acknowledged writes to a virtual IP address, under CM
// and under gausskit. Under gausskit it also measures the gaps of the Go client.
func TestCompare(t *testing.T) {
	if *runs < 1 {
		t.Skip("compares outages under CM and under gausskit; needs the flag -runs")
	}
	cm := func(name, tuning string) manager {
		return manager{name: name, boot: startCM, await: (*lab).awaitCM,
			setUp:      func(l *lab) { l.run(tuning+"\n"+startCM, l.hosts...) },
			switchover: switchoverByCM}
	}
	gausskit := manager{name: "gausskit", boot: "systemctl enable --now gausskit-member", await: (*lab).awaitMembers, goClient: true,
		setUp: func(l *lab) {
			l.run(startCM, l.hosts...)
			primary := l.awaitCM()
			l.startShadows()
			l.step("cm_ctl pause", primary)
			l.takeOver(primary)
			l.run("gausskit edit-config --yes --set durability.quorum=true --set failoverLimit=-1", primary)
			l.Await("the pending restarts", func() error { // the restarted managers may still be starting
				_, err := l.try(primary, "gausskit restart --pending --primary --yes")
				return err
			})
		},
		switchover: func(to *host) string { return "gausskit switchover --yes " + to.member }}
	// enable_e2e_rto is CM's documented switch for its shortest timeouts.
	fast := "sed -i 's/^enable_e2e_rto.*/enable_e2e_rto = 1/' /opt/huawei/data/cmserver/*/cm_*.conf"
	for _, m := range []manager{cm("cm", ""), cm("cm-fast", fast), gausskit} {
		t.Run(m.name, func(t *testing.T) {
			if l := newLab(t); l != nil {
				l.compare(m)
			}
		})
	}
}

func (l *lab) compare(m manager) {
	l.install()
	m.setUp(l)
	primary := m.await(l)
	l.startWriter()
	apps := []*fixture.Writer{l.app}
	if m.goClient {
		apps = append(apps, l.startGoClient())
	}
	gaps := map[string][]time.Duration{}
	measure := func(event string, cause func()) {
		for _, app := range apps {
			app.AwaitCommit()
			app.Gaps.Mark()
		}
		cause()
		for _, app := range apps {
			app.Verify(event)
			gap, _ := app.Blocked()
			key := event + ", " + app.Name
			gaps[key] = append(gaps[key], gap)
		}
		l.report(event)
	}
	for range *runs {
		to := l.hosts[primary.number%len(l.hosts)]
		measure("switchover", func() { l.run(m.switchover(to), to) })
		primary = m.await(l)

		measure("host lost", func() { l.cutPower(primary) })
		l.boot(primary)
		l.run(m.boot, primary)
		primary = m.await(l)
	}
	for _, key := range slices.Sorted(maps.Keys(gaps)) {
		l.Note("RESULT %s: %s: %s", m.name, key, spread(gaps[key]))
	}
}

// spread formats the median and the range.
func spread(gaps []time.Duration) string {
	slices.Sort(gaps)
	return fmt.Sprintf("%.2f s (%.2f to %.2f)", gaps[len(gaps)/2].Seconds(), gaps[0].Seconds(), gaps[len(gaps)-1].Seconds())
}
