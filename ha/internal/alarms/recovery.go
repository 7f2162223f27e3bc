// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"fmt"
	"slices"
	"strings"
)

// RecoveryWait is a store recovery that waits for members.
type RecoveryWait struct {
	Restored        bool // the store had old records, instead of none
	By, Primary     string
	Term            uint64
	Paused, Stopped bool
	DatabaseElects  bool
	Members         []Awaited
}

// Awaited is a member that a store recovery waits for.
type Awaited struct {
	Name     string
	Reported bool // its manager is running with this store
	Writable bool // its server accepts writes, although it is not the last primary
	Down     bool // it is in downtime, so its manager does not start its server
}

// String returns the text of the alarm. It offers a command that can lose writes only if a member is absent.
func (w RecoveryWait) String() string {
	cause, saved := "the store was empty", fmt.Sprintf("term %d, primary %s", w.Term, w.Primary)
	if w.Restored {
		cause = "the store may have had older records than the databases"
	}
	if w.Term == 0 {
		saved = "before the first term"
	}
	var names, absent, steps []string
	for _, m := range w.Members {
		names = append(names, m.Name)
		if !m.Reported {
			absent = append(absent, m.Name)
		} else if step := w.step(m); !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}
	if len(absent) > 0 {
		whose, wayOut := "their managers", "gausskit failover --force MEMBER"
		if len(absent) < len(names) {
			whose = "the manager of " + strings.Join(absent, ", ")
		}
		if w.DatabaseElects {
			wayOut = "gausskit remove MEMBER"
		}
		steps = append(steps, fmt.Sprintf("start %s with this store. If one is lost, run %q, which can lose writes", whose, wayOut))
	}
	return fmt.Sprintf("%s and was refilled by %s (%s). Waiting for %s, which may have newer data: %s",
		cause, w.By, saved, strings.Join(names, ", "), strings.Join(steps, "; "))
}

// step says what keeps a running manager from reporting the end of its WAL.
func (w RecoveryWait) step(m Awaited) string {
	switch {
	case m.Writable:
		return fmt.Sprintf("the server of %s must stop accepting writes", m.Name)
	case w.Stopped:
		return `run "gausskit start"`
	case w.Paused && m.Name != w.Primary:
		return `run "gausskit resume", because standbys report no position during a pause`
	case m.Down:
		return fmt.Sprintf(`run "gausskit downtime %s --end", so that its server can start`, m.Name)
	}
	return fmt.Sprintf("the server of %s has yet to report the end of its WAL", m.Name)
}
