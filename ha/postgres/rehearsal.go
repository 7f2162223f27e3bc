// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Rehearse tries what a failover and the following rejoin need, without changing the server. The peers are the
// running members that could become the primary. It returns the warning "detach-blocked" if a standby could neither
// leave its upstream nor be promoted, and "rejoin-blocked" if the member could not restart, be rewound or copied, or
// stream from a peer. It returns "copy-blocked" if a peer could not copy this member. It waits at most 5 s for servers,
// and checks nothing unless the local one is running.
//
// Package member calls it periodically. Other programs can pass the result to [ha.Node.PutWarning].
func (e *Engine) Rehearse(ctx context.Context, peers []ha.Upstream) (found ha.Warnings) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var remote sync.WaitGroup
	defer remote.Wait()
	hosts := slices.DeleteFunc(e.cfg.listenHosts(), func(host string) bool { return host == "*" })
	for _, peer := range peers {
		if host, _, err := splitAddress(peer.Address); err == nil {
			hosts = append(hosts, host)
		}
	}
	for _, host := range hosts {
		remote.Go(func() { _, _ = e.peers.hosts.Lookup(ctx, host) }) // only fills the cache; the logins report a failure
	}
	srv, err := e.procs.running()
	if err != nil || srv.file.Status != pgdata.StatusReady || e.unmanaged() {
		return found
	}
	runDir := engine.CheckRunDir(e.cfg.RunDir, e.dir.Owner)
	logins := make([]error, len(peers))
	for i, peer := range peers {
		remote.Go(func() { logins[i] = e.peers.rehearse(ctx, peer) })
	}
	blocked := ha.AlarmCode(readiness.DetachBlocked)
	if role, err := e.dir.LastRole(); err == nil && role == ha.RolePrimary {
		blocked = readiness.RejoinBlocked
	}
	facts, err := e.readRejoinFacts(ctx)
	found = engine.AddFailures(found, blocked, e.rehearseConfiguration(srv), e.rehearseReceiver(ctx, facts.receiver), err)
	found = engine.AddFailures(found, readiness.RejoinBlocked, runDir, e.managed.checkSocket(srv),
		e.rehearseStop(), e.programs.checkInstalled(), facts.check(), e.conf.CheckRestoreLength())
	found = engine.AddFailures(found, readiness.CopyBlocked, e.sendable.Step(ctx, e.copySource()))
	remote.Wait()
	return engine.AddFailures(found, readiness.RejoinBlocked, logins...)
}

// rehearseConfiguration checks that the engine can write the configuration and signal the server.
func (e *Engine) rehearseConfiguration(srv server) error {
	_, roleErr := e.conf.ReadRole()
	_, mainErr := os.ReadFile(e.dir.Path(pgconf.MainFile))
	text, err := e.managed.managedText(standbyOf(ha.Upstream{}))
	if err := cmp.Or(roleErr, mainErr, err, postmaster.Signal(srv.pid, 0)); err != nil {
		return fmt.Errorf("cannot change the server's configuration: %w", err)
	}
	return engine.CheckWritable("the data directory", e.cfg.DataDir, text, e.dir.Owner)
}

// rehearseReceiver checks that Detach would find the WAL receiver that the server has reported.
func (e *Engine) rehearseReceiver(ctx context.Context, reported int) error {
	if reported == 0 {
		return nil
	}
	pid, _, err := e.receiver(ctx, false)
	if err == nil && pid != reported && postmaster.Alive(reported) {
		err = errors.New("the process table does not identify it")
	}
	if err != nil {
		return fmt.Errorf("cannot find the WAL receiver: %w", err)
	}
	return nil
}

// rehearseStop scans the processes as the engine does to confirm that the server has stopped.
func (e *Engine) rehearseStop() error {
	dir, err := os.Stat(e.cfg.DataDir)
	if err == nil {
		_, err = postmaster.ProcessesAt(e.cfg.DataDir, dir, serverPrograms()...)
	}
	if err != nil {
		return fmt.Errorf("a stop of the server could not be confirmed: %w", err)
	}
	return nil
}

