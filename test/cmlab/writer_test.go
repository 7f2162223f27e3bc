// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package cmlab

import (
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// writer is an application that knows only the virtual IP address.
type writer struct {
	*fixture.Writer
	l *lab
}

func (l *lab) server(address string) *pgx.ConnConfig {
	cfg, err := gausspgx.ParseConfig(fmt.Sprintf("host=%s port=15400 user=app password=%s dbname=postgres sslmode=disable connect_timeout=10", address, appPassword))
	l.Must(err)
	cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	return cfg
}

func (l *lab) client(address string) testbed.Client {
	return testbed.NewLoyalClient(l.server(address), "app.rows", nil, l.Now)
}

func (l *lab) startWriter() *writer {
	l.Helper()
	w := &writer{l.StartWriter("the application", l.client(virtualIP), 20*time.Millisecond, time.Second), l}
	w.measure()
	return w
}

// measure waits until writes succeed. It returns the longest gap between two acknowledgements, and
// the number of series of failed writes, since the previous call.
func (w *writer) measure() (gap time.Duration, outages int64) {
	w.l.Helper()
	w.AwaitCommit()
	gap, _ = w.Blocked()
	w.Gaps.Mark()
	return gap.Round(10 * time.Millisecond), w.Outages.Swap(0)
}

// report logs the effect of an event on the writer, and checks that each running host has every
// acknowledged row. It returns the longest gap.
func (w *writer) report(event string) time.Duration {
	w.l.Helper()
	gap, outages := w.measure()
	acks := w.Ledger.Snapshot()
	for _, h := range w.l.hosts {
		if h.first == nil {
			continue
		}
		w.l.Await("all acknowledged rows on "+h.Name, func() error {
			w.Ledger.Compare(acks, w.l.Rows(w.l.client(h.Addr)))
			if missing := w.Ledger.Missing(); len(missing) > 0 {
				return fmt.Errorf("row %d is missing", missing[0].N)
			}
			return nil
		})
	}
	w.l.Note("RESULT %s: longest gap %v, %d series of failed writes, all %d acknowledged rows present", event, gap, outages, len(acks))
	return gap
}

// undisturbed is like report, for an event that must not fail any write.
func (w *writer) undisturbed(event string) {
	w.l.Helper()
	outages := w.Outages.Load()
	if w.report(event); outages > 0 {
		w.l.Errorf("%s: writes failed %d times, want never", event, outages)
	}
}
