// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// application writes to every host that accepts writes, without asking which one is the primary.
// A second writable server therefore shows up as lost rows. Its table "acked" works on every engine,
// and shows the drill where and when writes succeed. On PostgreSQL it also uses the untidy database.
type application struct {
	c      *cluster
	db     *untidy.Database // nil with openGauss
	nextID atomic.Int64
	gate   sync.RWMutex // held exclusively while tables are compared
	resume func()       // ends the latest pause, which a failed scenario may have left in force

	mu    sync.Mutex
	acks  []ack
	since time.Time // when the last write was acknowledged or the last pause ended; zero while paused
}

type ack struct {
	id   int64
	host *host
	at   time.Time
	void bool // the operator has accepted its loss
}

func newApplication(c *cluster) *application {
	var conn *pgx.Conn
	var primary *host
	c.Await("a writable server", func() (err error) {
		for _, primary = range c.members() {
			if conn, err = connect(c.Context(), primary, "read-write"); err == nil {
				break
			}
		}
		return err
	})
	defer conn.Close(c.Context())
	for _, statement := range c.engine.schema {
		_, err := conn.Exec(c.Context(), statement)
		c.Must(err)
	}
	a := &application{c: c, resume: func() {}}
	if c.engine.isPostgres() {
		cfg := untidy.Config{Tablespace: c.Path("tablespace/untidy"), Publisher: untidy.NewPublisher(c, "10.77.0.254"), Interval: 200 * time.Millisecond}
		cfg.Collation = untidy.CollationFor(c.engine.programs, c.engine.olderMinor)
		for _, h := range c.hosts {
			cfg.Servers = append(cfg.Servers, h.server())
		}
		c.Must(c.WithTimeout(func(ctx context.Context) (err error) {
			a.db, err = untidy.Create(ctx, cfg, primary.server())
			return err
		}))
	}
	a.since = time.Now()
	return a
}

func connect(ctx context.Context, h *host, attrs string) (*pgx.Conn, error) {
	return gausspgx.Connect(ctx, h.dsn+" connect_timeout=3 default_query_exec_mode=exec target_session_attrs="+attrs)
}

// rowsPerSecond is the rate of writes to the table "acked".
const rowsPerSecond = 10

// write inserts rows on one host. It reconnects every three seconds to detect a primary that still
// serves existing sessions but accepts no new ones.
func (a *application) write(ctx context.Context, h *host) {
	retry, pace := time.NewTicker(time.Second), time.NewTicker(time.Second/rowsPerSecond)
	for next(ctx, retry) {
		conn, err := connect(ctx, h, "any")
		if err != nil {
			continue
		}
		err = awaitWritable(ctx, conn, retry)
		for i := 0; i < 3*rowsPerSecond && err == nil && next(ctx, pace); i++ {
			err = a.insert(ctx, conn, h)
		}
		_ = conn.Close(ctx) // the host may be gone
	}
}

// awaitWritable keeps its connection to a standby, because a login costs far more than a query.
func awaitWritable(ctx context.Context, conn *pgx.Conn, retry *time.Ticker) error {
	for {
		var readOnly string
		limited, cancel := context.WithTimeout(ctx, 3*time.Second)
		err := conn.QueryRow(limited, "show transaction_read_only").Scan(&readOnly)
		cancel()
		if err != nil || readOnly == "off" || !next(ctx, retry) {
			return err
		}
	}
}

func next(ctx context.Context, ticker *time.Ticker) bool {
	select {
	case <-ctx.Done():
		return false
	case <-ticker.C:
		return true
	}
}

func (a *application) insert(ctx context.Context, conn *pgx.Conn, h *host) error {
	a.gate.RLock()
	defer a.gate.RUnlock()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	id := a.nextID.Add(1)
	if _, err := conn.Exec(ctx, fmt.Sprintf("INSERT INTO acked VALUES (%d)", id)); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.since = time.Now()
	a.acks = append(a.acks, ack{id: id, host: h, at: a.since})
	return nil
}

// churn modifies the large table, the unlogged table and the table in a separate tablespace. Errors
// are expected while a fault is active.
func (a *application) churn(ctx context.Context) {
	statements := a.c.engine.churn
	for i, tick := 0, time.NewTicker(1500*time.Millisecond); len(statements) > 0 && next(ctx, tick); i++ {
		a.gate.RLock()
		if h := a.lastHost(); h != nil {
			_ = execute(ctx, h, statements[i%len(statements)])
		}
		a.gate.RUnlock()
	}
}

func execute(ctx context.Context, h *host, statement string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	conn, err := connect(ctx, h, "any")
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, statement)
	return errors.Join(err, conn.Close(ctx))
}

// pause stops all writes until resume is called.
func (a *application) pause() (resume func()) {
	set := func(since time.Time) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.since = since
	}
	a.gate.Lock()
	set(time.Time{})
	resumeDB := func() {}
	if a.db != nil {
		resumeDB = a.db.Pause()
	}
	a.resume = sync.OnceFunc(func() {
		resumeDB()
		set(time.Now())
		a.gate.Unlock()
	})
	return a.resume
}

// mark is a position in the history of writes.
type mark struct {
	acks int
	db   untidy.Mark
}

func (a *application) mark() mark {
	m := mark{acks: a.acknowledged()}
	if a.db != nil {
		m.db = a.db.Mark()
	}
	return m
}

// giveUp records that the operator has accepted the loss of the writes between two marks. If exact
// is set, they must all be gone.
func (a *application) giveUp(from, to mark, exact bool) {
	switch {
	case a.db == nil:
	case exact:
		a.db.Discard(from.db, to.db)
	default:
		a.db.Doubt(from.db, to.db)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := from.acks; i < to.acks; i++ {
		a.acks[i].void = true
	}
}

// blockedFor returns how long the application has tried to write without success.
func (a *application) blockedFor() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.since.IsZero() {
		return 0
	}
	return time.Since(a.since)
}

// acksFrom returns the acknowledgements after the first n.
func (a *application) acksFrom(n int) []ack {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.acks[n:])
}

func (a *application) acknowledged() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.acks)
}

func (a *application) lastHost() *host {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.acks) == 0 {
		return nil
	}
	return a.acks[len(a.acks)-1].host
}

// scan calls visit with the text of each row's columns. The rows are sorted by id.
func scan(ctx context.Context, h *host, table string, visit func(columns [][]byte)) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	conn, err := connect(ctx, h, "any")
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	columns := "id, md5(body)"
	if table == "acked" {
		columns = "id"
	}
	rows, err := conn.Query(ctx, "SELECT "+columns+" FROM "+table+" ORDER BY id")
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		visit(rows.RawValues())
	}
	return rows.Err()
}

func checksum(ctx context.Context, h *host, table string) (string, error) {
	hash, count := sha256.New(), 0
	err := scan(ctx, h, table, func(columns [][]byte) {
		fmt.Fprintf(hash, "%q\n", columns)
		count++
	})
	return fmt.Sprintf("%d rows, %.8x", count, hash.Sum(nil)), err
}