// checkInstalled checks the programs that a rejoin runs.
func (p *programs) checkInstalled() error {
	for _, name := range []string{"postgres", "pg_controldata", "pg_rewind", "pg_basebackup"} {
		if err := engine.CheckProgram(filepath.Join(p.bin().Dir, name)); err != nil {
			return err
		}
	}
	return nil
}

// rejoinFacts is what a rehearsal reads from the local server.
type rejoinFacts struct {
	receiver                   int // process ID, or 0
	noHints                    bool
	libraries, libDir, libPath string
}

// readRejoinFacts uses a new session, as a reload does. A server that does not respond is left to Observe.
func (e *Engine) readRejoinFacts(ctx context.Context) (f rejoinFacts, err error) {
	const query = `SELECT coalesce((SELECT pid FROM pg_stat_wal_receiver), 0), NOT (current_setting('wal_log_hints')::bool OR current_setting('data_checksums')::bool),
		current_setting('shared_preload_libraries'), (SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'), current_setting('dynamic_library_path')`
	conn, _, err := e.local.open(ctx, admissionName, connectOnce)
	if err == nil {
		defer closeSession(conn)
		err = conn.QueryRow(ctx, query).Scan(&f.receiver, &f.noHints, &f.libraries, &f.libDir, &f.libPath)
	}
	if err != nil && !unresponsive(err) {
		return f, fmt.Errorf("cannot open a new session on the server: %w", err)
	}
	return f, nil
}

func (f rejoinFacts) check() error {
	if missing := missingLibraries("shared_preload_libraries", f.libDir, f.libraries); len(missing) > 0 && f.libPath == "$libdir" {
		return fmt.Errorf("the server would not start again: %s", strings.Join(missing, "; "))
	}
	if f.noHints {
		return cause.With(cause.NeedsRestart, errors.New("the server was started without wal_log_hints, so a rejoin needs a full copy instead of a rewind"))
	}
	return nil
}

// rehearse logs in to a peer as the WAL receiver and pg_rewind would.
func (pc *peerClient) rehearse(ctx context.Context, peer ha.Upstream) error {
	// A peer that has not replayed a change of the password must not make this member return to the old one.
	cfg := *pc.cfg
	cfg.Replication.ChoosePassword = nil
	client := peerClient{cfg: &cfg, passFile: pc.passFile, programs: pc.programs, hosts: pc.hosts}
	_, err := client.readWAL(ctx, peer)
	if err == nil {
		err = client.checkRewindAccess(ctx, peer)
	}
	host, _, _ := splitAddress(peer.Address) // readWAL reports an invalid address
	switch {
	case sqlstate.Is(err, codeTooMany), notAcceptingConnections(err): // the peer reports these itself
		return nil
	case err != nil:
		return fmt.Errorf("cannot replicate from %s if it becomes the primary: %w", peer.Member, err)
	case pc.hosts.Err(host) != nil:
		return fmt.Errorf("the name service fails for %s; its last address is used, but only until this manager restarts", host)
	}
	return nil
}

func (pc *peerClient) checkRewindAccess(ctx context.Context, peer ha.Upstream) error {
	conn, err := pc.connect(ctx, peer)
	if err != nil {
		return fmt.Errorf("pg_rewind could not log in: %w", err)
	}
	defer closeSession(conn)
	if conn.Config().Database != defaultDatabase {
		return nil // a new primary grants the privileges in the database that it finds
	}
	var reads bool
	err = conn.QueryRow(ctx, "SELECT bool_and(has_function_privilege(f::regprocedure, 'EXECUTE')) FROM unnest($1::text[]) f",
		pgx.QueryExecModeExec, rewindFunctions[:]).Scan(&reads)
	if err == nil && !reads {
		return fmt.Errorf("role %s lacks the privileges for pg_rewind", pc.cfg.Replication.User)
	}
	return err
}
