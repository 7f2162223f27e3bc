// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
)

// PostgresClient is a Client that writes to PostgreSQL or openGauss servers as an application does.
type PostgresClient struct {
	table  string
	config *pgx.ConnConfig
	ports  map[string]ha.MemberID
	now    func() time.Duration
	loyal  bool // stays with one server, even while it is a standby

	session *Session
}

// Session is a connection to a known member's server.
type Session struct {
	Conn   *pgx.Conn
	Member ha.MemberID
	Run    string // identifies the server process; changes on restart
	warned bool   // the server sent a warning about a commit
}

// ErrWarned means that a server stopped waiting for its standbys and committed with a warning,
// which does not count as an acknowledgement.
var ErrWarned = errors.New("committed with a warning: standbys may not have it")

// Connect opens a session. The ports argument maps each server's own port (not a proxy's port) to
// its member.
func Connect(ctx context.Context, config *pgx.ConnConfig, ports map[string]ha.MemberID) (*Session, error) {
	s, cfg := &Session{}, config.Copy()
	cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { s.warned = s.warned || n.SeverityUnlocalized == "WARNING" }
	conn, err := pgx.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil, err
	}
	s.Conn = conn
	var port string
	if err := conn.QueryRow(ctx, "SELECT current_setting('port'), pg_postmaster_start_time()::text").Scan(&port, &s.Run); err != nil {
		s.HangUp()
		return nil, err
	}
	s.Member = ports[port]
	return s, nil
}

// Insert writes row n to a table. The now function returns the time since the test run started.
func (s *Session) Insert(ctx context.Context, table string, n int64, now func() time.Duration) (Ack, error) {
	s.warned = false
	sent := now()
	_, err := s.Conn.Exec(ctx, "INSERT INTO "+table+" (n) VALUES ($1)", n)
	answered := now()
	if err == nil && s.warned {
		err = ErrWarned
	}
	return Ack{N: n, Member: s.Member, Run: s.Run, When: Interval{From: sent, To: answered}}, err
}

// Ask runs a statement that returns a single value, in its own transaction. After an error, its
// outcome is unknown.
func (s *Session) Ask(ctx context.Context, value any, statement string, args ...any) error {
	s.warned = false
	err := s.Conn.QueryRow(ctx, statement, args...).Scan(value)
	if err == nil && s.warned {
		err = ErrWarned
	}
	return err
}

// HangUp closes the session.
func (s *Session) HangUp() { hangUp(s.Conn) }

// hangUp closes a connection.
func hangUp(conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = conn.Close(ctx) // a failure cannot be handled
}

// NewLoyalClient returns a client that always uses the server in cfg, even while that server is a
// standby. See [Connect] for the ports argument. The now function returns the time since the test
// run started.
func NewLoyalClient(cfg *pgx.ConnConfig, table string, ports map[string]ha.MemberID, now func() time.Duration) *PostgresClient {
	return &PostgresClient{table: table, config: cfg, ports: ports, now: now, loyal: true}
}

// Insert writes to whichever server accepts writes.
func (c *PostgresClient) Insert(ctx context.Context, n int64) (Ack, error) {
	if c.session == nil {
		s, err := Connect(ctx, c.config, c.ports)
		if err != nil {
			return Ack{}, err
		}
		c.session = s
	}
	ack, err := c.session.Insert(ctx, c.table, n, c.now)
	var pg *pgconn.PgError
	standby := c.loyal && errors.As(err, &pg) && pg.Code == "25006"
	if err != nil && !standby && !errors.Is(err, ErrWarned) {
		c.Close()
	}
	return ack, err
}

// Rows reads all rows of the primary.
func (c *PostgresClient) Rows(ctx context.Context) ([]int64, error) {
	conn, err := pgx.ConnectConfig(ctx, c.config.Copy())
	if err != nil {
		return nil, err
	}
	defer hangUp(conn)
	return ReadRows(ctx, conn, c.table)
}

// Close closes the session.
func (c *PostgresClient) Close() {
	if c.session != nil {
		c.session.HangUp()
		c.session = nil
	}
}

// ReadRows returns the numbers in a table, sorted.
func ReadRows(ctx context.Context, conn *pgx.Conn, table string) ([]int64, error) {
	rows, err := conn.Query(ctx, "SELECT n FROM "+table+" ORDER BY n")
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[int64])
}

// PrepareTable creates the application's table and role on a primary, unless they exist.
func PrepareTable(ctx context.Context, conn *pgx.Conn, table string) error {
	_, err := conn.Exec(ctx, fmt.Sprintf(`CREATE TABLE IF NOT EXISTS %s (n bigint PRIMARY KEY);
		DO $$ BEGIN CREATE ROLE app LOGIN PASSWORD 'app'; EXCEPTION WHEN duplicate_object THEN NULL; END $$;
		GRANT SELECT, INSERT ON %[1]s TO app`, table))
	return err
}

// AppConfig returns the application's configuration for the servers at addresses (host:port). The
// application uses the first server that accepts writes, and waits one second for each unresponsive
// one.
func AppConfig(addrs ...string) (*pgx.ConnConfig, error) {
	return postgresDialect().appConfig(addrs)
}
