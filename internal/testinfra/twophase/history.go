// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package twophase

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
)

// Moment is a time in the history, with the state that a restore to it must have.
type Moment struct {
	Name  string // says what follows
	Time  time.Time
	State string // see [State]
}

// Write commits, prepares and rolls back transactions, and returns the moments in between. The history ends with a
// COMMIT PREPARED in a complete segment. The server needs room for two prepared transactions.
func Write(t testing.TB, conn *pgx.Conn, switchWAL string) (moments []Moment) {
	t.Helper()
	run := func(statements ...string) {
		t.Helper()
		for _, statement := range statements {
			if _, err := conn.Exec(t.Context(), statement); err != nil {
				t.Fatalf("the statement %q has failed: %v", statement, err)
			}
		}
	}
	prepare := func(id, statement string) { run("BEGIN", statement, "PREPARE TRANSACTION '"+id+"'") }
	note := func(name string) {
		state := State(t, conn)
		moments = append(moments, Moment{Name: name, Time: time.Now(), State: state})
		State(t, conn) // the next record has a later microsecond
	}
	run("CREATE TABLE steps (n int)", "INSERT INTO steps VALUES (1)")
	prepare("commits", "INSERT INTO steps VALUES (2)")
	prepare("rolls back", "INSERT INTO steps VALUES (3)")
	note("commit prepared")
	run("COMMIT PREPARED 'commits'")
	note("rollback prepared")
	run("ROLLBACK PREPARED 'rolls back'")
	note("prepare, and commit in the next segment")
	prepare("late", "DELETE FROM steps")
	run("SELECT "+switchWAL+"()", "COMMIT PREPARED 'late'")
	note("ordinary commit")
	run("INSERT INTO steps VALUES (4)")
	prepare("last", "INSERT INTO steps VALUES (5)")
	note("last commit of the archive")
	run("COMMIT PREPARED 'last'", "SELECT "+switchWAL+"()")
	return moments
}

// State lists the rows and the prepared transactions. It omits the one that is prepared just after a moment, because
// PostgreSQL's replay stops only at a commit or a rollback.
func State(t testing.TB, conn *pgx.Conn) string {
	t.Helper()
	return describe(t, conn, ask(t, conn, preparedQuery))
}

// Restored is like [State] for a restored database. It rolls the prepared transactions back before it reads the rows,
// because openGauss makes a reader wait for those that it has recovered.
func Restored(t testing.TB, conn *pgx.Conn) string {
	t.Helper()
	prepared := ask(t, conn, preparedQuery)
	for ask(t, conn, "SELECT count(*)::text FROM pg_prepared_xacts") != "0" {
		id := ask(t, conn, "SELECT min(gid) FROM pg_prepared_xacts")
		if _, err := conn.Exec(t.Context(), "ROLLBACK PREPARED '"+id+"'"); err != nil {
			t.Fatalf("cannot roll %s back: %v", id, err)
		}
	}
	return describe(t, conn, prepared)
}

const preparedQuery = "SELECT coalesce(string_agg(gid, ', ' ORDER BY gid), 'none') FROM pg_prepared_xacts WHERE gid <> 'late'"

func describe(t testing.TB, conn *pgx.Conn, prepared string) string {
	t.Helper()
	return "rows: " + ask(t, conn, "SELECT coalesce(string_agg(n::text, ' ' ORDER BY n), 'none') FROM steps") + "; prepared: " + prepared
}

func ask(t testing.TB, conn *pgx.Conn, query string) (answer string) {
	t.Helper()
	if err := conn.QueryRow(t.Context(), query).Scan(&answer); err != nil {
		t.Fatalf("the query %q has failed: %v", query, err)
	}
	return answer
}
