// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha"
)

// engine has the seven methods of ha.Engine and no optional ones. So replication is asynchronous,
// and the first member needs existing data.
type engine struct{ *server }

var errNotStandby = errors.New("the server is not a running standby")

// Observe fills the fields that ha.Observation lists as required. The toy recovers instantly, so it
// never reports Recovering.
func (e engine) Observe(context.Context) (ha.Observation, error) {
	e.net.Lock()
	defer e.net.Unlock()
	if e.systemID == "" {
		return ha.Observation{Data: ha.DataNone}, nil
	}
	o := ha.Observation{
		Data: ha.DataPresent, SystemID: e.systemID, Role: ha.RolePrimary, Timeline: e.timeline(), LSN: e.lsn(), Clean: e.clean,
		Upstream: e.upstream.Member, Address: e.upstream.Address, Running: e.running, Answers: e.responds(),
	}
	if e.standby {
		o.Role = ha.RoleStandby
	}
	switch {
	case !e.running:
	case e.frozen:
		o.Problem = "the server does not respond"
	case e.standby:
		o.Applied, o.Streaming = e.lsn(), e.source() != nil
	default:
		o.Writable = true
		for _, s := range e.net.servers {
			if s.source() == e.server {
				o.Receivers = append(o.Receivers, ha.Receiver{Member: s.name, Streaming: true, Flushed: s.lsn(), Applied: s.lsn()})
			}
		}
	}
	return o, nil
}

// do changes nothing if ctx is done. Wrapping the context's error makes ha.Uncertain true.
func (e engine) do(ctx context.Context, operation string, f func() error) error {
	err := e.change(func() error {
		if err := ctx.Err(); err != nil { // checked under the lock, so a cancelled Start cannot undo a Stop
			return err
		}
		return f()
	})
	if err != nil {
		return fmt.Errorf("cannot %s %s: %w", operation, e.name, err)
	}
	return nil
}

// Start implements ha.Engine.
func (e engine) Start(ctx context.Context, spec ha.StartSpec) error {
	return e.do(ctx, "start", func() error {
		standby, up := spec.Mode == ha.StartStandby, e.net.reach(spec.Upstream)
		switch {
		case e.systemID == "":
			return errors.New("there is no database")
		case e.running && e.standby != standby:
			return ha.ErrWrongMode
		case e.running:
			return nil
		case standby && up != nil && e.common(up) < len(e.wal):
			return ha.ErrNeedsRejoin
		case standby:
			e.standby, e.upstream = true, spec.Upstream
		case e.standby:
			e.beginTimeline(0)
		}
		e.running, e.clean = true, false
		return nil
	})
}

// Stop implements ha.Engine.
func (e engine) Stop(ctx context.Context, how ha.StopMode) error {
	return e.do(ctx, "stop", func() error {
		if e.running {
			e.clean = how == ha.StopFast && !e.frozen
		}
		e.running, e.frozen = false, false
		return nil
	})
}

// Promote implements ha.Engine.
func (e engine) Promote(ctx context.Context, spec ha.PromoteSpec) error {
	return e.do(ctx, "promote", func() error {
		switch {
		case !e.responds() || !e.standby:
			return errNotStandby
		case e.lsn() < spec.LSN:
			return ha.ErrShortPromotion
		}
		e.beginTimeline(spec.Timeline)
		return nil
	})
}

func (e engine) beginTimeline(proposed uint32) {
	e.wal = append(e.wal, record{timeline: max(proposed, e.timeline()+1)})
	e.standby, e.upstream = false, ha.Upstream{}
}

// Follow implements ha.Engine.
func (e engine) Follow(ctx context.Context, upstream ha.Upstream) error {
	return e.do(ctx, "set the upstream of", func() error {
		if !e.responds() || !e.standby {
			return errNotStandby
		}
		e.upstream = upstream
		return nil
	})
}

// Detach implements ha.Engine.
func (e engine) Detach(ctx context.Context) error { return e.Follow(ctx, ha.Upstream{}) }

// Rejoin implements ha.Engine. It is atomic, so the data is never ha.DataBroken.
func (e engine) Rejoin(ctx context.Context, spec ha.RejoinSpec) error {
	return e.do(ctx, "rejoin", func() error {
		up := e.net.reach(spec.Upstream)
		if up == nil {
			return errors.New("the upstream does not respond")
		}
		different := e.systemID != "" && e.systemID != up.systemID
		switch {
		case different && e.systemID != spec.GivenUp:
			return errors.New("the data directory has a different database")
		case spec.NoCopy && (different || spec.Copy):
			return ha.ErrNeedsRejoin
		case different || spec.Copy:
			e.wal = nil
		}
		e.disk = disk{systemID: up.systemID, wal: e.wal[:e.common(up)], standby: true, upstream: spec.Upstream} // streaming adds the rest
		e.running, e.frozen = true, false
		return nil
	})
}
