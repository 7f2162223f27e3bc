// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"strconv"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/history"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

var _ ha.WALSaver = (*Engine)(nil)

// SavedWAL lists the WAL that Rejoin has saved; see Config.SavedWAL.
func (e *Engine) SavedWAL(context.Context) ([]ha.SavedWAL, error) {
	sets, err := e.custodian.savedWAL().List()
	return sets, e.failed("list saved WAL of", err)
}

func (cu *custodian) savedWAL() savedwal.Store {
	return savedwal.New(cu.cfg.SavedWAL, cu.cfg.Member, cu.cfg.RunDir, cu.dir.Owner, cu.log)
}

// inquiry is the evidence for one request to the gate.
type inquiry struct {
	*gate.Inquiry
	spec ha.RejoinSpec
	end  pgdata.Position // of the WAL according to the server, or zero

	// These are the results of the last comparison.
	upstream pgdata.UpstreamWAL
	records  custody.Records
}

// addComparison compares the member's WAL with the upstream's.
func (cu *custodian) addComparison(ctx context.Context, q *inquiry) (err error) {
	if !q.spec.Copy { // the server may have received WAL since the last check
		if err := cu.holdIfOverwritten(ctx); err != nil {
			return err
		}
	}
	if q.upstream, err = cu.peers.readWAL(ctx, q.spec.Upstream); err != nil {
		return err
	}
	c, err := cu.findUnrecordedFork(ctx, q.spec.Upstream)
	if err != nil {
		return err
	}
	if err := cu.dir.CheckSameTimeline(q.upstream, q.end.TLI); err != nil {
		cu.log.Info("cannot identify this member's timeline by its number", zap.Error(err))
		c.Reused = true
	}
	c.History, q.records = q.upstream.Compare(q.end).Relation, c.Records
	q.Compared(c)
	return nil
}

// permitCopy requests the permit to replace data in the given state. It calls halt, which must stop the server, as
// late as possible, so that the rows of a held member can be exported.
func (cu *custodian) permitCopy(ctx context.Context, spec ha.RejoinSpec,
	state ha.DataState, halt func(context.Context) error) (none custody.Permit, err error) {
	q := &inquiry{Inquiry: cu.gate.Inquire(spec), spec: spec}
	contents := gate.Contents{State: state}
	if earlier := cu.dir.Superseded.Load(); earlier != nil {
		contents.Earlier = *earlier
	}
	expendable, err := q.Inspected(contents)
	if err != nil {
		return none, err
	}
	if !expendable && !spec.Copy {
		if err := cu.addComparison(ctx, q); err != nil {
			return none, err
		}
		if err := cu.addTraces(ctx, q); err != nil {
			return none, err
		}
		if !cu.control.Unserved(ctx) {
			if err := q.CheckReadable(); err != nil {
				return none, err
			}
		}
	}
	if err := halt(ctx); err != nil {
		return none, err
	}
	contents.Unserved = cu.control.Unserved(ctx) // this is final only now that the server has stopped
	if expendable, err = q.Inspected(contents); err != nil {
		return none, err
	}
	if expendable {
		return q.Permit(ctx, custody.Copy)
	}
	if err := cu.addComparison(ctx, q); err != nil {
		return none, err
	}
	return cu.permit(ctx, q, custody.Copy)
}

// permit completes an inquiry after a comparison, and requests a permit. The server must be stopped or detached.
// Saving the WAL only reads files, so it works even if the data is damaged.
func (cu *custodian) permit(ctx context.Context, q *inquiry, act custody.Act) (none custody.Permit, err error) {
	if err := cu.addTraces(ctx, q); err != nil {
		return none, err
	}
	cu.phases.begin("saving WAL")
	c, _ := cu.control.Read(ctx) // c is zero if the control file is damaged
	upstream := q.upstream
	if c.SystemID != "" && c.SystemID == q.spec.GivenUp && upstream.Major > cu.programs.dataMajor() {
		upstream.SystemID = c.SystemID // an upgrade continues the timelines and positions of the old database
	}
	tail := divergentTail(cu.dir.Path("pg_wal"), q.end, c, upstream)
	if err := q.LowerFork(ctx, &tail.Known); err != nil {
		return none, err
	}
	if err := cu.savedWAL().Preserve(ctx, tail, q.Inquiry); err != nil {
		return none, err
	}
	if act == custody.Copy { // a rewind needs the space for the WAL after its fork
		if err := cu.keepUncompared(ctx, q, tail); err != nil {
			return none, err
		}
	}
	cu.phases.begin("source check")
	return q.Permit(ctx, act)
}

// divergentTail finds the part of the WAL in a directory that an upstream does not have.
func divergentTail(path string, measured pgdata.Position, c pgdata.Control, upstream pgdata.UpstreamWAL) savedwal.Tail {
	dir, err := walfile.Open(path, walfile.PostgreSQL)
	if err != nil {
		return savedwal.Tail{Reported: measured.LSN, Known: ha.SavedWAL{Timeline: cmp.Or(measured.TLI, c.CurrentTimeline()), Problem: err.Error()}}
	}
	t := tailIn(dir, cmp.Or(measured.TLI, dir.Timeline(), c.CurrentTimeline()))
	t.Reported = measured.LSN
	if len(dir.Segments) == 0 { // a restored backup has no segments, so only the control file can be used
		t.Reported = max(t.Reported, c.KnownEnd())
	}
	if dir.SystemID == 0 || strconv.FormatUint(dir.SystemID, 10) == upstream.SystemID {
		shared := sharedHistory(dir, t.Known.Timeline, upstream)
		t.Known.ForkTimeline = shared.Timeline
		t.Known.Fork = shared.End
		t.Known.NextTimeline = shared.Next
	}
	return t
}

// tailIn returns the WAL of a timeline, with an unknown fork.
func tailIn(dir *walfile.Dir, timeline uint32) savedwal.Tail {
	return savedwal.Tail{Dir: dir, Log: pgdata.LogIn(dir, timeline), Known: ha.SavedWAL{Timeline: timeline}, Extra: []string{walfile.HistoryName(timeline)}}
}

// sharedHistory compares a local timeline with the upstream's WAL, regardless of where that timeline ends.
func sharedHistory(dir *walfile.Dir, timeline uint32, upstream pgdata.UpstreamWAL) history.Result {
	return upstream.Compare(pgdata.Position{TLI: timeline, LSN: history.Open}, pgdata.HistoryIn(dir, timeline)...)
}
