// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

// This file covers the documented risks of a forced failover, which do not count as violations. The
// target may be behind. It may be excluded by its tags, its probes or a downtime. Too few other
// members may have reported. The target's promotion may therefore lose acknowledged rows. In quorum
// mode, a primary that was not outvoted may acknowledge more rows, which are also lost. A request
// that was refused or never executed does not permit any loss, and the next term is checked like any
// other.

// givenUp reports whether a server has been writable since before a forced failover.
func (j *judge) givenUp(m *member) bool { return m.db.term < j.byForce }
