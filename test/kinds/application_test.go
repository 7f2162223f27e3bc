// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/test/testbed"
)

const table = "acked"

// startApplication starts one writer for each server, so that it notices every server that acknowledges rows.
func (c *cluster) startApplication() {
	c.ledger = rowtest.NewLedger()
	c.Table(c.connection("read-write", members(c.sites[0].hosts)...), table)
	for _, h := range members(c.hosts) {
		w := &rowtest.Writer{To: c.client(h), Ledger: c.ledger, Pace: 100 * time.Millisecond, Rest: 500 * time.Millisecond, Limit: 4 * time.Second}
		c.Go(w.Write)
	}
	c.awaitCommit()
}

func (c *cluster) connection(attrs string, hosts ...*host) *pgx.ConnConfig {
	var list []string
	for _, h := range hosts {
		list = append(list, h.Addr)
	}
	const format = "host=%s user=app password=%s dbname=orders sslmode=disable connect_timeout=3 default_query_exec_mode=exec target_session_attrs=%s"
	cfg, err := gausspgx.ParseConfig(fmt.Sprintf(format, strings.Join(list, ","), strings.TrimSpace(c.ReadFile(c.Path("secrets/app-password"))), attrs))
	c.Must(err)
	return cfg
}

func (c *cluster) client(h *host) *testbed.PostgresClient {
	return testbed.NewLoyalClient(c.connection("any", h), table, map[string]ha.MemberID{"5432": h.ID()}, c.Now)
}

// acksSince returns the acknowledged rows that were sent after a time. Any goroutine may call it.
func (c *cluster) acksSince(t time.Duration) []rowtest.Ack {
	return slices.DeleteFunc(slices.Clone(c.ledger.Snapshot()), func(a rowtest.Ack) bool { return a.When.From <= t })
}

func (c *cluster) lastAck() rowtest.Ack {
	acks := c.ledger.Snapshot()
	return acks[len(acks)-1]
}

// primary returns the host that acknowledged the latest row.
func (c *cluster) primary() *host { return c.host(c.lastAck().Member) }

// awaitCommit waits for a row that is sent after the call.
func (c *cluster) awaitCommit() {
	c.Helper()
	c.awaitRows(1)
}

func (c *cluster) awaitRows(count int) {
	c.Helper()
	since := c.Now()
	c.Until("acknowledged rows", func() bool { return len(c.acksSince(since)) >= count })
}

// awaitCopies waits until every member has a new row.
func (c *cluster) awaitCopies() {
	c.Helper()
	c.awaitCommit()
	newest := c.lastAck().N
	c.Await("the latest row on all members", func() error { return c.checkCopies(newest) })
}

// checkCopies returns an error unless every member has a row.
func (c *cluster) checkCopies(row int64) error {
	for _, h := range members(c.hosts) {
		err := c.WithTimeout(func(ctx context.Context) error {
			rows, err := c.client(h).Rows(ctx)
			if err == nil && !slices.Contains(rows, row) {
				return fmt.Errorf("row %d is not among its %d rows", row, len(rows))
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", h, err)
		}
	}
	return nil
}

// wallTime converts a time of the ledger.
func (c *cluster) wallTime(t time.Duration) time.Time { return time.Now().Add(t - c.Now()) }
