// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgbouncer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/internal/format/quote"
)

const commandTimeout = time.Second

// row is a row of a SHOW command, by column name.
type row map[string]string

// console is a session with PgBouncer's admin console. It is not safe for concurrent use.
type console struct {
	config *pgconn.Config
	conn   *pgconn.PgConn // nil until the first command, and after a failure
}

func newConsole(dsn string) (*console, error) {
	if regexp.MustCompile(`password\s*=|://[^/@]*:[^/]*@`).MatchString(dsn) {
		return nil, errors.New("other users could read a password in the command line; set PGPASSWORD, or use a password file")
	}
	config, err := pgconn.ParseConfig(withDefaults(dsn))
	if err != nil || !strings.ContainsAny(dsn, "=/") {
		return nil, errors.Join(errors.New(`want a connection string such as "host=127.0.0.1 port=6432 user=pgbouncer"`), err)
	}
	config.Database, config.RuntimeParams = "pgbouncer", map[string]string{"application_name": "gausskit:proxy"}
	config.RequireAuth = cmp.Or(config.RequireAuth, "!password") // any program can listen on the port of a stopped PgBouncer
	return &console{config: config}, nil
}

// withDefaults completes a connection string before it is parsed, because that also reads the password file.
func withDefaults(dsn string) string {
	switch {
	case !strings.Contains(dsn, "://"):
		return "port=6432 user=pgbouncer " + dsn + " dbname=pgbouncer"
	case strings.Contains(dsn, "?"):
		return dsn + "&dbname=pgbouncer"
	}
	return dsn + "?dbname=pgbouncer"
}

func (c *console) address() string {
	return net.JoinHostPort(c.config.Host, strconv.Itoa(int(c.config.Port)))
}

func (c *console) close() {
	if c.conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
		defer cancel()
		_ = c.conn.Close(ctx) // it may be broken
		c.conn = nil
	}
}

// show returns the result of a SHOW command. It reconnects if PgBouncer has restarted.
func (c *console) show(what string) ([]row, error) {
	reused := c.conn != nil
	rows, err := c.exchange("SHOW " + what)
	if reused && c.conn == nil && !pgconn.Timeout(err) {
		return c.exchange("SHOW " + what)
	}
	return rows, err
}

// apply runs commands on each of the databases. It does not wait for the transactions that delay a PAUSE.
func (c *console) apply(databases []string, commands ...string) error {
	const batch = 10 // the console rejects a command that crosses the end of its buffer
	for names := range slices.Chunk(databases, batch) {
		var lines []string
		for _, name := range names {
			for _, command := range commands {
				lines = append(lines, command+" "+quote.Identifier(name))
			}
		}
		if _, err := c.exchange(append(lines, "SHOW VERSION")...); err != nil {
			return fmt.Errorf("%s: %w", strings.Join(commands, " and "), err)
		}
	}
	return nil
}

// set changes a setting until the next reload.
func (c *console) set(key string, value int) error {
	command := fmt.Sprintf("SET %s = '%d'", key, value)
	if _, err := c.exchange(command, "SHOW VERSION"); err != nil {
		return fmt.Errorf("%s: %w", command, err)
	}
	return nil
}

func (c *console) usesUnixSocket() bool {
	return c.conn != nil && c.conn.Conn().RemoteAddr().Network() == "unix"
}

// exchange sends commands, of which only the last returns rows. It is never canceled, so that the caller knows
// whether a command has been executed.
func (c *console) exchange(commands ...string) (rows []row, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	if c.conn == nil {
		if c.conn, err = pgconn.ConnectConfig(ctx, c.config); err != nil {
			return nil, err
		}
	}
	for _, command := range commands {
		c.conn.Frontend().Send(&pgproto3.Query{String: command})
	}
	if err = c.conn.Frontend().Flush(); err == nil {
		rows, err = c.receiveRows(ctx)
	}
	if err != nil {
		c.close()
	}
	return rows, err
}

// receiveRows skips all responses without rows. PgBouncer answers a PAUSE at any later time, or never.
func (c *console) receiveRows(ctx context.Context) (rows []row, _ error) {
	var columns []string
	for {
		message, err := c.conn.ReceiveMessage(ctx)
		if err != nil {
			return nil, err
		}
		switch m := message.(type) {
		case *pgproto3.ErrorResponse:
			return nil, pgconn.ErrorResponseToPgError(m)
		case *pgproto3.RowDescription:
			for _, field := range m.Fields {
				columns = append(columns, string(field.Name))
			}
		case *pgproto3.DataRow:
			r := row{}
			for i := range min(len(columns), len(m.Values)) {
				r[columns[i]] = string(m.Values[i])
			}
			rows = append(rows, r)
		case *pgproto3.ReadyForQuery:
			if columns != nil {
				return rows, nil
			}
		}
	}
}
