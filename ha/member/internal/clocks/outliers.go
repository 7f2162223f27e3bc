// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clocks

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The Date header has whole seconds, so successive readings differ by up to one. The gap between these limits
// keeps an offset near either from changing the member's status in the store with each reading.
const (
	raiseLimit = 3 * time.Second
	clearLimit = time.Second
)

// Outlier is a host whose clock differs from the others.
type Outlier struct {
	Host   string
	Offset time.Duration // how far it is ahead
	// Other is the host that it was compared with if no majority agrees. Either clock may then be the wrong one.
	Other string
}

// Outliers returns the hosts that the alarm names, sorted by name. It repeats an earlier result unless
// the readings have changed by more than their precision.
func Outliers(f Facts, earlier []Outlier) (found []Outlier) {
	all := append([]Reading{{Host: f.Self}}, f.Readings...)
	slices.SortFunc(all, func(a, b Reading) int { return strings.Compare(a.Host, b.Host) })
	// The narrow limit selects a clock from the middle of the majority, and not one at its edge.
	reference, _ := f.reference(clearLimit)
	for _, r := range all {
		next, limit := Outlier{Host: r.Host, Offset: r.middle() - reference.middle()}, raiseLimit
		if i := slices.IndexFunc(earlier, func(o Outlier) bool { return o.Host == r.Host }); i >= 0 {
			limit = clearLimit
			if old := earlier[i].Offset; (next.Offset - old).Abs() <= raiseLimit+old.Abs()/10 {
				next.Offset = old
			}
		}
		if r.ahead(reference).Abs() > limit {
			found = append(found, next)
		}
	}
	if 2*len(found) >= len(all) {
		for i := range found {
			found[i].Other = reference.Host
		}
	}
	return found
}

// Describe returns the text of the alarm, which is empty without outliers.
func Describe(outliers []Outlier) string {
	var texts []string
	for _, o := range outliers {
		other := "the other hosts' clocks"
		if o.Other != "" {
			other = "the clock of " + o.Other
		}
		texts = append(texts, fmt.Sprintf("the clock of %s is %s %s", o.Host, relation(o.Offset), other))
	}
	return strings.Join(texts, "; ")
}
