// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/testbed"
)

// application writes to every host that accepts writes, without asking which one is the primary.
// A second writable server therefore shows up as lost rows. Its table "acked" works on every engine,
// and shows the drill where and when writes succeed. On a real server it also uses the untidy database.
type application struct {
	c      *cluster
	db     *untidy.Database // nil with openGauss
	gauss  *gaussTables     // nil with PostgreSQL and the stand-in
	ledger *rowtest.Ledger
	gaps   rowtest.Gaps
	void   map[int64]bool // rows whose loss the operator has accepted; true if they must be gone
	gate   sync.RWMutex   // held exclusively while tables are compared
	resume func()         // ends the latest pause, which a failed scenario may have left in force

	mu     sync.Mutex
	last   *host     // acknowledged the newest write
	since  time.Time // when the last write was acknowledged or the last pause ended
	paused bool
}

// startApplication creates the schema, and starts the writers and the watch on the status. The
// configuration of the untidy database is completed with the cluster's servers.
func (c *cluster) startApplication(cfg untidy.Config, writer func(*host) *rowtest.Writer) {
	a := &application{c: c, ledger: rowtest.NewLedger(), void: map[int64]bool{}, resume: func() {}}
	a.createSchema(cfg)
	a.since = time.Now()
	c.app = a
	for _, h := range c.hosts {
		w := writer(h)
		w.Ledger, w.Gate, w.Pace = a.ledger, a.gate.RLocker(), time.Second/rowsPerSecond
		w.Acknowledged = func(ack rowtest.Ack, _ time.Duration) { a.record(h, ack) }
		c.Go(w.Write)
	}
	c.Go(a.churn)
	if a.db != nil {
		c.Cleanup(a.db.Start(c.Context()))
	}
	c.Cleanup(func() { a.resume() })
	c.awaitWrites()
	c.Go(c.watchStatus)
}

func (a *application) createSchema(cfg untidy.Config) {
	c := a.c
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
	if !c.engine.isPostgres() {
		a.gauss = c.createGaussTables(primary)
		return
	}
	cfg.Tablespace, cfg.Collation = c.Path("tablespace/untidy"), untidy.CollationFor(c.engine.programs, c.engine.olderMinor)
	for _, h := range c.hosts {
		cfg.Servers = append(cfg.Servers, h.server())
	}
	c.Must(c.WithTimeout(func(ctx context.Context) (err error) {
		a.db, err = untidy.Create(ctx, cfg, primary.server())
		return err
	}))
}

func (a *application) record(h *host, ack rowtest.Ack) {
	a.gaps.Add(ack.When.To)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last, a.since = h, time.Now()
}

func connect(ctx context.Context, h *host, attrs string) (*pgx.Conn, error) {
	return gausspgx.Connect(ctx, h.dsn+" connect_timeout=3 default_query_exec_mode=exec target_session_attrs="+attrs)
}

// rowsPerSecond is about the rate of writes to the table "acked".
const rowsPerSecond = 10

// client returns a client of the table "acked" that stays with one host's server.
func (c *cluster) client(h *host, connectTimeout int) *testbed.PostgresClient {
	cfg, err := gausspgx.ParseConfig(fmt.Sprintf("%s connect_timeout=%d default_query_exec_mode=exec", h.dsn, connectTimeout))
	c.Must(err)
	if c.engine.isPostgres() {
		cfg.RuntimeParams["log_min_messages"] = "fatal" // a standby would otherwise log each refused write
	}
	return testbed.NewLoyalClient(cfg, "acked", map[string]ha.MemberID{"5432": h.ID()}, c.Now)
}

// carelessClient takes a commit with a warning for an acknowledgement, as most applications do. It reconnects
// every three seconds, to detect a primary that still serves existing sessions but accepts no new ones.
type carelessClient struct {
	rowtest.Inserter
	host *host
	rows int
}

func (c *carelessClient) Insert(ctx context.Context, n int64) (rowtest.Ack, error) {
	ack, err := c.Inserter.Insert(ctx, n)
	if err != nil && !errors.Is(err, testbed.ErrWarned) {
		return ack, err
	}
	c.rows++
	if c.rows%(3*rowsPerSecond) == 0 {
		c.Close()
	}
	ack.Member = c.host.ID() // another member may have moved to this address
	return ack, nil
}

func next(ctx context.Context, ticker *time.Ticker) bool {
	select {
	case <-ctx.Done():
		return false
	case <-ticker.C:
		return true
	}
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
	set := func(paused bool) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.paused, a.since = paused, time.Now()
	}
	set(true) // the gate stops the primary's writer at once, but may wait for that of a lost host
	a.gate.Lock()
	resumeDB := func() {}
	if a.db != nil {
		resumeDB = a.db.Pause()
	}
	a.resume = sync.OnceFunc(func() {
		resumeDB()
		set(false)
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
	a.voidRows(from, to, exact)
}

// voidRows is giveUp for the table "acked" alone.
func (a *application) voidRows(from, to mark, exact bool) {
	for _, ack := range a.ledger.Snapshot()[from.acks:to.acks] {
		a.void[ack.N] = exact
	}
}

// mayLose records that a member's asynchronous standbys may lack what it has acknowledged since a mark.
func (a *application) mayLose(h *host, since mark) {
	a.db.Doubt(since.db, a.db.Mark())
	for _, ack := range a.ledger.Snapshot()[since.acks:] {
		if ack.Member == h.ID() {
			a.void[ack.N] = false
		}
	}
}

// blockedFor returns how long the application has tried to write without success.
func (a *application) blockedFor() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.paused {
		return 0
	}
	return time.Since(a.since)
}

func (a *application) acknowledged() int { return a.ledger.Len() }

func (a *application) lastHost() *host {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last
}

// checksum returns a hash of a table's rows.
func checksum(ctx context.Context, h *host, table string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	conn, err := connect(ctx, h, "any")
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	query := "SELECT id, md5(body) FROM " + table + " ORDER BY id"
	if table == "acked" {
		query = "SELECT n FROM acked ORDER BY n"
	}
	rows, err := conn.Query(ctx, query)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	hash, count := sha256.New(), 0
	for ; rows.Next(); count++ {
		fmt.Fprintf(hash, "%q\n", rows.RawValues())
	}
	return fmt.Sprintf("%d rows, %.8x", count, hash.Sum(nil)), rows.Err()
}
