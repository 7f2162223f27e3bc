// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

// This file handles the documented risks of a forced failover, which do not count as violations. A
// forced failover proceeds even if the target lags, if its tags, probes or a downtime exclude it,
// or if too few members have reported their positions. It can therefore lose acknowledged rows. In
// quorum mode, the old primary may also keep acknowledging rows that are later lost. These losses
// are tolerated only if the request was executed, and the following term is checked as usual.

// givenUp reports whether a server has been writable since before a forced failover.
func (j *judge) givenUp(m *member) bool { return m.db.term < j.byForce }
