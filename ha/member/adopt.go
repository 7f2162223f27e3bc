// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// A node stops a writable server if it cannot query the server or the store, because another member
// may be promoted in the meantime. That precaution is unnecessary for a server that has never been
// managed. To avoid stopping such a server, the member delays starting its node until the server
// can be adopted.

// adoptable is implemented by both engines.
type adoptable interface{ IsUnmanaged() bool }

// errNotAdopted means that the member was stopped while it waited to adopt its server.
var errNotAdopted = errors.New("the running server was not adopted")

// adoption delays the start of the node until it can adopt the running server.
type adoption struct {
	cluster    string
	name       ha.MemberID
	shadow     bool
	cascade    bool // the member is a cascade standby, and not in a standby cluster
	elects     bool // the managers of a new cluster would promote one of its servers
	handedBack func() bool
	engine     Engine
	store      dcs.Store
	log        *zap.Logger
}

func (c *Config) adoption(e Engine, store dcs.Store, log *zap.Logger) adoption {
	handedBack := func() bool {
		_, marked, _ := c.readHandBackMarker() // startNode reports an error
		return marked
	}
	return adoption{
		cluster: c.Cluster, name: c.Name, shadow: c.Shadow, handedBack: handedBack, engine: e, store: store, log: log,
		cascade: c.Tags.Cascade && c.StandbyOf == nil,
		elects:  c.StandbyOf == nil && c.Settings.Arbitration == ha.ArbitrationGrant,
	}
}

// await returns when the node can start without harming a running server that another tool
// or an administrator has set up. It logs each new reason to wait.
func (a adoption) await(ctx context.Context) error {
	const interval = 500 * time.Millisecond
	logged := ""
	for {
		why := a.blocker(ctx)
		if why == "" {
			return nil
		}
		if why != logged && ctx.Err() == nil {
			a.log.Warn("cannot adopt the running server yet; leaving it as it is", zap.String("reason", why))
			logged = why
		}
		if !wait.For(ctx, interval) {
			return fmt.Errorf("%w: %s: %w", errNotAdopted, logged, context.Cause(ctx))
		}
	}
}

// blocker returns why the server cannot be adopted yet, or "" if it can.
func (a adoption) blocker(ctx context.Context) string {
	if e, ok := a.engine.(adoptable); !ok || !e.IsUnmanaged() {
		return ""
	}
	if a.handedBack() {
		return ""
	}
	o, err := a.engine.Observe(ctx)
	switch {
	case err != nil:
		return err.Error()
	case !o.Running:
		return ""
	case !o.Answers || o.Repeated:
		return cmp.Or(o.Problem, "the server does not respond yet")
	}
	if e, ok := a.engine.(*opengauss.Engine); ok {
		if why := e.AdoptionConflict(); why != "" {
			return why + ", and start the manager again"
		}
	}
	if a.shadow {
		return "" // the node changes nothing until the take-over
	}
	if o.OtherManager != "" {
		return o.OtherManager + " is still connected to the server; pause it, and then stop it on every host"
	}
	const timeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	st, err := ha.NewAdmin(a.store, a.cluster, string(a.name)).Status(ctx)
	if err != nil {
		return "the store is unreachable: " + err.Error()
	}
	return a.upstreamBlocker(&o, &st)
}

// upstreamBlocker returns why a standby must wait for its upstream's manager, or "" if it need not
// wait.
func (a adoption) upstreamBlocker(o *ha.Observation, st *ha.ClusterStatus) string {
	// As the first member of a new cluster, this standby would be promoted, leaving the database
	// with two primaries.
	wouldLead := st.Term == 0 && a.elects
	if wouldLead && o.Streaming && !o.Untaken {
		return "the server is a standby of a primary that has no manager yet; start the primary's manager"
	}
	// Without a known parent, a cascade standby would switch to the primary, which requires a restart
	// in openGauss.
	isCascade := a.cascade && o.Role == ha.RoleCascade
	isParent := func(r ha.MemberReport) bool {
		return r.Alive && r.Status.Streaming && r.Status.Upstream == st.Primary && !r.Status.Tags.Cascade
	}
	if isCascade && o.Streaming && !o.Untaken && !slices.ContainsFunc(st.Members, isParent) {
		return "the server is a cascade standby of a standby that has no manager yet; start that standby's manager"
	}
	return ""
}
