// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/gausskit/gausskit/ha/client"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/routetest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// lab is a real primary and standby, with managers whose reports the test controls.
type lab struct {
	*testing.T
	primary, standby *pgtest.Server
	managers         [2]*routetest.Manager
	commits          chan fate // what the network does to each upcoming COMMIT
	runs             atomic.Int32
}

// fate is what happens to a COMMIT on the network.
type fate uint8

const (
	requestLost fate = iota
	responseLost
)

type lossyConn struct {
	net.Conn
	commits chan fate
}

// isCommit reports whether a request ends with COMMIT: as text, or as the prepared statement whose
// name pgx derives from that text.
func isCommit(request []byte) bool {
	digest := sha256.Sum256([]byte("commit"))
	executes := bytes.HasSuffix(request, []byte("E\x00\x00\x00\x09\x00\x00\x00\x00\x00S\x00\x00\x00\x04"))
	names := bytes.Contains(request, fmt.Appendf(nil, "%x", digest[:8])) || bytes.Contains(request, []byte("\x00commit\x00"))
	return bytes.HasSuffix(request, []byte("commit\x00")) || executes && names
}

func (c lossyConn) Write(b []byte) (int, error) {
	if !isCommit(b) || len(c.commits) == 0 {
		return c.Conn.Write(b)
	}
	if <-c.commits == responseLost {
		_, _ = c.Conn.Write(b) // the connection fails in any case
	}
	return len(b), c.Conn.Close()
}

func newLab(t *testing.T, settings ...string) *lab {
	t.Parallel()
	servers := pgtest.New(t, settings...)
	servers.Primary.SQL("CREATE TABLE t (n int)")
	l := &lab{T: t, primary: servers.Primary, standby: servers.Standby("s", servers.Primary), commits: make(chan fate, 2)}
	for i, name := range []string{"p", "s"} {
		l.managers[i] = routetest.New(t, name)
		l.managers[i].Set(1, "p")
	}
	return l
}

// open opens a client as the superuser, after applying the changes to its configuration.
func (l *lab) open(opts client.Options, changes ...func(*pgxpool.Config)) *client.Cluster {
	cfg, err := gausspgx.ParsePoolConfig(fmt.Sprintf("postgres://%s@%s,%s/postgres?target_session_attrs=read-write", pgtest.User, l.primary.Address, l.standby.Address))
	testkit.Must(l, err)
	cfg.ConnConfig.Password = pgtest.Password
	cfg.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, network, address)
		return lossyConn{c, l.commits}, err
	}
	for _, change := range changes {
		change(cfg)
	}
	if opts.Managers == nil {
		opts.Managers = []string{l.managers[0].URL, l.managers[1].URL}
	}
	db, err := client.OpenConfig(cfg, opts)
	testkit.Must(l, err)
	l.Cleanup(db.Close)
	return db
}

func login(user, password string) func(*pgxpool.Config) {
	return func(cfg *pgxpool.Config) { cfg.ConnConfig.User, cfg.ConnConfig.Password = user, password }
}

// insert inserts n in the background.
func (l *lab) insert(ctx context.Context, db *client.Cluster, n int) <-chan error {
	done := make(chan error, 1)
	l.runs.Store(0)
	go func() {
		done <- db.InTx(ctx, func(tx pgx.Tx) error {
			l.runs.Add(1)
			_, err := tx.Exec(ctx, "INSERT INTO t VALUES ($1)", n)
			return err
		})
	}()
	return done
}

func (l *lab) expectOnce(on *pgtest.Server, n int, runs int32) {
	l.Helper()
	if rows := on.SQL(fmt.Sprint("SELECT count(*) FROM t WHERE n = ", n)); rows != "1" || l.runs.Load() != runs {
		l.Errorf("row %d exists %s times after %d runs, want once after %d", n, rows, l.runs.Load(), runs)
	}
}

