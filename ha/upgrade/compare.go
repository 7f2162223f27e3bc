// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// This file compares the members before a major upgrade, in which the standbys combine the primary's
// new catalogs with their own table files and programs.

// describer is a [Converter] that reports the properties in which members can differ.
type describer interface {
	UpgradeProperties(ctx context.Context) (build map[string]string, checksums bool, err error)
}

// properties is the part of a check's answer that a describer provides.
type properties struct {
	Build     map[string]string `json:"build"`
	Checksums bool              `json:"checksums"`
}

// compareMembers adds to r what follows from the differences between the members. It returns a refusal
// if those differences would block writes after the commit.
func compareMembers(r *Record, c *ha.Cluster, answers []check) error {
	for _, q := range answers {
		if q.Properties == nil && slices.ContainsFunc(answers, func(q check) bool { return q.Properties != nil }) {
			return refuse("%s runs an older gausskit than other members; upgrade gausskit on all members first", q.Member)
		}
	}
	i := slices.IndexFunc(answers, func(q check) bool { return q.Member == r.Primary })
	if i < 0 || answers[i].Properties == nil {
		return nil
	}
	primary := answers[i].Properties
	var names []string
	for _, q := range answers {
		for _, label := range slices.Sorted(maps.Keys(primary.Build)) {
			if value, ok := q.Properties.Build[label]; ok && value != primary.Build[label] {
				return refuse("the programs of PostgreSQL %d differ: %q is %s on %s, but %s on %s; install the same build on all members",
					r.To, label, primary.Build[label], r.Primary, value, q.Member)
			}
		}
		switch {
		case primary.Checksums && !q.Properties.Checksums:
			r.Copies, names = append(r.Copies, q.Member), append(names, string(q.Member))
			r.Notes = append(r.Notes, fmt.Sprintf("%s has no data checksums, unlike the primary, so the upgrade replaces its data with a full copy.", q.Member))
		case !primary.Checksums && q.Properties.Checksums:
			r.Notes = append(r.Notes, fmt.Sprintf("The upgrade turns data checksums off on %s, because the primary has none.", q.Member))
		}
	}
	if len(r.Copies) > 0 && caughtUp(c, *r, 0) < c.Settings.Durability.K {
		return refuse("writes would be blocked during a full copy, because the primary has data checksums and these standbys have none: %s; "+
			"enable checksums there first, or switch over to one of them (see docs/troubleshoot/upgrade-failures.md#members-that-differ)", strings.Join(names, ", "))
	}
	return nil
}
