// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/format/quote"
)

const (
	chunkBlocks = 16 * stepBlocks // covered by one item of a scan
	sliceBlocks = 64              // covered by one digest of a scan
)

// worker runs the requests of one check on the local server.
type worker struct {
	connect Connect
	work    *session // runs the checks
	side    *session // guards the work session, and holds the primary's snapshot
	due     time.Time
	flushed sync.Once // runs flushSinceStart
}

func (w *worker) close() {
	if w.work != nil {
		w.work.close()
		w.side.close()
	}
}

// handle runs a request.
func (w *worker) handle(ctx context.Context, q request) reply {
	var a reply
	err := w.dispatch(ctx, q, &a)
	if late, ok := errors.AsType[lateError](err); ok {
		a.Late, err = late.Error(), nil
	}
	if databaseFailed := err != nil && w.work != nil && ctx.Err() == nil; databaseFailed {
		w.close()
		var f *Finding
		if f, err = w.work.databaseFinding(ctx, err); f != nil {
			a.Report = &Report{Findings: []Finding{*f}}
		}
		a.Skipped = true
	}
	if err != nil {
		a.Error = describe(err)
	}
	a.Number = q.Number
	return a
}

func (w *worker) dispatch(ctx context.Context, q request, a *reply) error {
	switch {
	case q.Version != protocolVersion:
		return fmt.Errorf("the command uses version %d of the protocol and the manager uses version %d; install the same gausskit on both hosts",
			q.Version, protocolVersion)
	case q.Op == opHello:
		return w.hello(ctx, a)
	case q.Op == opQuick:
		report, err := quick(ctx, w.connect, q.Databases)
		a.Report = &report
		return err
	case q.Op == opSample && len(q.Databases) == 1:
		w.sampleTables(ctx, q, a)
		return nil
	case (q.Op == opStamps || q.Op == opOlder) && q.Sample != nil:
		return w.compareStamps(ctx, q, a)
	case q.Op == opOpen && len(q.Databases) == 1:
		return w.open(ctx, q, a)
	case w.work == nil:
		return errors.New("the manager has restarted during the check")
	}
	if err := w.work.open(ctx); err != nil {
		return err
	}
	err := w.work.await(ctx, q)
	if s := w.work; err == nil && s.standby && q.Temporary != "" && q.Op == opScan {
		s.temporary = q.Temporary // the primary defines its functions again if it has to reconnect
		err = s.findAmcheck(ctx)
	}
	if err == nil {
		err = w.operate(ctx, q, a)
	}
	a.Standby, a.NoAmcheck = w.work.standby, !w.work.gauss && w.work.tools.btree.name == ""
	a.Refused, a.Temporary = w.work.refused, w.work.temporary
	return err
}

func (w *worker) operate(ctx context.Context, q request, a *reply) (err error) {
	switch q.Op {
	case opList:
		a.Entries, err = w.work.listAgain(ctx, q.AfterOID, q.Shared)
	case opHold:
		a.Position, err = w.side.hold(ctx)
	case opPosition:
		a.Position, err = w.work.position(ctx)
	case opScan, opDigest, opRows, opValue:
		err = w.guard(ctx, func(ctx context.Context) error { return w.read(ctx, q, a) })
	default:
		err = fmt.Errorf("unknown operation %q", q.Op)
	}
	return err
}

// anySession connects to a database that nearly every server has.
func (w *worker) anySession(ctx context.Context) (*session, error) {
	s := &session{connect: w.connect, database: "postgres", timeout: sampleTimeout}
	err := s.open(ctx)
	if err != nil {
		s.database = "template1"
		if s.open(ctx) != nil {
			return nil, err
		}
	}
	return s, nil
}

