// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package cmlab

import (
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/testbed"
)

func (l *lab) server(address string) *pgx.ConnConfig {
	cfg, err := gausspgx.ParseConfig(fmt.Sprintf("host=%s port=15400 user=app password=%s dbname=postgres sslmode=disable connect_timeout=10", address, appPassword))
	l.Must(err)
	cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	return cfg
}

func (l *lab) client(address string) testbed.Client {
	return testbed.NewLoyalClient(l.server(address), "app.rows", nil, l.Now)
}

// startWriter starts an application that knows only the virtual IP address.
func (l *lab) startWriter() {
	l.Helper()
	l.app = l.StartWriter("the application", l.client(virtualIP), 20*time.Millisecond, time.Second)
	l.measure()
}

// measure waits until writes succeed. It returns the longest gap between two acknowledgements, and
// the number of series of failed writes, since the previous call.
func (l *lab) measure() (gap time.Duration, outages int64) {
	l.Helper()
	l.app.AwaitCommit()
	gap, _ = l.app.Blocked()
	l.app.Gaps.Mark()
	return gap.Round(10 * time.Millisecond), l.app.Outages.Swap(0)
}

// report logs the effect of an event on the writer, and checks that each running host has every
// acknowledged row. It returns the longest gap.
func (l *lab) report(event string) time.Duration {
	l.Helper()
	gap, outages := l.measure()
	acks := l.app.Ledger.Snapshot()
	for _, h := range l.hosts {
		if h.first == nil {
			continue
		}
		l.Await("all acknowledged rows on "+h.Name, func() error {
			l.app.Ledger.Compare(acks, l.Rows(l.client(h.Addr)))
			if missing := l.app.Ledger.Missing(); len(missing) > 0 {
				return fmt.Errorf("row %d is missing", missing[0].N)
			}
			return nil
		})
	}
	l.Note("RESULT %s: longest gap %v, %d series of failed writes, all %d acknowledged rows present", event, gap, outages, len(acks))
	return gap
}

// undisturbed is like report, for an event that must not fail any write.
func (l *lab) undisturbed(event string) {
	l.Helper()
	outages := l.app.Outages.Load()
	if l.report(event); outages > 0 {
		l.Errorf("%s: writes failed %d times, want never", event, outages)
	}
}
