// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// gaussTables is the untidy database of openGauss, with the rows that the members last had in common.
type gaussTables struct {
	untidy.Gauss
	rows untidy.Digest
	step int
}

// createGaussTables returns nil for the stand-in. It also moves the table "acked" to the relative tablespace.
func (c *cluster) createGaussTables(primary *host) *gaussTables {
	if c.engine.simulated {
		return nil
	}
	g := &gaussTables{Gauss: untidy.Gauss{Database: "orders", Location: c.Path("tablespace/untidy")}}
	c.Must(g.Create(c.sqlOn(primary)))
	_, err := c.sqlOn(primary)("orders", "ALTER TABLE acked SET TABLESPACE near")
	c.Must(err)
	g.rows, err = g.Digest(c.sqlOn(primary))
	c.Must(err)
	return g
}

// checkGaussTables checks that the tables have survived a scenario, and that a change of them reaches all members.
func (c *cluster) checkGaussTables(g *gaussTables) {
	c.Helper()
	primary := c.sqlOn(c.primary())
	c.Must(g.Check(primary, g.rows))
	g.step++
	c.Must(g.Change(primary, g.step))
	var err error
	g.rows, err = g.Digest(primary)
	c.Must(err)
	for _, h := range fixture.Without(c.members(), c.primary()) {
		c.Await("the untidy tables on "+h.Name, func() error { return g.Check(c.sqlOn(h), g.rows) })
	}
}

// sqlOn runs statements as the application's user, which is an administrator.
func (c *cluster) sqlOn(h *host) untidy.SQL {
	return func(database, statements string) (value string, err error) {
		err = c.WithTimeout(func(ctx context.Context) error {
			conn, err := gausspgx.Connect(ctx, h.dsn+" dbname="+database)
			if err != nil {
				return err
			}
			defer conn.Close(ctx)
			results, err := conn.PgConn().Exec(ctx, statements).ReadAll()
			if err == nil && len(results[0].Rows) > 0 {
				value = string(results[0].Rows[0][0])
			}
			return err
		})
		return value, err
	}
}
