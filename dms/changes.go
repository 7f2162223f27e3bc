// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

// Change is one parameter whose value differs between two [Settings] maps.
type Change struct {
	Param    Param
	Old, New string
}

// Changes lists the parameters that differ, sorted by name. [Param.Apply] specifies when each takes
// effect. Different spellings of the same value, such as "on" and "true", 64MB and 65536, or a URL
// with extra spaces, do not count as changes.
func Changes(old, new Settings, r Release) []Change {
	var changes []Change
	for p := range Params(r) {
		if a, b := old.Text(p.Name, r), new.Text(p.Name, r); !p.same(a, b) {
			changes = append(changes, Change{p, a, b})
		}
	}
	return changes
}

// ApplyOf returns what is needed for all of the changes to take effect. For example, it returns
// [ApplyRestart] if one change needs a reload and another needs a restart.
func ApplyOf(changes []Change) Apply {
	latest := ApplyReload
	for _, c := range changes {
		latest = max(latest, c.Param.Apply)
	}
	return latest
}
