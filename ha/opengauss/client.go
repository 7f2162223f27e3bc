// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// Client queries the state of one server over SQL. It keeps its connection open and reconnects when
// it breaks. The user needs sysadmin rights, because the views hide their columns from other users.
// Methods are safe for concurrent use and are serialized.
type Client struct {
	logins *logins
	sem    chan struct{} // held while conn is in use
	conn   *pgconn.PgConn
	left   atomic.Pointer[context.CancelFunc] // cancels an abandoned query
}

// NewClient returns a client for a pgx configuration that gausspgx has prepared for openGauss. It
// does not connect.
func NewClient(cfg *pgconn.Config) *Client {
	return newClient(&logins{ways: []*pgconn.Config{cfg}})
}

func newClient(l *logins) *Client {
	return &Client{logins: l, sem: make(chan struct{}, 1)}
}

// Close closes the connection. The client can be used again.
func (c *Client) Close() {
	c.giveUp()
	c.sem <- struct{}{}
	defer func() { <-c.sem }()
	c.drop()
}

// hangUp closes the connection if it is idle, and otherwise does nothing.
func (c *Client) hangUp() {
	c.giveUp()
	select {
	case c.sem <- struct{}{}:
		defer func() { <-c.sem }()
		c.drop()
	default:
	}
}

func (c *Client) drop() {
	if c.conn == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.conn.Close(ctx) // there is nothing to do about a failure
	c.conn = nil
}

// giveUp cancels an abandoned query.
func (c *Client) giveUp() {
	if end := c.left.Swap(nil); end != nil {
		(*end)()
	}
}

// abandonedQueryTimeout is how long an abandoned query may keep running.
const abandonedQueryTimeout = 10 * time.Second

// probeQuery runs read-only statements and returns their rows. The statements keep running after ctx is
// done; see [engine.Outlast].
func (c *Client) probeQuery(ctx context.Context, sql string) ([][]Row, error) {
	if err := c.take(ctx); err != nil {
		return nil, err
	}
	own, cancel := context.WithTimeout(context.WithoutCancel(ctx), abandonedQueryTimeout)
	all, err := engine.Outlast(ctx, func(f func()) { go f() }, func() ([][]Row, error) {
		defer func() { <-c.sem }()
		defer cancel()
		return c.talk(own, sql)
	})
	if ctx.Err() != nil {
		c.left.Store(&cancel)
	}
	return all, err
}

// rows runs one or more statements in a single round trip and returns the rows of each. A server
// error does not close the connection.
func (c *Client) rows(ctx context.Context, sql string) ([][]Row, error) {
	if err := c.take(ctx); err != nil {
		return nil, err
	}
	defer func() { <-c.sem }()
	return c.talk(ctx, sql)
}

