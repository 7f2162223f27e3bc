// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// In openGauss a standby streams only from a primary, and a cascade standby only from a standby.
// The kind is fixed when the server starts. The engine therefore queries the upstream's role, and
// restarts a server that is of the wrong kind.

// roleBehind returns the role (standby or cascade standby) in which this server must run to
// replicate from the given upstream. If the upstream cannot be queried, it returns the previous
// role, or standby if there is none.
func (rf *roleFinder) roleBehind(ctx context.Context, up ha.Upstream) ha.Role {
	return rf.askRoleBehind(ctx, up, rf.dir.LastRoleBehind(up))
}

// askRoleBehind is like roleBehind, but the caller supplies the previous role.
func (rf *roleFinder) askRoleBehind(ctx context.Context, up ha.Upstream, last ha.Role) ha.Role {
	if up.Address == "" || rf.cfg.DCF {
		return ha.RoleStandby
	}
	switch feeds, err := rf.askWhether(ctx, up); {
	case err == nil && feeds:
		return ha.RoleCascade
	case err == nil:
		return ha.RoleStandby
	default:
		rf.log.Debug("cannot query the upstream's role", zap.String("upstream", string(up.Member)), zap.Error(err))
	}
	return last
}

// askWhether reports whether another member is a streaming standby. A standby that is not streaming
// may be about to be promoted, so its followers treat it as the future primary. There are two
// exceptions. A main standby, which replicates from another cluster, is only waiting for that
// cluster's next primary. A standby that belongs to another cluster is used as a source of WAL
// immediately, without waiting for its promotion. The query needs a password, as all remote logins
// do.
func (rf *roleFinder) askWhether(ctx context.Context, up ha.Upstream) (bool, error) {
	if rf.cfg.Password == "" {
		return false, errNoPassword
	}
	const limit = 3 * time.Second // if the role is guessed wrongly, the server must be restarted
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	cfg, err := rf.peers.peerConfig(up)
	if err != nil {
		return false, err
	}
	c := NewClient(cfg)
	defer c.Close()
	s, err := c.State(ctx)
	rf.peers.noteRefusal(up, cfg, err)
	if err != nil || s.Role != ha.RoleStandby && s.Role != ha.RoleCascade && s.Role != ha.RoleMainStandby {
		return false, err
	}
	if isAbroad(up) {
		return true, nil
	}
	if r, err := c.Receiver(ctx); r != nil || err != nil {
		return r != nil, err
	}
	lock, err := c.ConnLock(ctx)
	return err == nil && rf.isMain(lock.ConnLock), nil // a server without channels does not report its lock
}

// isMain reports whether the connection lock l points to a server of the other cluster, which
// identifies a main standby.
func (rf *roleFinder) isMain(l ConnLock) bool {
	_, address := rf.managed.upstreamOf(l)
	return slices.ContainsFunc(rf.managed.otherCluster(), func(p Peer) bool { return p.address() == address })
}

// kindCheck holds the result of checking whether a server that is not streaming should run as a
// standby or as a cascade standby.
type kindCheck struct {
	mu      sync.Mutex
	address string // the upstream that was queried
	asked   time.Time
	asking  bool
	wrong   bool
}

// isWrongKind reports whether the server runs as a standby when its upstream requires a cascade
// standby, or vice versa. The upstream then rejects the standby, which reports this as
// "Disconnected" like any other rejection. The upstream is queried in the background, at most once
// per second. Until the upstream has responded, the result is false.
func (rf *roleFinder) isWrongKind(up ha.Upstream, role ha.Role) bool {
	const pause = time.Second
	k := &rf.kind
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.address != up.Address {
		k.address = up.Address
		k.asked = time.Time{}
		k.wrong = false
	}
	if k.asking || time.Since(k.asked) < pause || rf.background.Err() != nil {
		return k.wrong
	}
	k.asking = true
	rf.workers.Go(func() {
		feeds, err := rf.askWhether(rf.background, up)
		k.mu.Lock()
		defer k.mu.Unlock()
		k.asking, k.asked = false, time.Now()
		if k.address == up.Address {
			k.wrong = err == nil && feeds != (role == ha.RoleCascade)
		}
	})
	return k.wrong
}

// forget discards the result when the server starts.
func (k *kindCheck) forget() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.address, k.wrong = "", false
}

// forgetKind is called when a new server has been started.
func (rf *roleFinder) forgetKind() { rf.kind.forget() }
