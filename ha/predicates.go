// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "slices"

// Small predicates that conditions in several files share.

// oneOf reports whether v is one of the given values.
func oneOf[T comparable](v T, values ...T) bool { return slices.Contains(values, v) }

// responds reports whether the server is running and answered the queries of this observation.
func (o *Observation) responds() bool { return o.Running && o.Answers }

// serverResponds reports whether a fresh observation shows that this member's server responds.
func (d *decider) serverResponds() bool { return d.fresh() && d.in.View.Obs.responds() }

// serverStopped reports whether this node has stopped its server, and a fresh observation confirms it.
func (d *decider) serverStopped() bool { return d.m.Stopped && d.fresh() && !d.in.View.Obs.Running }

// statusIsCurrent reports whether the member's manager is running and has published a status since
// it last started.
func (m *Member) statusIsCurrent() bool { return m.Alive() && m.Status.Instance == m.Session.Instance }

// requested reports whether a request of this kind is pending.
func (c *Cluster) requested(kind RequestKind) bool {
	return c.RequestRev != 0 && c.Request.Kind == kind
}