func (c *Client) take(ctx context.Context) error {
	select {
	case c.sem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// talk runs statements and returns their rows. The caller must already hold c.sem.
func (c *Client) talk(ctx context.Context, sql string) ([][]Row, error) {
	fresh := c.conn == nil || c.conn.IsClosed()
	for {
		if c.conn == nil || c.conn.IsClosed() {
			c.conn = nil
			conn, err := c.logins.connect(ctx, pgconn.ConnectConfig)
			if err != nil {
				return nil, err
			}
			c.conn = conn
		}
		found, err := ask(ctx, c.conn, sql)
		var answer *pgconn.PgError
		if err == nil || errors.As(err, &answer) && answer.Severity == "ERROR" {
			return found, err
		}
		c.drop()
		// A reused connection fails if the server has restarted.
		if fresh || ctx.Err() != nil {
			return nil, err
		}
		fresh = true
	}
}

// ask runs statements and collects their rows as text; NULL is "".
func ask(ctx context.Context, conn *pgconn.PgConn, sql string) ([][]Row, error) {
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil {
		return nil, err
	}
	var all [][]Row
	for _, r := range results {
		if r.Err != nil {
			return nil, r.Err
		}
		rows := make([]Row, 0, len(r.Rows))
		for _, values := range r.Rows {
			row := make(Row, len(values))
			for i, v := range values {
				row[i] = Field{r.FieldDescriptions[i].Name, string(v)}
			}
			rows = append(rows, row)
		}
		all = append(all, rows)
	}
	return all, nil
}

// one runs a statement that returns one row.
func (c *Client) one(ctx context.Context, sql string) (Row, error) {
	all, err := c.probeQuery(ctx, sql)
	if err != nil {
		return nil, err
	}
	if len(all) != 1 || len(all[0]) != 1 || len(all[0][0]) == 0 {
		return nil, fmt.Errorf("%w: %s: want one row", ErrFormat, sql)
	}
	return all[0][0], nil
}

// Field returns the value of a field, or "" if there is none.
func (r Row) Field(name string) string {
	for _, f := range r {
		if f.Name == name {
			return f.Value
		}
	}
	return ""
}

const stateQuery = "SELECT * FROM pg_stat_get_stream_replications()"

// State queries the server's role and state.
func (c *Client) State(ctx context.Context) (HAState, error) {
	row, err := c.one(ctx, stateQuery)
	if err != nil {
		return HAState{}, err
	}
	return ReadHAState(row)
}

// Downstream is a WAL sender and the name of its standby.
type Downstream struct {
	Name string // application_name of the standby; empty if unknown
	Sender
}

// Senders returns the server's WAL senders. Builds are included, with the state [SenderBackup].
func (c *Client) Senders(ctx context.Context) ([]Downstream, error) {
	const query = "SELECT * FROM pg_stat_get_wal_senders(); SELECT pid, application_name FROM "
	all, err := c.probeQuery(ctx, query+"pg_stat_replication")
	if lacksMemory(err) { // the joins of that view need much more
		all, err = c.probeQuery(ctx, query+"pg_stat_get_activity(NULL)")
	}
	if err != nil {
		return nil, err
	}
	if len(all) != 2 {
		return nil, fmt.Errorf("%w: senders: got %d results, want 2", ErrFormat, len(all))
	}
	names := map[string]string{}
	for _, row := range all[1] {
		names[row.Field("pid")] = standbyName(row.Field("application_name"))
	}
	var found []Downstream
	for _, row := range all[0] {
		s, err := ReadSender(row)
		if err != nil {
			return nil, err
		}
		found = append(found, Downstream{Name: names[row.Field("pid")], Sender: s})
	}
	return found, nil
}

// standbyName extracts the standby's name from the server's form "WalSender to Standby[dn2]"
// (walsender.cpp: set_application_name).
func standbyName(application string) string {
	const prefix = "WalSender to "
	if len(application) < len(prefix) || application[:len(prefix)] != prefix || application[len(application)-1] != ']' {
		return application
	}
	for i := len(prefix); i < len(application); i++ {
		if application[i] == '[' {
			return application[i+1 : len(application)-1]
		}
	}
	return application
}

// Receiver returns the server's WAL receiver, or nil if there is none.
func (c *Client) Receiver(ctx context.Context) (*Receiver, error) {
	all, err := c.probeQuery(ctx, "SELECT * FROM pg_stat_get_wal_receiver()")
	if err != nil {
		return nil, err
	}
	if len(all) != 1 || len(all[0]) == 0 {
		return nil, nil
	}
	r, err := ReadReceiver(all[0][0])
	return &r, err
}

// Paxos queries the state of DCF. Without DCF the server returns an error, or a result without
// Info.
func (c *Client) Paxos(ctx context.Context) (Paxos, error) {
	row, err := c.one(ctx, "SELECT * FROM get_paxos_replication_info()")
	if err != nil {
		return Paxos{}, err
	}
	return ReadPaxos(row)
}

// Position is a server's position in the WAL.
type Position struct {
	Term     ha.Term // term of the last record that the server wrote or replayed
	Received ha.LSN  // end of the WAL flushed by the receiver since it started; 0 if there was no receiver
	Applied  ha.LSN  // end of the replayed WAL; 0 on a server that was started as a primary
}

// Position queries the WAL position.
func (c *Client) Position(ctx context.Context) (Position, error) {
	row, err := c.one(ctx, "SELECT pg_last_xlog_receive_location() AS received, term, lsn FROM pg_last_xlog_replay_location()")
	if err != nil {
		return Position{}, err
	}
	return readPosition(row)
}

// readPosition parses the columns "received", "term" and "lsn" of a row.
func readPosition(row Row) (p Position, err error) {
	if text := row.Field("received"); text != "" {
		if p.Received, err = ha.ParseLSN(text); err != nil {
			return Position{}, fmt.Errorf("%w: %w", ErrFormat, err)
		}
	}
	term, err := strconv.ParseUint(row.Field("term"), 10, 32)
	if err != nil {
		return Position{}, fmt.Errorf("%w: invalid term %q", ErrFormat, row.Field("term"))
	}
	p.Term = ha.Term(term)
	if p.Applied, err = ha.ParseLSN(row.Field("lsn")); err != nil {
		return Position{}, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	return p, nil
}

// WritePosition queries the end of a primary's WAL.
func (c *Client) WritePosition(ctx context.Context) (ha.LSN, error) {
	row, err := c.one(ctx, "SELECT pg_current_xlog_location()")
	if err != nil {
		return 0, err
	}
	lsn, err := ha.ParseLSN(row[0].Value)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	return lsn, nil
}

// Setting returns the value of a parameter as this session sees it.
func (c *Client) Setting(ctx context.Context, name string) (string, error) {
	if !isGucName(name) {
		return "", fmt.Errorf("opengauss: %q is not a valid parameter name", name)
	}
	row, err := c.one(ctx, "SHOW "+name)
	if err != nil {
		return "", err
	}
	return row[0].Value, nil
}

// Checkpoint flushes the data that a shutdown would otherwise have to write.
func (c *Client) Checkpoint(ctx context.Context) error {
	_, err := c.rows(ctx, "CHECKPOINT")
	return err
}
