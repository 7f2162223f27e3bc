// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import (
	"context"
	"slices"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// revoking returns an action that revokes the other site's access and then calls next to remove
// that site's recorded addresses.
func (w work) revoking(next func(context.Context, func(plan.Advance)) error) func(context.Context, func(plan.Advance)) error {
	return func(ctx context.Context, say func(plan.Advance)) error {
		st, err := w.Look(ctx)
		if err != nil {
			return err
		}
		if addresses := w.otherServers(ctx, st); len(addresses) > 0 {
			if err := w.admin.RevokeAccess(ctx, addresses); err != nil {
				return err
			}
		}
		return next(ctx, say)
	}
}

// revoked checks that the other site's access has been revoked, and describes anything that remains
// to be done.
func (w work) revoked(ctx context.Context, st sdr.State) string {
	status, err := w.status(ctx)
	switch {
	case err != nil:
		return err.Error()
	case len(status.Revoked) == 0 && len(w.otherServers(ctx, st)) > 0:
		return w.other.Name() + " still has access"
	}
	return ""
}

// admits checks that no access is revoked. Recording the partner restores it.
func (w work) admits(ctx context.Context, _ sdr.State) string {
	status, err := w.status(ctx)
	switch {
	case err != nil:
		return err.Error()
	case len(status.Revoked) > 0:
		return "the access of " + w.other.Name() + " is still revoked"
	}
	return ""
}

// otherServers returns the addresses of the other site's servers. The result combines the addresses
// recorded at this site with those that the other site reports, if it is reachable.
func (w work) otherServers(ctx context.Context, here sdr.State) []string {
	addresses := slices.Clone(here.Known)
	if there, err := w.other.Look(ctx); err == nil {
		addresses = append(addresses, there.Addresses()...)
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}
