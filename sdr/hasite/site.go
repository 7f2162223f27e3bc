// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/message/frozen"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// Site is a cluster managed by nodes of package ha.
type Site struct {
	store   dcs.Store
	cluster string
	actor   string
	run     string // identifies this Site in locks
	admin   *ha.Admin
}

var _ sdr.Site = (*Site)(nil)

// New returns the site for a cluster. The actor argument names the person or program to record as
// the author of each request.
func New(store dcs.Store, cluster, actor string) *Site {
	return &Site{store: store, cluster: cluster, actor: actor, run: rand.Text(), admin: ha.NewAdmin(store, cluster, actor)}
}

// readTimeout is the timeout for reading the store. If it expires, the site is considered
// unreachable.
const readTimeout = 5 * time.Second

// Name implements [sdr.Site].
func (s *Site) Name() string { return s.cluster }

// Progress implements [sdr.Site].
func (s *Site) Progress() plan.Store {
	return &progress{store: s.store, prefix: s.cluster + "/sdr/", actor: s.actor, run: s.run}
}

// Look implements [sdr.Site]. The server states come from the managers' latest reports, so they may
// be out of date.
func (s *Site) Look(ctx context.Context) (sdr.State, error) {
	st, err := s.status(ctx)
	if err != nil {
		return sdr.State{}, err
	}
	return stateOf(&st, time.Now().Round(0)), nil
}

func (s *Site) status(ctx context.Context) (ha.ClusterStatus, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	st, err := s.admin.Status(ctx)
	switch {
	case errors.Is(err, dcs.ErrUnavailable):
		return st, fmt.Errorf("%w: %w", sdr.ErrUnseen, err)
	case err != nil:
		return st, err
	case st.SystemID == "" && len(st.Members) == 0:
		return st, fmt.Errorf("%w: the store has no cluster %q", sdr.ErrUnseen, s.cluster)
	}
	return st, nil
}

// causePromoted is the cause recorded for the term in which a standby cluster was promoted.
const causePromoted = "cluster promoted"

// logPage is how far a standby's reported position may exceed the real end of the WAL.
const logPage = 8 * wal.KiB

// stateOf derives the site's state from the cluster's status. It is pure.
func stateOf(st *ha.ClusterStatus, now time.Time) sdr.State {
	out := sdr.State{Cluster: st.Cluster, At: now, Role: sdr.RoleAlone, Term: uint64(st.Term)}
	for _, a := range st.ActiveAlarms() {
		out.Open, out.OpenCodes = append(out.Open, a.Text), append(out.OpenCodes, cmp.Or(a.ProblemCode, string(a.Code)))
	}
	var first ha.MemberReport // the primary, or the main standby
	for _, m := range st.Members {
		out.Members = append(out.Members, sdr.Member{
			Name: string(m.Name), Address: m.Status.Address, Role: m.Role.String(), State: m.Status.State.String(),
			Admits: m.Status.Admits, Seen: m.Alive, Main: st.Source != nil && m.Name == st.Source.Main,
			Stopped: m.Alive && !m.Stale && !m.Status.Running,
		})
		out.Writable = out.Writable || m.Alive && m.Status.Writable
		if m.Name == st.Primary {
			first = m
		}
	}
	out.End = first.Status.LSN
	out.Applied = first.Status.Applied
	out.Timeline = first.Status.Timeline
	if on := known(st); on != nil {
		out.Known = on.Addresses
	}
	// Positions are published once per heartbeat, but the report of a manager that hangs stays until its lease expires.
	out.Age = st.Settings.TTL + st.Settings.Heartbeat
	if alarm, blocked := st.WritesBlocked(); blocked && out.Writable {
		out.Blocked = alarm.Text
	}
	if f := st.Source; f != nil {
		out.Refused = f.Refused
		switch {
		case f.Rival.Address != "":
			out.Role, out.Partner = sdr.RoleOld, f.Cluster
		case len(f.Addresses) == 0 && f.Why == frozen.SiteFenced:
			out.Role, out.Partner = sdr.RoleOld, f.Cluster
			out.End, out.Timeline = max(out.End, f.End), max(out.Timeline, f.Timeline)
		case len(f.Addresses) == 0: // the cluster was detached from its source
		case f.KeepsWrites(first.Status.Timeline), f.End != 0 && f.Has <= f.End+wal.LSN(logPage) && first.Status.Timeline <= f.Timeline && !f.Status.Writable:
			// The cluster has not received WAL from another primary yet.
			out.Role = sdr.RoleYielded
			out.Partner = f.Cluster
			out.End = f.End
			out.Timeline = f.Timeline
		default:
			out.Role, out.Partner = sdr.RoleStandby, f.Cluster
			out.Lag = f.Lag
			out.LagTime = time.Duration(f.LagTime)
			out.Safe = safe(f, now)
			out.Unfit = unfit(st)
		}
		return out
	}
	out.Applied = 0
	if st.Primary == "" {
		out.End, out.Timeline = lastReported(st)
	}
	if st.Partner != nil {
		out.Role, out.Partner = sdr.RolePrimary, st.Partner.Cluster
	}
	out.Seized = st.Reign.Cause == causePromoted && st.Reign.Loss.Kind != ha.LossSafe
	return out
}

// lastReported returns the highest WAL position on the newest timeline, according to the members'
// stored statuses. A status remains in the store after the member's manager has exited.
func lastReported(st *ha.ClusterStatus) (end wal.LSN, timeline uint32) {
	for _, m := range st.Members {
		if s := m.Status; s.Timeline > timeline || (s.Timeline == timeline && s.LSN > end) {
			end, timeline = s.LSN, s.Timeline
		}
	}
	return end, timeline
}

// unfit explains why no server of a standby cluster could be promoted, or returns "" if one could.
func unfit(st *ha.ClusterStatus) string {
	var why []string
	for _, m := range st.Members {
		switch {
		case !m.Alive:
		case m.Status.Unfit == "", m.Status.Untaken: // a server configured by another tool is first set up for its new role
			return ""
		default:
			why = append(why, fmt.Sprintf("%s: %s", m.Name, m.Status.Unfit))
		}
	}
	return strings.Join(why, "; ")
}

// safe returns the standby cluster's recovery point, or zero if its main standby has no evidence of one.
func safe(f *ha.SourceReport, now time.Time) time.Time {
	if f.Status.Safe == 0 {
		return time.Time{}
	}
	return time.Unix(0, min(f.Status.Safe, now.UnixNano())) // that host's clock may be ahead
}

// Refuse implements [sdr.Site].
func (s *Site) Refuse(ctx context.Context, yielded sdr.State) error {
	err := s.admin.RefuseHandOver(ctx, yielded.End)
	if errors.Is(err, ha.ErrRefused) {
		return fmt.Errorf("%w: %w", sdr.ErrTaken, err)
	}
	return err
}
