// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// site changes the source of a standby cluster, or promotes it. It never makes a primary cluster follow, and never
// promotes without standbyOf.promote, so an old manifest cannot undo a switchover between sites.
func (v View) site() []Step {
	if v.Store == nil {
		return nil
	}
	want, has := v.Source, v.Store.Status.Source
	switch promotes := want != nil && want.Promote != nil; {
	case has == nil && (want == nil || promotes || !v.Database.Created):
		return nil
	case has == nil:
		return step(WrongRole, Member{}, "this cluster is not a standby. Remove standbyOf, or stop its writes with: gausskit follow-cluster %s %s",
			want.Cluster, strings.Join(want.Addresses, " "))
	case want == nil && !v.Database.Created:
		return step(WrongRole, Member{},
			"this cluster was created as a standby of %s. Set standbyOf again, or delete this resource and its volume claims", has.Cluster)
	case want == nil && len(has.Addresses) > 0:
		return step(WrongRole, Member{}, "this cluster is a standby of %s. Set standbyOf, and add promote there to make it accept writes", has.Cluster)
	case promotes && v.Database.Promoted:
		return step(WrongRole, Member{}, "this cluster has become a standby of %s since its promotion; remove standbyOf.promote", has.Cluster)
	case promotes && v.Database.Created:
		if obstacle := v.againstPromotion(); obstacle != "" {
			return step(AwaitsSource, Member{}, "the promotion waits: %s", obstacle)
		}
		return step(Promote, Member{}, "promoting this standby of %s", has.Cluster)
	case len(has.Addresses) == 0:
		return step(WrongRole, Member{}, "this cluster has yielded to %s, and following it could discard writes; see gausskit status", has.Cluster)
	case has.Cluster != want.Cluster || !slices.Equal(has.Addresses, want.Addresses):
		return step(Follow, Member{}, "following %s at %s", want.Cluster, strings.Join(want.Addresses, ", "))
	}
	return nil
}

// againstPromotion returns why the source could still acknowledge writes, or this cluster could lack some. A manifest
// outlives the moment at which its author checked the source, so an unreachable source does not count as stopped.
func (v View) againstPromotion() string {
	want := v.Source.Promote
	source := v.Store.Status.Source
	members := v.Store.Status.Members
	i := slices.IndexFunc(members, func(m ha.MemberReport) bool { return m.Name == source.Main && m.Alive && !m.Stale })
	if i < 0 {
		return "there is no main standby"
	}
	main, follows := &members[i].Status, len(source.Addresses) > 0
	upTo, _ := ha.ParseLSN(want.UpTo) // the API server has checked it; 0 if it is not set
	const orForce = ". If no server there accepts writes, now or later, set force"
	switch {
	case v.Database.Refuted:
		return source.Cluster + " has accepted writes since force was set. Remove force, stop the source, and set force again"
	case want.SourceStopped && follows && source.Status.Lost == 0:
		return source.Cluster + " accepts writes"
	case source.Has < upTo:
		return fmt.Sprintf("the WAL of this cluster ends at %s, before upTo", source.Has)
	case want.Force:
		return ""
	case !follows || (source.End != 0 && main.Timeline <= source.Timeline):
		return fmt.Sprintf("this cluster has given up its role to %s, which may be promoted at any moment%s", source.Cluster, orForce)
	case main.Problem != "" && main.ProblemCode != sourceHasNoPrimary:
		return main.Problem + orForce
	case upTo == 0 || source.Status.LSN > upTo:
		return fmt.Sprintf("upTo must be the position that gausskit follow-cluster has printed on %s%s", source.Cluster, orForce)
	}
	return ""
}

// IsRefuted reports whether the source has accepted writes since the spec forced a promotion with sourceStopped. That
// request must not stay in effect, because the next network failure would satisfy it.
func (v View) IsRefuted() bool {
	source := v.Store.Status.Source
	if source == nil || v.Source == nil || v.Source.Promote == nil {
		return false
	}
	// A primary that has no free connection for a probe still streams.
	streams := source.Status.Lost == 0 && slices.ContainsFunc(v.Store.Status.Members, func(m ha.MemberReport) bool {
		return m.Name == source.Main && m.Alive && !m.Stale && m.Status.Streaming
	})
	hasWritten := v.Database.Refuted || source.Status.Writable || streams
	return v.Source.Promote.Force && v.Source.Promote.SourceStopped && hasWritten
}

// sourceHasNoPrimary is the problem code of a main standby whose source answers, but accepts no writes.
const sourceHasNoPrimary = "source/no-primary"

// Actor is the author of the operator's requests in the cluster's history.
const Actor = "operator"

// WantedPartner returns the cluster whose promotion must stop this one, or nil.
func (v View) WantedPartner() *ha.Source {
	switch {
	case v.Partner != nil:
		return &ha.Source{Cluster: v.Partner.Cluster, Addresses: slices.Clone(v.Partner.Addresses)}
	case v.Source != nil:
		return &ha.Source{Cluster: v.Source.Cluster, Addresses: slices.Clone(v.Source.Addresses)}
	}
	return nil
}

// partner keeps the partner of a primary cluster as the spec names it. One that was set by hand is not removed.
func (v View) partner() []Step {
	switch want, has := v.WantedPartner(), v.Store.Status.Partner; {
	case v.Store.Status.Source != nil:
	case want == nil && has != nil && has.By == Actor:
		return step(SetPartner, Member{}, "the spec no longer names %s", has.Cluster)
	case want != nil && (has == nil || !reflect.DeepEqual(has.Source, *want)):
		return step(SetPartner, Member{}, "watching for a promotion of %s", want.Cluster)
	}
	return nil
}
