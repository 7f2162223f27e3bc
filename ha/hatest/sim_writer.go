// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// writer is the client. It writes numbered rows to every reachable writable server, including an
// old primary, and records which rows were acknowledged.
type writer struct {
	c       *Cluster
	rows    []rowState // indexed by row number
	acked   int
	lost    int
	big     bool // the client is currently writing large rows
	paused  bool
	nothing bool // replication is asynchronous, or is about to become so
}

type rowState struct {
	acked  bool
	lost   bool
	k      int8 // number of standbys that confirmed the row
	waived bool // the settings no longer require copies of the row

	by         *member // the primary that wrote the row
	wall       int64   // time of the commit
	abandoned  bool    // an operator has accepted its loss, or it was written in violation of an assumption
	rolledBack bool    // a disk has lost it
	retracted  bool    // the disk of a standby has lost it
	// A server that lacks the row has continued its timeline, after a restart that showed no crash of its host, or by hand.
	skippedInPlace, skippedByHand bool
}

func (w *writer) init(c *Cluster) {
	w.c = c
	w.rows = make([]rowState, 1, 256)
	c.after(int64(c.opt.WriteEvery), w.tick)
}

func (w *writer) tick() {
	c := w.c
	every := c.opt.WriteEvery
	c.after(c.span(atClient, drawWrite, every/2, every*5/2), w.tick)
	if w.paused {
		return
	}
	for _, m := range c.members {
		switch {
		case !m.writable() || m.full || !c.reaches(atClient, m.i):
		case c.opt.Storage:
			w.storageWrite(m)
		default:
			w.write(m)
		}
	}
}

func (w *writer) newRow(by *member) int32 {
	w.rows = append(w.rows, rowState{by: by, wall: by.skewedWall()})
	return int32(len(w.rows) - 1)
}

func (w *writer) write(m *member) {
	c, db := w.c, m.db
	row := w.newRow(m)
	size := c.opt.RowSize/2 + ha.Bytes(c.draw(atClient, drawRow)%uint64(c.opt.RowSize))
	if w.big {
		size *= 64
	}
	n := db.write(row, size, db.timelineAt(len(db.log)))
	served := db.served
	c.after(c.span(m.i, drawMisc, 100*time.Microsecond, 4*time.Millisecond), func() {
		if !m.up || !db.running || db.served != served || len(db.log) < n || db.log[n-1].row != row {
			return
		}
		db.flushed = max(db.flushed, n)
		c.archive.add(db)
		db.waiting = append(db.waiting, commit{row: row, index: n})
		m.release()
		for _, s := range c.members {
			if s.stream.up == m {
				s.pump()
			}
		}
	})
}

// acknowledged is called when the server tells the client that a row is safe.
func (w *writer) acknowledged(m *member, row int32) {
	if w.c.opt.Group {
		w.c.judge.groupAcknowledges(m, row)
	} else {
		w.c.judge.acknowledges(m)
		w.c.pair.acknowledges(m, row)
	}
	if !w.c.reaches(m.i, atClient) || w.rows[row].acked {
		return
	}
	w.rows[row].acked, w.rows[row].k = true, int8(m.db.sync.K)
	w.rows[row].waived = w.nothing // applies even if the server has not yet loaded the new settings
	if w.c.judge.excuses(m) || w.c.judge.givenUp(m) {
		w.rows[row].lost, w.rows[row].abandoned = true, true // the row is exempt from the durability check, for example for lack of a watchdog
	}
	w.acked++
}

// waiveCopies is called when replication becomes asynchronous. From then on a request may discard
// the copies of rows that standbys had confirmed. A new primary must still have those rows.
func (w *writer) waiveCopies() {
	w.nothing = true
	for i := range w.rows {
		w.rows[i].waived = true
	}
}

// dropConfirmation reduces each row's count of confirming standbys by one. It is called when a
// member is removed by force.
func (w *writer) dropConfirmation() {
	for i := range w.rows {
		w.rows[i].k = max(0, w.rows[i].k-1)
	}
}

// giveUp is called when a forced request accepts the loss of all rows that some member may lack.
func (w *writer) giveUp() {
	for i := range w.rows {
		w.rows[i].lost, w.rows[i].abandoned = true, true
	}
}

// missing returns the number of acknowledged rows that a new primary lacks, and the number of those
// rows that were guaranteed to be durable.
func (w *writer) missing(db *database) (lost, promised int) {
	w.eachAbsent(db, func(r *rowState) {
		if !r.acked || r.lost {
			return
		}
		r.lost = true
		lost++
		if r.k > 0 {
			promised++
		}
	})
	w.lost += lost
	return lost, promised
}

// eachAbsent calls f for each row that a database lacks.
func (w *writer) eachAbsent(db *database, f func(*rowState)) {
	has := make([]bool, len(w.rows))
	for i := range db.log {
		has[db.log[i].row] = true
	}
	for row := range w.rows {
		if !has[row] {
			f(&w.rows[row])
		}
	}
}
