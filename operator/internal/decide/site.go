// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide

import (
	"slices"
	"strings"
)

// site changes the source of a standby cluster, or promotes it. It never makes a primary cluster follow, and never
// promotes without standbyOf.promote, so an old manifest cannot undo a switchover between sites.
func (v View) site() []Step {
	if v.Store == nil {
		return nil
	}
	want, has := v.Source, v.Store.Status.Source
	switch {
	case has == nil && (want == nil || want.Promote != nil || !v.Database.Created):
		return nil
	case has == nil:
		return step(WrongRole, Member{}, "this cluster is not a standby. Remove standbyOf, or stop its writes with: gausskit follow-cluster %s %s",
			want.Cluster, strings.Join(want.Addresses, " "))
	case want == nil && !v.Database.Created:
		return step(WrongRole, Member{}, "this cluster was created as a standby of %s. Set standbyOf again, or delete this resource and its volume claims", has.Cluster)
	case want == nil:
		return step(WrongRole, Member{}, "this cluster is a standby of %s. Set standbyOf, and add promote there to make it accept writes", has.Cluster)
	case want.Promote != nil && v.Database.Promoted:
		return step(WrongRole, Member{}, "this cluster has become a standby of %s since its promotion; remove standbyOf.promote", has.Cluster)
	case want.Promote != nil && v.Database.Created:
		return step(Promote, Member{}, "promoting this standby of %s", has.Cluster)
	case len(has.Addresses) == 0:
		return step(WrongRole, Member{}, "this cluster has yielded to %s, and following it could discard writes; see gausskit status", has.Cluster)
	case has.Cluster != want.Cluster || !slices.Equal(has.Addresses, want.Addresses):
		return step(Follow, Member{}, "following %s at %s", want.Cluster, strings.Join(want.Addresses, ", "))
	}
	return nil
}