// blockCommits creates the token table, and then makes commits wait for a standby that does not exist.
func (l *lab) blockCommits() {
	db := l.open(client.Options{})
	testkit.Must(l, <-l.insert(l.Context(), db, 0))
	db.Close()
	l.standby.Await("SELECT count(*) FROM t", "1")
	l.primary.Stop()
	l.primary.Configure("synchronous_standby_names = 'absent'", "client_min_messages = error")
	l.primary.Start()
}

const blocked = " FROM pg_stat_activity WHERE wait_event = 'SyncRep'"

func TestInterruptedCommitTakesEffectOnce(t *testing.T) {
	l := newLab(t)
	opts := client.Options{Table: pgx.Identifier{"public", `odd"; name`}}
	for n, c := range []struct {
		fates []fate // the second entry applies to the commit that checks the first one's outcome
		runs  int32
	}{
		{nil, 1},
		{[]fate{requestLost}, 2},
		{[]fate{responseLost}, 1},
		{[]fate{requestLost, responseLost}, 2},
		{[]fate{responseLost, requestLost}, 1},
	} {
		for _, f := range c.fates {
			l.commits <- f
		}
		db := l.open(opts)
		testkit.Must(l, <-l.insert(t.Context(), db, n))
		l.expectOnce(l.primary, n, c.runs)
		l.primary.Await("SELECT count(*) FROM "+opts.Table.Sanitize()+" WHERE applied", "0")
		db.Close()
	}
}

func TestFailoverDuringCommit(t *testing.T) {
	for name, runs := range map[string]int32{"replicated": 1, "lost": 2} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.blockCommits()
			if name == "lost" {
				l.standby.SQL("SELECT pg_promote()")
			}
			done := l.insert(t.Context(), l.open(client.Options{}), 1)
			l.primary.Await("SELECT count(*)"+blocked, "1")
			if name == "replicated" {
				l.standby.Await("SELECT count(*) FROM t", "2")
				l.standby.SQL("SELECT pg_promote()")
			}
			l.managers[1].Set(2, "s") // the old primary and its manager notice nothing
			testkit.Must(l, <-done)
			l.expectOnce(l.standby, 1, runs)
		})
	}
}

func TestCanceledWaitIsNoAcknowledgement(t *testing.T) {
	l := newLab(t)
	l.blockCommits()
	ctx, cancel := context.WithCancel(t.Context())
	done := l.insert(ctx, l.open(client.Options{}), 1)
	l.primary.Await("SELECT count(*)"+blocked, "1")
	cancel() // canceling the context does not interrupt a commit in progress
	xid := l.primary.SQL("SELECT backend_xid::text, pg_cancel_backend(pid)" + blocked)
	l.primary.Await("SELECT count(*)"+blocked+" AND backend_xid::text <> '"+xid+"'", "1")
	if len(done) != 0 {
		t.Fatalf("InTx returned %v before a standby had the commit", <-done)
	}
	l.primary.Set("synchronous_standby_names", "")
	testkit.Must(l, <-done)
	l.expectOnce(l.primary, 1, 1)
}

func TestUnknownOutcomeIsResolvedLater(t *testing.T) {
	l := newLab(t)
	l.blockCommits()
	err := <-l.insert(t.Context(), l.open(client.Options{Wait: 5 * time.Second}), 1)
	unknown, ok := errors.AsType[*client.UnknownOutcomeError](err)
	if !ok {
		t.Fatalf("got %v, want an unknown outcome", err)
	}
	if visible := l.primary.SQL("SELECT count(*) FROM t WHERE n = 1"); visible != "0" {
		t.Error("the timeout canceled the wait for the standby")
	}
	l.primary.Set("synchronous_standby_names", "")
	db := l.open(client.Options{})
	if committed, err := db.Resolve(t.Context(), unknown.Token); !committed {
		t.Errorf("not resolved as committed: %v", err)
	}
	for _, token := range []string{"", unknown.Token[:30], unknown.Token + "0" /* another table */, "2001" + unknown.Token[4:]} {
		if _, err := db.Resolve(t.Context(), token); err == nil {
			t.Errorf("token %q was resolved; want an error", token)
		}
	}
}

