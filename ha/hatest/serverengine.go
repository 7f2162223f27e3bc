// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// This file implements [ha.Engine] for a simulated server.

// Observe implements ha.Engine.
func (v *Server) Observe(ctx context.Context) (ha.Observation, error) {
	if err := ctx.Err(); err != nil {
		return ha.Observation{}, err
	}
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	return v.observeLocked(), nil
}

func (v *Server) observeLocked() ha.Observation {
	o := ha.Observation{
		Data: v.data, Running: v.running, Answers: v.running && !v.frozen, Clean: v.clean && !v.running,
		SystemID: v.systemID, Timeline: v.timeline, PendingRestart: v.pending, Upstream: v.upstream.Member, Address: v.upstream.Address,
	}
	if v.data != ha.DataPresent {
		return o
	}
	o.Role = ha.RolePrimary
	o.LSN = v.lsn()
	o.Applied = v.lsn()
	o.Unserved = v.unserved
	if v.standby {
		o.Role = ha.RoleStandby
		o.Streaming = v.set.streamLocked(v) != nil
	}
	if v.frozen {
		o.Problem = errServerFrozen.Error()
	}
	if v.running && !v.standby {
		o.Writable, o.Sync = !v.frozen, v.sync
		o.Receivers = v.receiversLocked()
	}
	return o
}

func (v *Server) receiversLocked() []ha.Receiver {
	var out []ha.Receiver
	for name, o := range v.set.mu.byName {
		if v.set.streamLocked(o) == v {
			out = append(out, ha.Receiver{Member: name, Streaming: true, Sync: v.sync.Has(name), Flushed: o.lsn(), Applied: o.lsn()})
		}
	}
	slices.SortFunc(out, func(a, b ha.Receiver) int {
		if a.Member < b.Member {
			return -1
		}
		return 1
	})
	return out
}

// opStop is the only operation that succeeds on a host without power.
const opStop = "stop"

// do applies one change to the server while holding the lock, unless ctx is done.
func (v *Server) do(ctx context.Context, op string, f func() error) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("hatest: %s %s: %w", op, v.name, err)
	}
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	if v.off && op != opStop {
		return fmt.Errorf("hatest: %s %s: %w", op, v.name, errServerOff)
	}
	if err := f(); err != nil {
		return fmt.Errorf("hatest: %s %s: %w", op, v.name, err)
	}
	v.set.changedLocked()
	return nil
}

// Init implements ha.Initialiser.
func (v *Server) Init(ctx context.Context) error {
	return v.do(ctx, "init", func() error {
		if v.data != ha.DataNone {
			return ha.ErrDataExists
		}
		v.set.mu.nextID++
		v.data = ha.DataPresent
		v.timeline = 1
		v.clean = true
		v.standby = false
		v.unserved = true
		v.systemID = fmt.Sprintf("sim-%s-%d", v.name, v.set.mu.nextID)
		return nil
	})
}

// Start implements ha.Engine.
func (v *Server) Start(ctx context.Context, spec ha.StartSpec) error {
	return v.do(ctx, "start", func() error {
		standby := spec.Mode == ha.StartStandby
		switch {
		case v.data != ha.DataPresent:
			return errServerNoData
		case v.running && v.standby != standby:
			return ha.ErrWrongMode
		case v.running:
			return nil
		}
		if standby {
			if up := v.set.serverLocked(spec.Upstream); up != nil && up.running && !v.standby && !v.prefixOf(up) {
				return ha.ErrNeedsRejoin
			}
			v.upstream = spec.Upstream
		} else {
			if v.standby {
				v.beginLocked(v.timeline + 1) // starting a standby as a primary counts as a promotion
			}
			v.sync, v.upstream = spec.Sync, ha.Upstream{}
		}
		v.unserved = v.unserved && standby && spec.Upstream.Address == ""
		v.running = true
		v.frozen = false
		v.clean = false
		v.standby = standby
		v.pending = false
		return nil
	})
}

// Stop implements ha.Engine. A frozen server is stopped by StopKill only.
func (v *Server) Stop(ctx context.Context, how ha.StopMode) error {
	return v.do(ctx, opStop, func() error {
		if !v.running {
			return nil
		}
		if v.frozen && how != ha.StopKill {
			return errServerFrozen
		}
		v.clean = how == ha.StopFast
		v.running, v.frozen = false, false
		v.pokeLocked()
		return nil
	})
}

// Promote implements ha.Engine.
func (v *Server) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	return v.do(ctx, "promote", func() error {
		switch {
		case !v.running:
			return errServerNotRunning
		case v.frozen:
			return errServerFrozen
		case !v.standby:
			return nil
		}
		v.standby = false
		v.sync = spec.Sync
		v.upstream = ha.Upstream{}
		v.unserved = false
		v.beginLocked(max(v.timeline+1, spec.Timeline))
		return nil
	})
}

