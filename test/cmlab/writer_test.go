// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package cmlab

import (
	"fmt"
	"net"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/test/fixture"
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
	server := l.server(virtualIP)
	// The kernel repeats a connection request only after a second, which would round up the gaps.
	server.DialFunc = (&net.Dialer{Timeout: 100 * time.Millisecond}).DialContext
	l.app = l.StartWriter("the application", testbed.NewLoyalClient(server, "app.rows", nil, l.Now), 20*time.Millisecond, time.Second)
	l.measure()
}

// startGoClient starts an application that finds the primary with the help of gausskit's managers.
func (l *lab) startGoClient() *fixture.Writer {
	l.Helper()
	db, err := client.Open(fmt.Sprintf("host=10.77.0.1,10.77.0.2,10.77.0.3 port=15400 user=app password=%s dbname=postgres sslmode=disable", appPassword), client.Options{})
	l.Must(err)
	l.Cleanup(db.Close)
	const table = "app.by_client"
	return l.StartWriter("the Go client", l.InTx(db, table, l.Table(l.server(virtualIP), table)), 20*time.Millisecond, time.Minute)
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
