// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// dottedPrefix is prepended to a member name that contains dots before the name is passed to the
// server. It keeps dots out of the first seven characters, and distinguishes the member from another
// cluster's standby; knownAs explains both needs. No member or cluster name begins with an
// underscore.
const dottedPrefix = "_member_"

// serverName returns a member's application_name, which is also the name of its slot.
func serverName(m ha.MemberID) string {
	if strings.Contains(string(m), ".") {
		return dottedPrefix + string(m)
	}
	return string(m)
}

// memberNamed is the inverse of serverName. Like the server, it ignores letter case. The result is
// not a valid member name if no member can have the given server name.
func memberNamed(name string) ha.MemberID {
	name = strings.ToLower(name)
	if m := ha.MemberID(strings.TrimPrefix(name, dottedPrefix)); serverName(m) == name {
		return m
	}
	return ""
}

// listedNames returns the members as synchronous_standby_names lists them.
func listedNames(members []ha.MemberID) []string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = `"` + serverName(m) + `"`
	}
	return names
}

// observeUnmanaged completes the observation of a standby that no engine has configured yet. CM
// locks a standby to its primary in the same way as the engine, so the lock does not show which of
// the two configured the standby. Without an upstream name in the observation, the manager calls
// Follow.
func (mo *monitor) observeUnmanaged(o *ha.Observation) {
	if o.Untaken || mo.managed.keep.wanted() != "" || !mo.conf.IsUnmanaged() {
		return
	}
	o.Upstream = ""
	name, _ := mo.conf.ApplicationName()
	if alias := memberNamed(name); alias != mo.cfg.Member && alias.Validate() == nil {
		o.Alias = alias
	}
}
