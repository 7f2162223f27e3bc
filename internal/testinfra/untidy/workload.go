// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	writeTimeout  = 5 * time.Second
	keptDocuments = 40
	// preparedAge is longer than the time between two PREPAREs, so a fault usually finds one open.
	preparedAge = 3 * time.Second
)

// writer sends the write with the given number.
type writer func(ctx context.Context, conn *pgconn.PgConn, s Server, n int) error

// client writes to a server whenever that server is not in recovery.
func (d *Database) client(ctx context.Context, s Server, g *gate, write writer) {
	retry, pace := time.NewTicker(time.Second), time.NewTicker(d.cfg.Interval)
	n := 0
	for ok := true; ok; ok = next(ctx, retry) {
		conn, err := s.connect(ctx)
		if err != nil {
			continue
		}
		for err = awaitPromotion(ctx, conn, retry); err == nil && next(ctx, pace); n++ {
			err = g.pass(func() error {
				ctx, cancel := context.WithTimeout(ctx, writeTimeout)
				defer cancel()
				return write(ctx, conn, s, n)
			})
		}
		_ = conn.Close(ctx) // the host may be gone
	}
}

func awaitPromotion(ctx context.Context, conn *pgconn.PgConn, retry *time.Ticker) error {
	for {
		limited, cancel := context.WithTimeout(ctx, writeTimeout)
		rows, err := query(limited, conn, "SELECT pg_is_in_recovery()")
		cancel()
		if err != nil || first(rows) == "f" || !next(ctx, retry) {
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

// send records a transaction in the ledger and runs it.
func (d *Database) send(ctx context.Context, conn *pgconn.PgConn, s Server, k kind, id int64, sql string) error {
	i := d.ledger.begin(k, id, s.Name)
	rows, err := query(ctx, conn, sql)
	d.ledger.end(i, outcomeOf(err), first(rows))
	return err
}

func order(id, account int64) string {
	return fmt.Sprintf(`UPDATE untidy.accounts SET orders = orders + 1 WHERE id = %d; INSERT INTO %s VALUES (%d, '%s');
		INSERT INTO untidy.orders (id, name, account) VALUES (%[3]d, '%[5]s', %[1]d) RETURNING serial`, account, linesTable, id, body(id), customer(id))
}

func (d *Database) writeCluster(ctx context.Context, conn *pgconn.PgConn, s Server, n int) error {
	id := d.nextID.Add(1)
	switch n % 10 {
	case 1:
		err := d.send(ctx, conn, s, addDocument, id,
			fmt.Sprintf("INSERT INTO untidy.documents VALUES (%d, '%s', lo_from_bytea(0, '%[2]s'))", id, document(id)))
		if err == nil {
			d.documents.push(id)
		}
		return err
	case 2:
		old, ok := d.documents.popAbove(keptDocuments)
		if !ok {
			return nil
		}
		return d.send(ctx, conn, s, deleteDocument, old,
			fmt.Sprintf("WITH gone AS (DELETE FROM untidy.documents WHERE id = %d RETURNING object) SELECT lo_unlink(object) FROM gone", old))
	case 4:
		if err := d.finishTransfers(ctx, conn, s, preparedAge); err != nil {
			return err
		}
		return d.twoPhase.pass(func() error {
			return d.send(ctx, conn, s, prepareTransfer, id,
				fmt.Sprintf("BEGIN; INSERT INTO untidy.transfers VALUES (%d, '%s'); PREPARE TRANSACTION 'untidy %[1]d'", id, body(id)))
		})
	case 6:
		return d.send(ctx, conn, s, addSession, id,
			fmt.Sprintf("DELETE FROM untidy.sessions WHERE id < %d - 1000; INSERT INTO untidy.sessions VALUES (%[1]d, '%s')", id, body(id)))
	case 8:
		// The account does not exist, so the deferred foreign key fails at the commit.
		if err := d.send(ctx, conn, s, addOrder, id, order(id, -1)); outcomeOf(err) != refused {
			return err
		}
		return nil
	}
	return d.orders.pass(func() error { return d.send(ctx, conn, s, addOrder, id, order(id, id%accounts)) })
}

// commits reports whether the transaction manager decides to commit a prepared transaction.
func commits(id int64) bool { return body(id)[0] > '3' }

const preparedIDs = "SELECT substr(gid, 8)::bigint FROM pg_prepared_xacts WHERE gid LIKE 'untidy %'"

// finishTransfers acts as a transaction manager, which also finds the transactions that a former
// primary prepared.
func (d *Database) finishTransfers(ctx context.Context, conn *pgconn.PgConn, s Server, age time.Duration) error {
	rows, err := query(ctx, conn, fmt.Sprintf("%s AND prepared <= now() - interval '%d ms'", preparedIDs, age.Milliseconds()))
	if err != nil {
		return err
	}
	for _, row := range rows {
		id, err := strconv.ParseInt(row[0], 10, 64)
		if err != nil {
			return err
		}
		verb := "ROLLBACK"
		if commits(id) {
			verb = "COMMIT"
		}
		if err := d.send(ctx, conn, s, finishTransfer, id, fmt.Sprintf("%s PREPARED 'untidy %d'", verb, id)); err != nil {
			return err
		}
	}
	return nil
}

func (d *Database) writeFeed(ctx context.Context, conn *pgconn.PgConn, s Server, _ int) error {
	_, err := d.publish(ctx, conn, s)
	return err
}

func (d *Database) publish(ctx context.Context, conn *pgconn.PgConn, s Server) (int64, error) {
	id := d.nextID.Add(1)
	return id, d.send(ctx, conn, s, addFeed, id, fmt.Sprintf("INSERT INTO untidy.feed VALUES (%d, '%s')", id, body(id)))
}

// queue holds the IDs of the documents that the workload has not tried to delete yet.
type queue struct {
	mu  sync.Mutex
	ids []int64
}

func (q *queue) push(id int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.ids = append(q.ids, id)
}

func (q *queue) popAbove(length int) (id int64, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.ids) <= length {
		return 0, false
	}
	id, q.ids = q.ids[0], q.ids[1:]
	return id, true
}
