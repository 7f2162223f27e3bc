// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// A server that was started with sync_config_strategy = all_node, as every one
// was that the engine has not started, sends its postgresql.conf to its standbys
// each time that it reads it again. They take it, whatever their own strategy is,
// and keep their own lines of a list alone (conf.IsMemberOwn). The guard and the
// channels are in that list, and what else the engine manages is the same on all
// members, but for wal_receiver_timeout, which a primary has no upstream for, and
// unix_socket_directory. These two are written again.

// keeper holds what a standby was configured for by this engine.
type keeper struct {
	mu      sync.Mutex
	silence string // wal_receiver_timeout; "" for nothing to keep
	looked  time.Time
	busy    bool
}

// configured is for every file that the engine writes: with which silence.
func (k *keeper) configured(d duty, silence string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.silence = ""
	if d.upstream.Address != "" {
		k.silence = silence
	}
}

func (k *keeper) wanted() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.silence
}

// begin reports whether what was told is something else than got, and it is time
// to tell it again.
func (k *keeper) begin(got string) bool {
	const pause = time.Second
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.silence == "" || sameSetting(silenceName, got, k.silence) || k.busy || time.Since(k.looked) < pause {
		return false
	}
	k.busy, k.looked = true, time.Now()
	return true
}

func (k *keeper) end() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.busy = false
}

// keepSettings tells a standby in the background, once a second at most, what
// this engine has told it before, if it has something else. Where this engine
// has told it nothing, it is left alone.
func (e *Engine) keepSettings(ctx context.Context) error {
	if e.keep.wanted() == "" {
		return nil
	}
	got, err := e.watch.Setting(ctx, silenceName)
	if err != nil {
		return err
	}
	if e.background.Err() != nil || !e.keep.begin(got) {
		return nil
	}
	e.workers.Go(func() {
		defer e.keep.end()
		const limit = 2 * time.Second
		ctx, cancel := context.WithTimeout(e.background, limit)
		defer cancel()
		ctx, leave, err := e.ops.Enter(ctx)
		if err != nil {
			return // a stop came first, or something that takes long: both configure it
		}
		defer leave()
		if err := e.restoreSettings(ctx); err != nil {
			e.log.Warn("cannot restore the managed configuration", zap.Error(err))
		}
	})
	return nil
}

// restoreSettings writes again what configuration sync overwrites, unless an
// operation has done so meanwhile, or has given the server another duty.
func (e *Engine) restoreSettings(ctx context.Context) error {
	want := e.keep.wanted()
	got, err := e.client.Setting(ctx, silenceName)
	if want == "" || err != nil || sameSetting(silenceName, got, want) {
		return err
	}
	e.log.Info("the managed configuration was overwritten; restoring it")
	err = conf.Edit(ctx, e.path(confFile), func(f *conf.File) error {
		if err := f.Set("unix_socket_directory", e.cfg.RunDir); err != nil {
			return err
		}
		return f.Set(silenceName, want)
	})
	if err != nil {
		return err
	}
	return e.reload(ctx, map[string]string{silenceName: want}, []string{silenceName})
}

const silenceName = "wal_receiver_timeout"
