// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Once the upstream has removed a standby's last segment, the WAL cannot tell an outdated standby from one
// side of a fork. A fork that no election has judged begins with a start outside gausskit, so each member
// records such starts, and a standby that has missed one waits. Any other standby saves its WAL first.

// startsFile is a file in the data directory that holds a starts value.
const startsFile = "pgsql_tmp.starts.json"

// optionsFile is written by the server at each start.
const optionsFile = "postmaster.opts"

// starts holds modification times of optionsFile in Unix seconds, which is the precision of pg_stat_file.
type starts struct {
	Launched int64 `json:"launched"`          // after the engine's last start
	Outside  int64 `json:"outside,omitempty"` // after the last start by another program before that
}

// lastOutside returns the time of the last start by another program, or 0. Its arguments are the content of
// startsFile and the time of optionsFile; either may be missing.
func lastOutside(text []byte, options int64) int64 {
	var s starts
	if json.Unmarshal(text, &s) == nil && options != 0 && options != s.Launched {
		return options
	}
	return s.Outside
}

// recordLaunch is called before the engine starts the server, and its result afterwards.
func (e *Engine) recordLaunch() (done func()) {
	written := func() int64 {
		if info, err := os.Stat(e.dir.Path(optionsFile)); err == nil {
			return info.ModTime().Unix()
		}
		return 0
	}
	old, _ := os.ReadFile(e.dir.Path(startsFile)) // absent before the first start
	outside := lastOutside(old, written())
	return func() {
		text, err := json.Marshal(starts{Launched: written(), Outside: outside})
		if err == nil && string(text) != string(old) {
			err = e.dir.Write(startsFile, string(text))
		}
		if err != nil {
			e.log.Warn("cannot record the start of the server", zap.Error(err))
		}
	}
}

// lastOutsideStart returns the time at which another program last started the upstream's server, or 0.
func (pc *peerClient) lastOutsideStart(ctx context.Context, up ha.Upstream) (int64, error) {
	conn, err := pc.open(ctx, up, applicationName, pgx.ConnectConfig)
	if err != nil {
		return 0, err
	}
	defer closeSession(conn)
	var text []byte
	var options int64
	err = conn.QueryRow(ctx, "SELECT pg_read_binary_file($1, 0, 1024, true), coalesce(extract(epoch FROM (pg_stat_file($2, true)).modification), 0)::bigint",
		startsFile, optionsFile).Scan(&text, &options)
	return lastOutside(text, options), err
}

// keepUncompared is called before the data is copied again without an operator's request. If the local WAL cannot be
// compared with the upstream's, it saves the newest segments, and returns nil only if nothing suggests a fork.
func (e *Engine) keepUncompared(ctx context.Context, spec ha.RejoinSpec) error {
	up := spec.Upstream
	ask, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if match, err := e.compareWAL(ask, up, nil); err != nil || match != walRemoved {
		return err
	}
	dir, err := walfile.Open(e.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return err
	}
	timeline := dir.Timeline()
	tail := savedwal.Tail{Dir: dir, Log: pgdata.LogIn(dir, timeline), Known: ha.SavedWAL{Timeline: timeline}, Extra: []string{walfile.HistoryName(timeline)}}
	store := savedwal.New(e.cfg.SavedWAL, e.cfg.Member, e.cfg.RunDir, e.dir.Owner, e.log)
	if err := store.CheckNotOlderThanCluster(ask, spec, tail); err != nil {
		return err
	}
	outside, err := e.peers.lastOutsideStart(ask, up)
	switch {
	case unresponsive(err):
		return fmt.Errorf("cannot check how %s was started: %w", up.Member, err)
	case err != nil: // a login that may only replicate must still be able to copy
		e.log.Warn("cannot check whether the upstream was started outside gausskit", zap.Error(err))
	case outside != 0:
		last, err := tail.LastWritten(ctx)
		if err != nil {
			return err
		}
		if outside >= last.Unix() {
			return &uncomparedError{member: e.cfg.Member, upstream: up.Member, started: time.Unix(outside, 0).UTC()}
		}
	}
	return store.KeepUncompared(ctx, tail)
}

// uncomparedError holds back the copy of a standby that may be one side of a fork.
type uncomparedError struct {
	member, upstream ha.MemberID
	started          time.Time
}

func (e *uncomparedError) Error() string {
	return fmt.Sprintf("%[1]s keeps its data, because %[2]s was started outside gausskit at %[3]s, and has removed the WAL that would show whether it has all commits of %[1]s. "+
		`If the data of %[2]s was restored before that start, export the missing rows from %[1]s first. To continue, run "gausskit reinit %[1]s"`,
		e.member, e.upstream, e.started.Format(time.RFC3339))
}

func (e *uncomparedError) ProblemCode() string { return cause.HeldForExport }

func (e *uncomparedError) Unwrap() error { return ha.ErrDataAtRisk }