func (w *worker) hello(ctx context.Context, a *reply) error {
	s, err := w.anySession(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	if a.Databases, err = databases(ctx, w.connect); err != nil {
		return err
	}
	a.Standby, a.Samples = s.standby, s.takesSamples(ctx)
	if !s.gauss && !s.checksums {
		a.Notes = append(a.Notes, "data checksums are off, so only the comparison between members can find a changed value")
	}
	if s.gauss && !s.standby {
		a.Notes = append(a.Notes, s.oldCatalogs(ctx)...)
	}
	closed, err := s.query(ctx, "SELECT datname FROM pg_database WHERE (NOT datallowconn OR datconnlimit = -2) AND datname <> 'template0'")
	for _, v := range closed {
		a.Closed = append(a.Closed, v[0])
	}
	a.Sizes = make(numbers, len(a.Databases))
	for i, name := range a.Databases {
		if v, err := s.queryRow(ctx, "SELECT pg_database_size(%s)", quote.Literal(name)); err == nil { // only for the progress
			a.Sizes[i] = uint64(v.int(0))
		}
	}
	if err == nil {
		a.Position, err = s.position(ctx)
	}
	return err
}

// open replaces the sessions with new ones in another database.
func (w *worker) open(ctx context.Context, q request, a *reply) error {
	w.close()
	w.work, w.side = nil, nil
	var late error
	if q.After != 0 { // the database may be newer than what the standby has replayed
		s, err := w.anySession(ctx)
		if err != nil {
			return err
		}
		late = s.await(ctx, q)
		s.close()
	}
	s := &session{connect: w.connect, database: q.Databases[0], temporary: q.Temporary, yields: true, plans: true, defines: true}
	w.work, w.side = s, &session{connect: w.connect, database: s.database, timeout: sampleTimeout}
	if err := s.open(ctx); err != nil {
		return err
	}
	a.Standby = s.standby
	if s.gauss {
		return late
	}
	s.findDataDir(ctx)
	if missing, _ := s.missingLibraries(ctx); len(missing) > 0 { // the scan reports catalogs that cannot be read
		a.Report = &Report{Findings: missing}
	}
	a.Notes, a.Temporary = s.notes, s.temporary
	return late
}

// read runs an operation on each item.
func (w *worker) read(ctx context.Context, q request, a *reply) error {
	a.Results = make([]result, len(q.Items))
	for i, it := range q.Items {
		res := &a.Results[i]
		if q.Op == opScan {
			w.scan(ctx, q, it, res)
		} else {
			res.Finding = w.work.attempt(ctx, it.entry, func(r *relation) (err error) {
				if err = w.chooseAccess(ctx, q, r, res); err == nil {
					res.Values, err = w.work.values(ctx, q.Op, r, it)
				}
				if err == nil {
					res.Writes, err = w.work.writes(ctx, r)
				}
				return err
			})
			w.pace(ctx, q.Rate, int64(len(it.Starts))*it.Width*w.work.blockSize)
		}
		if res.Finding != nil && res.Finding.needsPrimary && q.AnyAccess {
			*res = result{Access: unread}
		}
		if res.Finding != nil {
			if err := w.work.usable(ctx); err != nil {
				return err
			}
		}
	}
	return context.Cause(ctx)
}

// chooseAccess decides how a relation is read, and notes that in the result. The command of an older release would
// take the results of different kinds of access for different rows.
func (w *worker) chooseAccess(ctx context.Context, q request, r *relation, res *result) error {
	if err := w.work.chooseAccess(ctx, r); err != nil {
		return err
	}
	if changed := len(res.Values) > 0 && res.Access != r.access; changed || (r.access != byQuery && !q.AnyAccess) {
		return errNoAccess
	}
	res.Access = r.access
	return nil
}

// scan checks one chunk of a relation in steps, and stops at the first finding.
func (w *worker) scan(ctx context.Context, q request, it item, res *result) {
	s := w.work
	for from := it.From; from < it.From+chunkBlocks; from += stepBlocks {
		var values numbers
		var bytes int64
		res.Finding = s.attempt(ctx, it.entry, func(r *relation) (err error) {
			res.Whole = !r.plain || r.isSequence()
			if res.Whole {
				bytes = r.bytes
			} else {
				res.Blocks, bytes = r.blocks, min(max(r.blocks-from, 0), stepBlocks)*s.blockSize
			}
			if err = s.inspect(ctx, r, span{from, from + stepBlocks}, q.AllIndexed); err != nil || !r.isCompared() {
				return err
			}
			if err = w.chooseAccess(ctx, q, r, res); err != nil {
				return err
			}
			switch {
			case res.Whole && (q.Compare || s.refused):
				values, err = s.values(ctx, opValue, r, it)
			case r.access == byCopy && !res.Whole:
				res.Whole = it.From == 0
				if res.Whole && from+stepBlocks >= min(r.blocks, chunkBlocks) { // once, with the first chunk
					values, err = s.values(ctx, opValue, r, it)
				}
			case !res.Whole: // also without a comparison, because this reads every value
				slices := item{Width: sliceBlocks}
				for start := from; start < min(from+stepBlocks, r.blocks); start += sliceBlocks {
					slices.Starts = append(slices.Starts, start)
				}
				values, err = s.values(ctx, opDigest, r, slices)
			}
			return err
		})
		res.Bytes += bytes
		if q.Compare {
			res.Values = append(res.Values, values...)
		}
		w.pace(ctx, q.Rate, bytes)
		if res.Finding != nil || from+stepBlocks >= res.Blocks {
			return
		}
	}
}

// pace delays the next read so that the average rate stays within the limit.
func (w *worker) pace(ctx context.Context, rate, bytes int64) {
	if rate <= 0 {
		return
	}
	const credit = 250 * time.Millisecond // how much of an idle period may be made up for
	if earliest := time.Now().Add(-credit); w.due.Before(earliest) {
		w.due = earliest
	}
	w.due = w.due.Add(time.Duration(float64(bytes) / float64(rate) * float64(time.Second)))
	_ = sleep(ctx, time.Until(w.due)) // the caller checks ctx
}
