// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// errWALRemoved means that the upstream no longer has the WAL that a standby needs.
var errWALRemoved = errors.New("the upstream has removed WAL that this standby needs")

// endOfWAL waits for replay to finish and returns the end position. Unlike replayed, it
// handles a server that exits because a setting such as max_connections is too low for the WAL. The
// control file then holds the required values, and the next start uses them.
func (fo *follower) endOfWAL(ctx context.Context) (pgdata.Position, error) {
	for before := (pgdata.Limits{}); ; {
		end, err := fo.replayed(ctx)
		if !errors.Is(err, errNotRunning) {
			return end, err
		}
		c, cerr := fo.control.Read(ctx)
		if cerr != nil || c.Limits == before {
			return end, fmt.Errorf("the server exited during WAL replay: %w", errors.Join(err, cerr))
		}
		before = c.Limits
		if err := fo.managed.retryWithLimits(ctx, func() error { return fo.launcher.startDetached(ctx) }); err != nil {
			return end, err
		}
	}
}

// replayed waits, however long it takes, until a standby without an upstream has replayed all its
// local WAL, and returns the end position. Until then the standby's position is meaningless.
func (fo *follower) replayed(ctx context.Context) (pgdata.Position, error) {
	var end pgdata.Position
	var still stallDetector
	startup, resumed := startupProcess{data: fo.cfg.DataDir}, false
	err := engine.Poll(ctx, 20*time.Millisecond, "the end of the replay", func() (bool, error) {
		srv, err := fo.procs.running()
		if err != nil {
			return false, err
		}
		var o ha.Observation
		err = fo.monitor.observeServer(ctx, srv, &o)
		switch {
		case notAcceptingConnections(err):
			if !still.stalled(startup.replayMark()) {
				return false, nil
			}
			c, err := fo.control.Read(ctx)
			if err != nil || c.State == pgdata.StateCrashRecovery {
				return false, err // crash recovery needs only the local WAL
			}
			// The data cannot become consistent without WAL from an upstream, so it has only ever
			// been a copy and has no WAL of its own.
			end = pgdata.Position{TLI: c.CurrentTimeline(), LSN: c.MinEnd}
			return true, nil
		case err != nil:
			return false, err
		case o.Recovering && o.Unfit != "" && !resumed:
			resumed = true
			return false, fo.resumeReplay(ctx, srv)
		}
		end = pgdata.Position{TLI: o.Timeline, LSN: o.LSN}
		return !o.Recovering, nil
	})
	return end, err
}

// resumeReplay resumes paused replay and disables the apply delay until the server follows an
// upstream.
func (fo *follower) resumeReplay(ctx context.Context, srv server) error {
	fo.log.Warn("resuming paused or delayed WAL replay, which must finish before this member can rejoin")
	if err := fo.managed.applyRole(pgconf.RoleSettings{Sync: pgconf.GuardNames, NoDelay: true}); err != nil {
		return err
	}
	if err := postmaster.Signal(srv.pid, sigReload); err != nil {
		return err
	}
	return fo.local.withSession(ctx, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, "SELECT pg_wal_replay_resume()")
		return err
	})
}

// stallDetector distinguishes a busy process from one that is waiting indefinitely.
type stallDetector struct {
	mark  string
	since time.Time
}

// stalled reports whether the progress value (see replayMark) has been unchanged for a long time.
// An empty value means that progress is unknown.
func (s *stallDetector) stalled(mark string) bool {
	const long = 5 * time.Second
	if mark == "" || mark != s.mark || s.since.IsZero() {
		s.mark, s.since = mark, time.Now()
		return false
	}
	return time.Since(s.since) >= long
}

// startupProcess finds the startup process of a data directory. It remembers the process, because a frequent search
// through all of the host's would take more processor time than the replay.
type startupProcess struct {
	data string
	pid  int
}

// find returns the ID and the title of the process, or 0.
func (p *startupProcess) find() (pid int, title []byte) {
	dir, err := os.Stat(p.data)
	if err != nil {
		return 0, nil
	}
	pids := []int{p.pid}
	if p.pid == 0 || !postmaster.WorksIn(p.pid, dir, serverPrograms()...) {
		if pids, err = postmaster.ProcessesAt(p.data, dir, serverPrograms()...); err != nil {
			return 0, nil
		}
	}
	p.pid = 0
	for _, pid := range pids {
		if title, err := processTitle(pid); err == nil && bytes.Contains(title, []byte("startup")) {
			p.pid = pid
			return pid, title
		}
	}
	return 0, nil
}