func TestOnlyTransientErrorsAreRetried(t *testing.T) {
	l, ctx := newLab(t), t.Context()
	db := l.open(client.Options{})
	exec := func(sql string) func(pgx.Tx) error {
		return func(tx pgx.Tx) error { _, err := tx.Exec(ctx, sql); return err }
	}
	for name, c := range map[string]struct {
		first   func(pgx.Tx) error
		retried bool
	}{
		"serialization failure": {exec("DO $$ BEGIN RAISE serialization_failure; END $$"), true},
		"lost session":          {exec("SELECT pg_terminate_backend(pg_backend_pid())"), true},
		"missing table":         {exec("SELECT * FROM absent"), false},
		"error at commit":       {exec("CREATE TABLE d (n int UNIQUE INITIALLY DEFERRED); INSERT INTO d VALUES (1), (1)"), false},
		"application's error":   {func(pgx.Tx) error { return io.EOF }, false},
		"ignored error":         {func(tx pgx.Tx) error { _ = exec("SELECT 1/0")(tx); return nil }, false},
		"statement's own timeout": {func(tx pgx.Tx) error {
			ctx, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
			defer cancel()
			_, err := tx.Exec(ctx, "SELECT pg_sleep(600)")
			return err
		}, false},
		"own commit": {func(tx pgx.Tx) error { return tx.Commit(ctx) }, false},
		"open rows":  {func(tx pgx.Tx) error { _, err := tx.Query(ctx, "SELECT 1"); return err }, false},
	} {
		runs := 0
		err := db.InTx(ctx, func(tx pgx.Tx) error {
			if runs++; runs > 1 {
				return nil
			}
			return c.first(tx)
		})
		if (err == nil) != c.retried || (runs == 2) != c.retried {
			t.Errorf("%s: %v after %d runs", name, err, runs)
		}
	}
	err := <-l.insert(ctx, l.open(client.Options{Wait: time.Hour}, login(pgtest.User, "wrong")), 1)
	if server, ok := errors.AsType[*pgconn.PgError](err); !ok || server.Code != "28P01" {
		t.Errorf("wrong password: %v", err)
	}
}

func TestPoolsFollowTheRoles(t *testing.T) {
	l := newLab(t)
	db := l.open(client.Options{})
	writes, reads := stdlib.OpenDBFromPool(db.Primary()), stdlib.OpenDBFromPool(db.Standbys())
	defer writes.Close()
	defer reads.Close()
	for term, roles := range []string{"ps", "sp"} {
		if term == 1 {
			l.standby.SQL("SELECT pg_promote()")
		}
		for _, m := range l.managers {
			m.Set(uint64(term+1), roles[:1])
		}
		want := fmt.Sprint(l.primary.Address, []string{l.standby.Address})
		if term == 1 {
			want = fmt.Sprint(l.standby.Address, []string{l.primary.Address})
		}
		for s := db.Status(); fmt.Sprint(s.Primary, s.Standbys) != want; s = db.Status() {
			<-time.After(5 * time.Millisecond)
		}
		var writer, reader string
		testkit.Must(l, errors.Join(writes.QueryRow("SHOW cluster_name").Scan(&writer), reads.QueryRow("SHOW cluster_name").Scan(&reader)))
		if writer+reader != roles {
			t.Errorf("term %d: writes go to %s and reads to %s", term+1, writer, reader)
		}
	}
}

func TestUnreachableManagersAreNamed(t *testing.T) {
	plain := routetest.New(t, "p")
	db, err := client.Open("host=127.0.0.1", client.Options{Managers: []string{strings.Replace(plain.URL, "http", "https", 1)}, Wait: 100 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.Primary().Ping(t.Context()); !errors.Is(err, route.ErrUnavailable) || !strings.Contains(err.Error(), plain.Listener.Addr().String()) {
		t.Error(err)
	}
}

func ExampleOpen() {
	// The connection string must list the members, each with its own manager.
	_, err := client.Open("host=db1,db2,db3 dbname=orders", client.Options{Managers: []string{"db1:8009"}})
	fmt.Println(err)
	// Output: client: open: option Managers: got 1 addresses for 3 hosts
}
