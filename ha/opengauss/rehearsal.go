// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Rehearse checks what a failover and the following rejoin need, without changing the server. It returns
// the warning "detach-blocked" if the server's configuration cannot be written, and "rejoin-blocked" if the member could
// not restart or be rebuilt. It returns "copy-blocked" if a peer could not copy this member. It checks nothing unless
// the server is running. It connects to the peers, but sends no password, because repeated failures would lock the account.
//
// Package member calls it periodically. Other programs can pass the result to [ha.Node.PutWarning].
func (e *Engine) Rehearse(ctx context.Context, peers []ha.Upstream) (found ha.Warnings) {
	srv, err := gsproc.Find(e.cfg.DataDir)
	if err != nil || srv.PID == 0 {
		return found
	}
	dir, err := os.Stat(e.cfg.DataDir)
	if err == nil {
		_, err = postmaster.ProcessesAt(e.cfg.DataDir, dir, gsproc.Program)
	}
	if err != nil {
		err = fmt.Errorf("a stop of the server could not be confirmed: %w", err)
	}
	found = engine.AddFailures(found, readiness.DetachBlocked, postmaster.Signal(srv.PID, 0),
		engine.CheckWritable("the data directory", e.cfg.DataDir, "\n", e.dir.Owner))
	found = engine.AddFailures(found, readiness.RejoinBlocked, err, e.upgrader.checkCatalog(ctx), engine.CheckRunDir(e.cfg.RunDir, e.dir.Owner),
		engine.CheckProgram(filepath.Join(e.programs.current().Home, "bin", gsproc.Program)),
		engine.CheckProgram(filepath.Join(e.programs.current().Home, "bin", "gs_ctl")))
	found = engine.AddFailures(found, readiness.CopyBlocked, e.sendable.Step(ctx, e.copySource()))
	return engine.AddFailures(found, readiness.RejoinBlocked, e.rehearsePeers(ctx, peers)...)
}

// peerRehearsals records when each peer last passed.
type peerRehearsals struct {
	mu     sync.Mutex
	passed map[ha.Upstream]time.Time
}

// rehearsePeers returns one result for each peer.
func (e *Engine) rehearsePeers(ctx context.Context, peers []ha.Upstream) []error {
	const timeout, valid = 5 * time.Second, time.Minute // a peer logs each connection to its replication port
	if e.cfg.DCF || e.conf.IsUnmanaged() {
		return nil
	}
	r := &e.rehearsed
	r.mu.Lock()
	defer r.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var attempts sync.WaitGroup
	failures, passed := make([]error, len(peers)), map[ha.Upstream]time.Time{}
	for i, peer := range peers {
		passed[peer] = r.passed[peer]
		if time.Since(passed[peer]) > valid {
			passed[peer] = time.Now()
			attempts.Go(func() { failures[i] = e.rehearsePeer(ctx, peer) })
		}
	}
	attempts.Wait()
	for i, peer := range peers {
		if failures[i] != nil {
			delete(passed, peer)
		}
	}
	r.passed = passed
	return failures
}

// rehearsePeer connects to a peer's replication port, and logs in until the peer requests the password. The server
// counts only a wrong password as a failed login (auth.cpp: ClientAuthentication).
func (e *Engine) rehearsePeer(ctx context.Context, peer ha.Upstream) error {
	if err := e.peers.reach(ctx, peer); err != nil {
		return fmt.Errorf("cannot replicate from %s if it becomes the primary: %w", peer.Member, err)
	}
	cfg, err := e.peers.peerConfig(peer)
	if err != nil || e.cfg.Password == "" {
		return err
	}
	cfg.Password, cfg.RuntimeParams["application_name"] = "", askerName
	conn, err := connectOnce(ctx, cfg)
	if err == nil {
		_ = conn.Close(ctx) // the login has succeeded
	}
	if network, ok := errors.AsType[*net.OpError](err); (ok && network.Op == "dial") || sqlstate.Is(err, "28000") {
		return fmt.Errorf("cannot log in to %s, as a copy from it requires: %w", peer.Member, err)
	}
	return nil // the peer reports its other problems itself
}
