// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// BlockedPrimary is what the manager of a primary that cannot commit knows about the cause.
type BlockedPrimary struct {
	Known, Writable, Closed bool   // from the observation of its server
	ServerCause             string // why the server is not writable, if so
	Refused, Unwritable     string // why the server or a probe says that writes fail
	Upgrading               bool
	Converting              string // the cause to report while standbys are converted for an upgrade

	K, Streaming int  // the synchronous standbys that are required, and that stream
	Degrades     bool // commits may continue without them
	Unconfirmed  bool // WAL has lacked confirmations for some time
	RejoinHeld   bool // a member keeps data that the primary may lack
	Stalled      []string
	Missing      []MissingStandby
}

// MissingStandby is a member that cannot confirm commits.
type MissingStandby struct {
	Name                                              string
	Alive, HoldsRejoin, GettingData, Damaged, Running bool
}

// Cause says why the primary cannot commit, and how to fix the problem.
func (p *BlockedPrimary) Cause() string {
	switch {
	case !p.Known:
		return "the state of its server cannot be read; check its host"
	case !p.Writable && p.Upgrading:
		return UpgradeStopsServer
	case !p.Writable:
		return p.ServerCause
	case p.Closed:
		return "its server admits no new connections; check its host and the server's log"
	case p.Refused != "":
		return p.Refused
	case p.Unwritable != "":
		return "its server cannot write (" + p.Unwritable + "); check for a full or failed disk, or run gausskit switchover"
	case p.Streaming < p.K && p.Converting != "":
		return p.Converting
	case p.Streaming < p.K:
		return p.missingStandbys()
	case !p.Unconfirmed:
		return "commits wait for a synchronous standby to apply them (synchronous_commit = remote_apply); check the standbys for paused or delayed replay"
	}
	return fmt.Sprintf("synchronous standbys are connected but do not confirm commits (%s); check their hosts, disks and network, or restart them with gausskit restart",
		strings.Join(p.Stalled, ", "))
}

// AwaitsStandbys reports whether the primary itself works, so that the cause lies with its standbys.
func (p *BlockedPrimary) AwaitsStandbys() bool {
	rejects := p.Closed || p.Refused != "" || p.Unwritable != ""
	return p.Known && p.Writable && !rejects
}

// missingStandbys describes a synchronous set in which too few standbys stream.
func (p *BlockedPrimary) missingStandbys() string {
	var states []string
	fix := "start or repair a standby"
	for _, m := range p.Missing {
		states = append(states, m.Name+" "+m.state())
		if m.Alive && !m.HoldsRejoin && m.GettingData {
			fix = "wait for the copy"
		}
	}
	if len(states) == 0 {
		states, fix = []string{"the cluster has too few members that can confirm commits"}, "add a member"
	}
	if p.RejoinHeld {
		fix = "resolve the alarm rejoin-held first, because this primary may lack data"
	} else if !p.Degrades {
		fix += ", or allow commits without a standby: gausskit edit-config --set durability.degrade=5s"
	}
	return fmt.Sprintf("%d of %d required synchronous standbys are streaming (%s); %s", p.Streaming, p.K, display.OneLine(strings.Join(states, ", "), 300), fix)
}

// state says in a few words why a member does not stream.
func (m MissingStandby) state() string {
	switch {
	case !m.Alive:
		return "is down"
	case m.HoldsRejoin:
		return "keeps its own data"
	case m.GettingData:
		return "is still getting its data"
	case m.Damaged:
		return "has damaged data"
	case !m.Running:
		return "is stopped"
	}
	return "is not connected or is catching up"
}
