// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite

import "github.com/gausskit/gausskit/plan"

// reworded lists the descriptions that changed before progress was saved with a plan's version. It
// keeps the fingerprints of those releases valid. The list is frozen: progress that is saved now does
// not depend on descriptions.
func reworded() []plan.Rewording {
	return []plan.Rewording{
		{Text: "all running servers are streaming", Released: "all its running servers stream"},
		{Text: "the site has no replication source", Released: "it follows nobody"},
		{Text: "make %s follow %s again", Released: "let %s follow %s again"},
		{Text: "remove the partner record of %s", Released: "let %s have no partner on record"},
		{Text: "promote %s with the WAL that it has received", Released: "promote %s with what it has"},
		{Text: "stop writes on all servers of %s", Released: "let no server of %s accept writes"},
		{Text: "resume writes on %s", Released: "let %s accept writes again"},
		{Text: "stop writes on %s and make it follow %s from the end of its own WAL", Released: "stop writes: %s follows %s from where its WAL ends"},
		{Text: "stop replication to %s and keep it read-only", Released: "let %s follow nobody, without writes"},
		{Text: "make %s a standby of %s; members with different data make a full copy", Released: "let %s follow %s; members without its data copy it"},
		{Text: "record %s as the partner again", Released: "put %s on record again"},
		{Text: "record %s as the partner of ", Released: "put %s on record as the partner of "},
	}
}
