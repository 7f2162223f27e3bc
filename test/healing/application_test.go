// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package healing

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// application writes to every member, so that it notices a new primary at once, and also a second one.
type application struct {
	db     *untidy.Database
	ledger *testbed.Ledger
	gaps   rowtest.Gaps
}

func (c *cluster) server(h *host) untidy.Server {
	password := strings.TrimSpace(c.ReadFile(c.Path("secrets/app-password")))
	return untidy.Server{Name: h.Name, DSN: fmt.Sprintf("host=%s user=app password=%s dbname=orders sslmode=disable", h.Addr, password)}
}

func (c *cluster) servers(hosts []*host) (all []untidy.Server) {
	for _, h := range hosts {
		all = append(all, c.server(h))
	}
	return all
}

func (c *cluster) login(h *host) *pgx.ConnConfig {
	// A standby would otherwise log each refused write.
	config, err := pgx.ParseConfig(c.server(h).DSN + " connect_timeout=1 log_min_messages=fatal")
	c.Must(err)
	return config
}

func (c *cluster) startApplication() *application {
	a := &application{ledger: testbed.NewLedger()}
	name := c.awaitStatus("a primary", c.Timeout, c.replicates).Primary
	config := untidy.Config{
		Servers: c.servers(c.members), Tablespace: c.Path("tablespace/untidy"),
		Collation: untidy.CollationFor(*pgbinFlag), Interval: 300 * time.Millisecond,
	}
	for _, h := range c.members {
		if h.Name == name {
			c.Exec(c.login(h), "CREATE TABLE acked (n bigint PRIMARY KEY)")
			c.createFaultTables(h)
			c.Must(c.WithTimeout(func(ctx context.Context) (err error) {
				a.db, err = untidy.Create(ctx, config, c.server(h))
				return err
			}))
		}
		w := &testbed.Writer{
			To:     testbed.NewLoyalClient(c.login(h), "acked", map[string]ha.MemberID{"5432": h.ID()}, c.Now),
			Ledger: a.ledger, Pace: 100 * time.Millisecond, Rest: 200 * time.Millisecond, Limit: 2 * time.Second,
			Acknowledged: func(ack testbed.Ack, _ time.Duration) { a.gaps.Add(ack.When.To) },
		}
		c.Go(w.Write)
	}
	c.Cleanup(a.db.Start(c.Context()))
	return a
}

// awaitWrites waits for the acknowledgement of a write that starts after the call, by any member but the given one,
// which may be nil.
func (c *cluster) awaitWrites(except *host) {
	c.Helper()
	from := c.Now()
	c.Until("writes", func() bool {
		acks := c.app.ledger.Snapshot()
		return len(acks) > 0 && acks[len(acks)-1].When.From > from && c.primary() != except
	})
}

// checkData compares all members with the acknowledged writes. Only the member in mayLose can have lost any: those that
// it acknowledged since the mark. It returns their number.
func (c *cluster) checkData(mayLose *host, since mark) int {
	c.Helper()
	primary, acks := c.primary(), c.app.ledger.Snapshot()
	if late := testbed.BehindBacks(acks); len(late) > 0 {
		c.Fatalf("two servers acknowledged writes: %s acknowledged %d rows after its successor's first", late[0].Member, len(late))
	}
	lost := c.app.ledger.Compare(acks, c.Rows(testbed.NewLoyalClient(c.login(primary), "acked", nil, c.Now)))
	for _, ack := range lost {
		if mayLose == nil || ack.Member != mayLose.ID() || ack.When.To < since.at {
			c.Fatalf("%d acknowledged rows are missing on %s, such as %+v", len(lost), primary, ack)
		}
	}
	if mayLose != nil {
		c.app.db.Doubt(since.db, c.app.db.Mark())
	}
	c.Must(c.WithTimeout(func(ctx context.Context) error {
		return c.app.db.Check(ctx, c.server(primary), c.servers(fixture.Without(c.members, primary))...)
	}))
	return len(lost)
}

// mark is a position in the history of writes.
type mark struct {
	at time.Duration
	db untidy.Mark
}
