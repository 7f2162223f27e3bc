// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
)

// A server started with sync_config_strategy = all_node, which includes every server that the
// engine did not start, sends its postgresql.conf to its standbys on each reload. The standbys
// accept it regardless of their own strategy, and keep only a fixed list of their own lines
// (conf.IsMemberOwn). That list includes synchronous_standby_names and the replication channels.
// The other managed settings are the same on all members, except the receiver's two timeouts, which a
// primary does not need, and unix_socket_directory. The engine rewrites these three.

// keeper remembers the settings that this engine configured on a standby, so that they can be
// restored if they are overwritten.
type keeper struct {
	mu        sync.Mutex
	silence   string // wal_receiver_timeout; "" if there is nothing to maintain
	asked     string // requested timeout (Upstream.Patience); heartbeats may require a longer one
	connect   string // wal_receiver_connect_timeout; "" if no timeout was requested
	checkedAt time.Time
	busy      bool
}

// configured records the wal_receiver_timeout of each file that the engine writes.
func (k *keeper) configured(d duty, timeout string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.silence, k.asked = "", ""
	k.connect = ""
	if d.upstream.Patience > 0 {
		k.connect = connectTimeout(d.upstream.Patience)
	}
	if d.upstream.Address != "" {
		k.silence, k.asked = timeout, silence(d.upstream)
	}
}

// patience returns the receiver timeout that was last requested for this standby
// (Upstream.Patience), or 0. Heartbeats may require a longer timeout. That one is not reported,
// because calling Follow again could not shorten it.
func (k *keeper) patience() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	d, _ := time.ParseDuration(k.asked)
	return d
}

func (k *keeper) wanted() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.silence
}

func (k *keeper) wantedConnect() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.connect
}

// begin reports whether the observed value differs from the configured one and a rewrite is due.
func (k *keeper) begin(got string) bool {
	const pause = time.Second
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.silence == "" || gsconf.SameSetting(silenceName, got, k.silence) || k.busy || time.Since(k.checkedAt) < pause {
		return false
	}
	k.busy, k.checkedAt = true, time.Now()
	return true
}

func (k *keeper) end() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.busy = false
}

// keepSettings restores the settings that this engine gave a standby if they have changed. It works
// in the background, at most once per second. A standby that this engine has not configured is left
// alone.
func (mc *managedConfig) keepSettings(ctx context.Context) error {
	if mc.keep.wanted() == "" {
		return nil
	}
	got, err := mc.watch.Setting(ctx, silenceName)
	if err != nil {
		return err
	}
	if mc.background.Err() != nil || !mc.keep.begin(got) {
		return nil
	}
	mc.workers.Go(func() {
		defer mc.keep.end()
		const limit = 2 * time.Second
		ctx, cancel := context.WithTimeout(mc.background, limit)
		defer cancel()
		ctx, leave, err := mc.ops.Enter(ctx)
		if err != nil {
			return // a stop or a long operation is in progress; both reconfigure the server
		}
		defer leave()
		if err := mc.restoreSettings(ctx); err != nil {
			mc.log.Warn("cannot restore the managed configuration", zap.Error(err))
		}
	})
	return nil
}

// restoreSettings rewrites the settings that configuration sync overwrote. It does nothing if
// another operation has already restored them or has reconfigured the server.
func (mc *managedConfig) restoreSettings(ctx context.Context) error {
	want := mc.keep.wanted()
	got, err := mc.client.Setting(ctx, silenceName)
	if want == "" || err != nil || gsconf.SameSetting(silenceName, got, want) {
		return err
	}
	mc.log.Info("the managed configuration was overwritten; restoring it")
	err = mc.conf.Edit(ctx, func(f *conf.File) error {
		if err := f.Set("unix_socket_directory", mc.cfg.RunDir); err != nil {
			return err
		}
		if connect := mc.keep.wantedConnect(); connect != "" {
			if err := f.Set(connectParameter, cmp.Or(mc.parameters()[connectParameter], connect)); err != nil {
				return err
			}
		}
		return f.Set(silenceName, want)
	})
	if err != nil {
		return err
	}
	return mc.reload(ctx, map[string]string{silenceName: want}, []string{silenceName})
}

const silenceName = "wal_receiver_timeout"

// stopFileRepairs leaves the managed settings alone until the engine next writes them.
func (mc *managedConfig) stopFileRepairs() {
	mc.keep.configured(duty{}, "")
	mc.assumed.written.Store(nil)
}
