// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// errLogGone: an upstream does not have the WAL any more that a standby needs.
var errLogGone = errors.New("the upstream has removed the log that is needed next")

// endOfLog is replayed for a server that may end on the way: it does so when its WAL
// tells of settings that it has no room for, and has them in its control file then, by
// which the next start goes.
func (e *Engine) endOfLog(ctx context.Context) (position, error) {
	for before := (room{}); ; {
		end, err := e.replayed(ctx)
		if !errors.Is(err, errNotRunning) {
			return end, err
		}
		c, cerr := e.readControl(ctx)
		if cerr != nil || c.Room == before {
			return end, fmt.Errorf("the server has ended while it read its log: %w", errors.Join(err, cerr))
		}
		before = c.Room
		if err := e.withRoom(ctx, func() error { return e.startAlone(ctx) }); err != nil {
			return end, err
		}
	}
}

// replayed waits until a standby that follows nobody has read its own WAL to the end,
// however much that is, and returns where that is: before, its position says nothing.
func (e *Engine) replayed(ctx context.Context) (position, error) {
	var end position
	var still standstill
	hurried := false
	err := pollEach(ctx, 20*time.Millisecond, "the end of the replay", func() (bool, error) {
		srv, err := e.running()
		if err != nil {
			return false, err
		}
		var o ha.Observation
		err = e.observeServer(ctx, srv, &o)
		switch {
		case letsNobodyIn(err):
			if !still.lasts(replayMark(e.cfg.DataDir)) {
				return false, nil
			}
			c, err := e.readControl(ctx)
			if err != nil || c.State == stateCrashRecovery {
				return false, err // it ends at the end of the WAL, and needs no other
			}
			// Not consistent without WAL from an upstream, so it has never been
			// anything but a copy: it has nothing of its own.
			end = position{c.timeline(), c.MinEnd}
			return true, nil
		case err != nil:
			return false, err
		case o.Recovering && o.Unfit != "" && !hurried:
			hurried = true
			return false, e.hurry(ctx, srv)
		}
		end = position{o.Timeline, o.LSN}
		return !o.Recovering, nil
	})
	return end, err
}

// hurry ends a pause and a delay of the replay, until the server follows somebody.
func (e *Engine) hurry(ctx context.Context, srv server) error {
	e.log.Warn("resuming paused or delayed WAL replay, which must finish before this member can rejoin")
	if err := e.putDuty(duty{Sync: guardNames, Hurry: true}); err != nil {
		return err
	}
	if err := postmaster.Signal(srv.pid, sigReload); err != nil {
		return err
	}
	return e.with(ctx, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, "SELECT pg_wal_replay_resume()")
		return err
	})
}

// standstill tells a process that works from one that waits for what does not come.
type standstill struct {
	mark  string
	since time.Time
}

// lasts reports whether the mark has been the same for long. An empty one is not known.
func (s *standstill) lasts(mark string) bool {
	const long = 5 * time.Second
	if mark == "" || mark != s.mark || s.since.IsZero() {
		s.mark, s.since = mark, time.Now()
		return false
	}
	return time.Since(s.since) >= long
}

// replayMark changes as long as the process that replays WAL in a data directory is at
// work: it has the segment in its title, and uses the processor or the disk. Waiting,
// it looks up four times a second.
func replayMark(data string) string {
	dir, err := os.Stat(data)
	if err != nil {
		return ""
	}
	pids, err := postmaster.ProcessesIn(dir, serverPrograms()...)
	if err != nil {
		return ""
	}
	for _, pid := range pids {
		proc := "/proc/" + strconv.Itoa(pid)
		title, err := processTitle(pid)
		if err != nil || !bytes.Contains(title, []byte("startup")) {
			continue
		}
		stat, err := os.ReadFile(proc + "/stat")
		if err != nil {
			return ""
		}
		_, rest, _ := strings.Cut(string(stat), ") ")
		fields := strings.Fields(rest) // state is the first, utime and stime the 12th and 13th (proc(5))
		if len(fields) < 13 || fields[0] != "S" {
			return "" // it works, or wants to
		}
		var ticks int
		for _, f := range fields[11:13] {
			n, err := strconv.Atoi(f)
			if err != nil {
				return ""
			}
			ticks += n
		}
		return fmt.Sprintf("%s %d", title, ticks/10)
	}
	return ""
}

// supplies asks an upstream for the WAL that follows a position. The error is
// errLogGone when it has removed that; everything else is for the receiver to find out.
func (e *Engine) supplies(ctx context.Context, up ha.Upstream, log logOf, mine position) error {
	c, err := e.readSizes(ctx)
	if err != nil {
		return err
	}
	const patience = 2 * time.Second // who has nothing to send says nothing
	ask, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	conn, err := e.replicate(ask, up, connectLimit)
	if err != nil {
		return nil
	}
	defer conn.Close(context.WithoutCancel(ctx))
	// As a receiver does: from the beginning of the segment, on the timeline that the
	// upstream's history has for it (RequestXLogStreaming).
	begin := mine.LSN - mine.LSN%ha.LSN(c.SegSize)
	tli := log.timelineAt(mine.LSN)
	err = firstWord(ask, conn, fmt.Sprintf("START_REPLICATION PHYSICAL %v TIMELINE %d", begin, tli))
	switch {
	case hasCode(err, codeUndefinedFile) && !e.archiveHas(ctx, c.walName(tli, begin)):
		return fmt.Errorf("%w: %w", errLogGone, err)
	case err != nil:
		e.log.Info("cannot check which WAL the upstream still has", zap.Error(err))
	}
	return nil
}

// archiveHas reports whether a segment can be restored from the archive.
func (e *Engine) archiveHas(ctx context.Context, name string) bool {
	out, err := e.tool(ctx, "postgres", nil, "-C", "restore_command", "-D", e.cfg.DataDir)
	template := strings.TrimSuffix(out, "\n")
	if err != nil || template == "" {
		return false
	}
	got := e.runPath("restored")
	defer os.Remove(got)
	return e.shell(ctx, template, name, got) == nil
}

// firstWord begins to replicate and returns the error that comes instead of WAL.
func firstWord(ctx context.Context, conn *pgconn.PgConn, command string) error {
	conn.Frontend().SendQuery(&pgproto3.Query{String: command})
	if err := conn.Frontend().Flush(); err != nil {
		return err
	}
	for {
		msg, err := conn.ReceiveMessage(ctx)
		if err != nil {
			return err
		}
		switch msg := msg.(type) {
		case *pgproto3.ErrorResponse:
			return pgconn.ErrorResponseToPgError(msg)
		case *pgproto3.CopyData, *pgproto3.CopyDone, *pgproto3.ReadyForQuery:
			return nil
		}
	}
}

// timelineAt returns the timeline on which the WAL has the byte at lsn.
func (l logOf) timelineAt(lsn ha.LSN) uint32 {
	for _, b := range l.History {
		if lsn < b.End {
			return b.TLI
		}
	}
	return l.TLI
}
