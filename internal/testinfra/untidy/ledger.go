// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// outcome is what a client was told about a write. The order makes min and max the "and" and "or" of
// three-valued logic.
type outcome int

const (
	refused outcome = iota
	unknown
	acknowledged
)

func (o outcome) not() outcome { return acknowledged - o }

func (o outcome) String() string { return [...]string{"refused", "unknown", "acknowledged"}[o] }

// outcomeOf classifies the result of a transaction. Only errors that precede the commit record count
// as a refusal: constraint violations, and writes to a read-only server.
func outcomeOf(err error) outcome {
	if err == nil {
		return acknowledged
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && (strings.HasPrefix(e.Code, "23") || e.Code == "25006") {
		return refused
	}
	return unknown
}

type kind int

const (
	addOrder kind = iota
	addDocument
	deleteDocument
	prepareTransfer
	finishTransfer
	addSession
	addFeed
)

// write is one transaction of a client.
type write struct {
	kind      kind
	id        int64 // of the row
	outcome   outcome
	serial    string // the sequence value that an order returned
	server    string
	at        time.Time
	discarded bool
}

func (w write) String() string {
	text := fmt.Sprintf("%s by %s at %s", w.outcome, w.server, w.at.Format("15:04:05.000"))
	if w.discarded {
		return "discarded on purpose; sent to " + w.server
	}
	return text
}

// ledger records every write before it is sent.
type ledger struct {
	mu     sync.Mutex
	writes []write
}

// begin records a write with an unknown outcome, and returns its index.
func (l *ledger) begin(k kind, id int64, server string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writes = append(l.writes, write{kind: k, id: id, outcome: unknown, server: server, at: time.Now()})
	return len(l.writes) - 1
}

func (l *ledger) end(i int, o outcome, serial string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writes[i].outcome = o
	l.writes[i].serial = serial
	l.writes[i].at = time.Now()
}

func (l *ledger) snapshot() []write {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.writes)
}

// Mark is a position in the history of writes.
type Mark int

// Mark returns the current position. It separates earlier writes from later ones exactly only while
// the workload is paused.
func (d *Database) Mark() Mark {
	d.ledger.mu.Lock()
	defer d.ledger.mu.Unlock()
	return Mark(len(d.ledger.writes))
}

// Discard declares that the operator gave up the cluster's writes between two marks, for example by a
// point-in-time restore. From then on the oracle requires that they are absent. The publisher keeps
// its rows, so call [Database.Resubscribe] too.
func (d *Database) Discard(from, to Mark) {
	d.ledger.mu.Lock()
	defer d.ledger.mu.Unlock()
	discard(d.ledger.writes[from:to])
}

// Doubt declares that the operator accepted the loss of any of the cluster's writes between two marks.
// Their outcome becomes unknown, so the servers only have to agree with each other.
func (d *Database) Doubt(from, to Mark) {
	d.ledger.mu.Lock()
	defer d.ledger.mu.Unlock()
	for i := from; i < to; i++ {
		if w := &d.ledger.writes[i]; w.kind != addFeed {
			w.outcome = min(w.outcome, unknown)
		}
	}
}

func discard(writes []write) {
	for i := range writes {
		if writes[i].kind != addFeed {
			writes[i].outcome, writes[i].discarded = refused, true
		}
	}
}

// Counts holds the number of writes with each outcome.
type Counts struct{ Acknowledged, Refused, Unknown int }

// Counts counts the writes to the cluster so far. It leaves out those to the publisher.
func (d *Database) Counts() Counts {
	var n [acknowledged + 1]int
	for _, w := range d.ledger.snapshot() {
		if w.kind != addFeed {
			n[w.outcome]++
		}
	}
	return Counts{n[acknowledged], n[refused], n[unknown]}
}
