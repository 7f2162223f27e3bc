// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/archivesetup"
)

// archivingWatch compares a streaming standby's archive parameters with its upstream's.
type archivingWatch struct {
	mu       sync.Mutex
	upstream ha.Upstream // zero unless the server streams from a member of its own cluster
	running  bool
	next     time.Time
	text     string // of the warning
}

// observe adds the latest result to an observation. If a comparison is due, it passes that to the run function,
// which must execute it in the background. A comparison that fails leaves the result unchanged.
func (w *archivingWatch) observe(o *ha.Observation, run func(func(context.Context)), compare func(context.Context, ha.Upstream) (string, error)) {
	var up ha.Upstream
	if o.Streaming && o.Upstream != "" && o.Address != "" {
		up = ha.Upstream{Member: o.Upstream, Address: o.Address}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if up != w.upstream { // the first comparison is delayed, because a new primary is busy with reconnecting clients
		w.upstream = up
		w.text = ""
		w.next = time.Now().Add(archivesetup.Soon)
	}
	o.Warnings = o.Warnings.With(archivesetup.Alarm, w.text)
	if up.Member == "" || w.running || time.Now().Before(w.next) {
		return
	}
	w.running = true
	run(func(ctx context.Context) {
		text, err := compare(ctx, up)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.running = false
		if w.upstream != up {
			return
		}
		w.next = time.Now().Add(archivesetup.Interval)
		if err != nil {
			return
		}
		w.text = text
		if text != "" {
			w.next = time.Now().Add(archivesetup.Soon)
		}
	})
}

// compareArchiving describes how the local server and another member's would archive differently, or returns "".
func (pc *peerClient) compareArchiving(ctx context.Context, up ha.Upstream) (string, error) {
	const timeout = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cfg, err := pc.peerConfig(up)
	if err != nil {
		return "", err
	}
	// Even one failed login every ten minutes would eventually lock the account.
	if cfg.Password == "" || pc.refused.ever(attempt{up.Address, Secret(cfg.Password)}) {
		return "", errors.New("the engine has no password that the member accepts")
	}
	cfg.RuntimeParams["application_name"] = askerName
	peer := NewClient(cfg)
	defer peer.Close()
	theirs, err := peer.archiveSetup(ctx)
	pc.noteRefusal(up, cfg, err)
	if err != nil {
		return "", err
	}
	ours, err := pc.watch.archiveSetup(ctx)
	if err != nil {
		return "", err
	}
	return archivesetup.Difference(string(pc.cfg.Member), string(up.Member), ours, theirs), nil
}