// Follow implements ha.Engine.
func (v *Server) Follow(ctx context.Context, upstream ha.Upstream) error {
	return v.do(ctx, "follow", func() error { return v.followLocked(upstream) })
}

// Detach implements ha.Engine.
func (v *Server) Detach(ctx context.Context) error {
	return v.do(ctx, "detach", func() error { return v.followLocked(ha.Upstream{}) })
}

func (v *Server) followLocked(upstream ha.Upstream) error {
	switch {
	case !v.running:
		return errServerNotRunning
	case v.frozen:
		return errServerFrozen
	case !v.standby:
		return errServerNotStandby
	}
	v.upstream, v.unserved = upstream, v.unserved && upstream.Address == ""
	return nil
}

// Rejoin implements ha.Engine. It truncates the WAL where it diverges from the upstream's.
func (v *Server) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	return v.do(ctx, "rejoin", func() error {
		up := v.set.serverLocked(spec.Upstream)
		switch {
		case spec.Copy && spec.NoCopy:
			return ha.ErrNeedsRejoin
		case v.data == ha.DataForeign:
			return errServerNoData
		case up == nil || !up.running || up.frozen:
			return fmt.Errorf("upstream %s: %w", spec.Upstream.Address, errServerNotRunning)
		case v.frozen:
			return errServerFrozen
		case v.data == ha.DataPresent && v.systemID != up.systemID && !v.unserved && v.systemID != spec.GivenUp:
			return errServerAlien
		case v.data == ha.DataPresent && v.systemID != up.systemID && spec.NoCopy:
			return ha.ErrNeedsRejoin
		}
		v.unserved = false
		keep := 0
		for !spec.Copy && keep < len(v.log) && keep < len(up.log) && v.log[keep].id == up.log[keep].id {
			keep++
		}
		v.log = v.log[:keep:keep]
		v.data = ha.DataPresent
		v.systemID = up.systemID
		v.timeline = min(v.timeline, up.timeline)
		v.running = true
		v.standby = true
		v.clean = false
		v.pending = false
		v.upstream = spec.Upstream
		return nil
	})
}

// SetSync implements ha.SyncSetter.
func (v *Server) SetSync(ctx context.Context, sync ha.SyncSet) error {
	return v.do(ctx, "set sync of", func() error {
		switch {
		case !v.running:
			return errServerNotRunning
		case v.frozen:
			return errServerFrozen
		case v.standby:
			return ha.ErrWrongMode
		}
		v.sync = sync
		return nil
	})
}

// Checkpoint implements ha.Checkpointer.
func (v *Server) Checkpoint(ctx context.Context) error {
	return v.do(ctx, "checkpoint", func() error { return nil })
}

// Claim implements ha.Claimer.
func (v *Server) Claim(ctx context.Context) (string, error) {
	err := v.do(ctx, "claim", func() error {
		if v.claimed && !v.holds {
			return ha.ErrClaimed
		}
		v.claimed, v.holds = true, true
		return nil
	})
	return "sim/" + string(v.name), err
}

// Release implements ha.Claimer.
func (v *Server) Release() error {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	if v.holds {
		v.claimed, v.holds = false, false
	}
	return nil
}

// KeepNote implements ha.NoteKeeper.
func (v *Server) KeepNote(ctx context.Context, text string) error {
	return v.do(ctx, "keep note", func() error {
		v.note = text
		return nil
	})
}

// KeptNote implements ha.NoteKeeper.
func (v *Server) KeptNote(ctx context.Context) (string, error) {
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	return v.note, ctx.Err()
}

// Notify implements ha.Notifier.
func (v *Server) Notify(ctx context.Context) <-chan struct{} {
	poke := make(chan struct{}, 1)
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	v.pokes = append(v.pokes, poke)
	context.AfterFunc(ctx, func() {
		v.set.mu.Lock()
		defer v.set.mu.Unlock()
		v.pokes = slices.DeleteFunc(v.pokes, func(p chan struct{}) bool { return p == poke })
		close(poke)
	})
	return poke
}

// FindSource implements ha.SourceFinder.
func (v *Server) FindSource(ctx context.Context, addresses []string) ([]ha.Peer, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("hatest: cannot find source for %s: %w", v.name, err)
	}
	v.set.mu.Lock()
	defer v.set.mu.Unlock()
	var peers []ha.Peer
	for _, address := range addresses {
		if p := v.set.addressLocked(address); p != nil && p.running && !p.frozen {
			found := ha.Peer{Address: address, Writable: !p.standby, SystemID: p.systemID, Timeline: p.timeline, LSN: p.lsn()}
			if p.standby {
				found.Upstream = p.upstream.Address
			}
			peers = append(peers, found)
		}
	}
	return peers, nil
}