// replayMark returns a value that keeps changing while the process makes progress. It is based on the segment in
// the process title and on CPU and disk use. An idle startup process wakes up four times a second.
func (p *startupProcess) replayMark() string {
	pid, title := p.find()
	if pid == 0 {
		return ""
	}
	stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return ""
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(rest) // state is the first, utime and stime the 12th and 13th (proc(5))
	if len(fields) < 13 || fields[0] != "S" {
		return "" // running or runnable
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

// checkWALAvailable requests the WAL after a position from an upstream. It returns errWALRemoved if
// the upstream has removed that WAL. Other failures are left for the WAL receiver to detect.
func (rj *rejoiner) checkWALAvailable(ctx context.Context, up ha.Upstream, log pgdata.UpstreamWAL, mine pgdata.Position) error {
	c, err := rj.control.Sizes(ctx)
	if err != nil {
		return err
	}
	const timeout = 2 * time.Second // an upstream with nothing to send stays silent
	ask, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := rj.peers.replicate(ask, up, connectTimeout)
	if err != nil {
		return nil
	}
	defer conn.Close(context.WithoutCancel(ctx))
	// Like a WAL receiver, start at the beginning of the segment, on the timeline that the
	// upstream's history assigns to it (RequestXLogStreaming).
	begin := mine.LSN - mine.LSN%ha.LSN(c.SegSize)
	tli := log.TimelineAt(mine.LSN)
	err = firstResponse(ask, conn, fmt.Sprintf("START_REPLICATION PHYSICAL %v TIMELINE %d", begin, tli))
	switch {
	case sqlstate.Is(err, codeUndefinedFile) && !rj.archiveHas(ctx, c.WALName(tli, begin)):
		return fmt.Errorf("%w: %w", errWALRemoved, err)
	case err != nil:
		rj.log.Info("cannot check which WAL the upstream still has", zap.Error(err))
	}
	return nil
}

// archiveHas reports whether a segment can be restored from the archive.
func (rj *rejoiner) archiveHas(ctx context.Context, name string) bool {
	out, err := rj.programs.run(ctx, "postgres", nil, "-C", "restore_command", "-D", rj.cfg.DataDir)
	template := strings.TrimSuffix(out, "\n")
	return err == nil && template != "" && rj.archive.Restores(ctx, template, name)
}

// firstResponse starts replication and returns the error, if any, that the server sends instead of
// WAL.
func firstResponse(ctx context.Context, conn *pgconn.PgConn, command string) error {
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

// checkRewoundWAL checks that the upstream has the WAL that rewound data needs but lacks. Without
// it the server would start, wait forever and accept no connections. The error is errWALRemoved if
// the WAL is not available anywhere.
func (rj *rejoiner) checkRewoundWAL(ctx context.Context, up ha.Upstream, log pgdata.UpstreamWAL) error {
	text, err := os.ReadFile(rj.dir.Path(pgdata.BackupLabel))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // there was nothing to rewind
	}
	if err != nil {
		return err
	}
	begin, _, err := pgdata.ReadLabel(string(text))
	if err != nil {
		return err
	}
	if err := rj.checkNoFileCopy(ctx, log.TLI, begin.LSN); err != nil {
		return err
	}
	c, err := rj.control.Sizes(ctx)
	if err != nil {
		return err
	}
	size := ha.LSN(c.SegSize)
	for at := begin.LSN - begin.LSN%size; at <= log.LSN; at += size {
		last := at + size - 1 // a segment that contains a timeline switch must come from the newest timeline
		if _, err := os.Stat(rj.dir.Path("pg_wal/" + c.WALName(log.TimelineAt(last), at))); errors.Is(err, fs.ErrNotExist) {
			return rj.checkWALAvailable(ctx, up, log, pgdata.Position{LSN: last}) // if this segment is available, so are the later ones
		}
	}
	return nil
}
