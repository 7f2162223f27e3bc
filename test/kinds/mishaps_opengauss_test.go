// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/network/sqlstate"
	"github.com/gausskit/gausskit/test/fixture"
)

func openGaussBatches() []batch {
	small := kindNamed(quorum).withKeys(func(*cluster, *host) string {
		return "server: {parameters: {max_process_memory: 4GB, enable_memory_limit: 'on', shared_buffers: 64MB, cstore_buffers: 16MB, " +
			"max_connections: 50, checkpoint_segments: 2, wal_keep_segments: 2}}"
	})
	return []batch{
		batch{engine: fixture.OpenGauss, kind: small}.
			then(mishap{"account-locked", lockAccount}).
			then(mishap{"memory-full", useAllMemory}).
			then(mishap{"wal-retention", writeWithoutTheStandby}),
	}
}

func lockAccount(c *cluster) func() {
	c.query(c.primary(), "ALTER USER gausskit ACCOUNT LOCK")
	return func() { c.query(c.primary(), "ALTER USER gausskit ACCOUNT UNLOCK") }
}

// useAllMemory prepares statements with large constants in one session.
func useAllMemory(c *cluster) func() {
	if c.query(c.primary(), "SHOW enable_memory_limit") != "on" {
		c.Fatal("the server has turned its memory limit off, so the session would take all memory of this machine")
	}
	conn, err := pgx.ConnectConfig(c.Context(), c.connection("any", c.primary()))
	c.Must(err)
	for n, size := 0, 8<<20; size >= 1<<10; n++ {
		_, err := conn.PgConn().Exec(c.Context(), fmt.Sprintf("PREPARE p%d AS SELECT '%s'", n, strings.Repeat("x", size))).ReadAll()
		if sqlstate.Is(err, "YY006") {
			size /= 2
		} else {
			c.Must(err)
		}
	}
	return func() { c.Must(conn.Close(c.Context())) }
}

func writeWithoutTheStandby(c *cluster) func() {
	c.powerOff(c.standbys()[0])
	for range 10 {
		c.awaitCommit()
		c.query(c.primary(), "SELECT pg_switch_xlog()")
	}
	c.given()
	return nil
}
