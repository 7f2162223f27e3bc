// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// ProbeVerdict is the result of a probe.
type ProbeVerdict uint8

// The verdicts, from unknown to worst.
const (
	ProbeUnknown ProbeVerdict = iota // not checked yet, or inconclusive
	ProbeHealthy
	ProbeSuspect // degraded: other members are preferred in an election
	ProbeDead    // the checked resource does not work
)

// probeVerdictNames are the stored names of the verdicts.
var probeVerdictNames = [...]string{"unknown", "healthy", "suspect", "dead"} // read-only

// String returns the verdict in lower case.
func (v ProbeVerdict) String() string { return enum.StoredName(v, probeVerdictNames[:]) }

// MarshalText returns the same text as String.
func (v ProbeVerdict) MarshalText() ([]byte, error) { return enum.Marshal(v, probeVerdictNames[:]) }

// UnmarshalText parses the text that String returns.
func (v *ProbeVerdict) UnmarshalText(text []byte) error {
	return enum.Unmarshal(v, probeVerdictNames[:], text)
}

// ProbeUse is a set of flags that select the effects of a dead verdict. If no flag is set, a dead
// verdict has only two effects: it is shown in the status, and the member ranks behind others in an
// election.
type ProbeUse uint8

// The effects that a dead probe can have.
const (
	// ProbeVetoes prevents this member's promotion, except by a forced failover.
	ProbeVetoes ProbeUse = 1 << iota
	// ProbeTriggers makes a primary step down once the probe has reported ProbeDead for the
	// duration of Probe.Patience, provided that another member can take over. It implies
	// ProbeVetoes, so that this member is not elected again.
	ProbeTriggers
	// ProbeObjects prevents the promotion of any other member, except by a forced failover.
	ProbeObjects
)

// Probe is a custom health check that a manager runs periodically, for example of a disk (see package
// ha/probe), a network or an application.
type Probe struct {
	// Name must be unique among the member's probes, and consist of 1 to 16 of the characters a-z,
	// 0-9 and "-".
	Name string
	// Every is the interval between two checks. Default 5 s, at least 10 ms.
	Every time.Duration
	// Limit is the timeout for one check. A check that exceeds it counts as dead, whatever the
	// cause. Default 10 s.
	Limit time.Duration
	// Patience is how long the verdict must stay dead before it triggers a failover. Default 10 s; a
	// negative value means no delay.
	Patience time.Duration
	// Uses selects what the manager does when the probe's verdict is "dead".
	Uses ProbeUse
	// Check runs the check once. Calls never overlap. It should return soon after ctx is done; a
	// call that hangs in the operating system is abandoned when the manager is closed.
	Check func(ctx context.Context) (ProbeVerdict, string)
	// Writes marks a probe that writes as a client does. While its verdict is dead on the primary,
	// the cluster reports that writes are blocked.
	Writes bool
}

// MaxProbes is the maximum number of probes per member.
const MaxProbes = 8

// ProbeStatus is the latest verdict of a probe.
type ProbeStatus struct {
	Name    string        `json:"name"`
	Verdict ProbeVerdict  `json:"verdict"`
	Detail  string        `json:"detail,omitempty"`
	Age     time.Duration `json:"age"` // time since the check finished or timed out
}

// Health is the combined result of a member's probes. It is an input to the manager's decisions, and
// is published in the member's status.
type Health struct {
	// Lost is set when a probe that uses ProbeTriggers has been dead for the duration of
	// Probe.Patience. It holds the reason for the failure.
	Lost string `json:"lost,omitempty"`
	// Unfit holds the reason why the member must not be promoted, if there is one.
	Unfit string `json:"unfit,omitempty"`
	// Objects is set if a probe blocks the promotion of all other members (see ProbeObjects). It
	// holds the probe's reason.
	Objects string `json:"objects,omitempty"`
	// Unwritable explains why a write probe is dead. It is empty if none is.
	Unwritable string `json:"unwritable,omitempty"`
	// Weak is true if any probe is suspect or dead.
	Weak bool `json:"weak,omitempty"`
	// Probes lists all verdicts on one line: "data=healthy wal=dead".
	Probes string `json:"probes,omitempty"`
}

func (p Probe) withDefaults() Probe {
	p.Every = cmp.Or(p.Every, 5*time.Second)
	p.Limit = cmp.Or(p.Limit, 10*time.Second)
	p.Patience = max(cmp.Or(p.Patience, 10*time.Second), 0)
	return p
}

// validateProbes returns all violations.
func validateProbes(list []Probe) []error {
	var errs []error
	if len(list) > MaxProbes {
		errs = append(errs, fmt.Errorf("Probes: %d are configured, but at most %d are allowed", len(list), MaxProbes))
	}
	seen := map[string]bool{}
	for i := range list {
		p := list[i].withDefaults()
		bad := func(wrong bool, format string, args ...any) {
			if wrong {
				errs = append(errs, fmt.Errorf("Probes[%d] %q: "+format, append([]any{i, p.Name}, args...)...))
			}
		}
		bad(p.Name == "" || len(p.Name) > 16 || strings.Trim(p.Name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "",
			"name must be 1 to 16 characters from a-z, 0-9 and -")
		bad(seen[p.Name], "name is already in use")
		bad(p.Check == nil, "Check: missing")
		bad(p.Every < 10*time.Millisecond, "Every %v: below 10ms", p.Every)
		bad(p.Limit < 10*time.Millisecond, "Limit %v: below 10ms", p.Limit)
		bad(p.Uses > ProbeVetoes|ProbeTriggers|ProbeObjects, "Uses %d: unknown flags", p.Uses)
		seen[p.Name] = true
	}
	return errs
}

// Probes returns the latest verdict of each probe, in the order of Config.Probes.
func (n *Node) Probes() []ProbeStatus { return n.probes.statuses() }
