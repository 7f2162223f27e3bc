// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite"
)

// sdrAnswer is the JSON output of a query. It has gs_sdr's keys in addition to gausskit's.
type sdrAnswer struct {
	sdr.Status
	Cluster    string        `json:"hadr_cluster_stat"`
	Failover   string        `json:"hadr_failover_stat"`
	Switchover string        `json:"hadr_switchover_stat"`
	MaxRPO     gssdr.Seconds `json:"RPO"`
	MaxRTO     gssdr.Seconds `json:"RTO"`
}

// ddrAnswer is the result of a query, with the keys that gs_ddr uses.
type ddrAnswer struct {
	sdr.Status
	Storage    gssdr.Storage `json:"ss_disaster_mode"`
	Cluster    string        `json:"ddr_cluster_stat"`
	Failover   string        `json:"ddr_failover_stat"`
	Switchover string        `json:"ddr_switchover_stat"`
}

// querySDR shows both sites. If likeTool is set, it prints only what gs_sdr -t query or gs_ddr
// would print. The storage argument is set for clusters on shared storage.
func (p *sdrCommands) querySDR(ctx context.Context, local, other sdr.Site, storage gssdr.Storage, likeTool bool) error {
	ctx, cancel := context.WithTimeout(ctx, sitesTimeout(local))
	defer cancel()
	s := sdr.Query(ctx, local, other)
	tool := gssdr.SDR
	if storage != "" {
		tool = gssdr.DDR
	}
	_, byTools := local.(*omsite.Site)
	answer := answerOf(&s, tool, byTools)
	answer.Storage = storage
	switch {
	case p.options.output == outputJSON && tool == gssdr.DDR:
		return p.writeJSON(ddrAnswer{s, storage, string(answer.Status), string(answer.Failover), string(answer.Switchover)})
	case p.options.output == outputJSON:
		return p.writeJSON(sdrAnswer{s, string(answer.Status), string(answer.Failover), string(answer.Switchover), answer.RPO, answer.RTO})
	case likeTool:
		_, err := fmt.Fprint(p.out, answer.Console(newTraceID()))
		return err
	}
	if err := p.writeSDR(&s); err != nil {
		return err
	}
	_, err := fmt.Fprintln(p.out, answer)
	return err
}

// newTraceID generates a run ID as gs_sdr does. The ID's node address is random. To indicate this,
// the lowest bit of the address's first byte is set.
func newTraceID() gssdr.TraceID {
	var chance [8]byte
	_, _ = rand.Read(chance[:]) // never fails
	return gssdr.NewTraceID(time.Now(), [6]byte(chance[:6]), binary.BigEndian.Uint16(chance[6:])).MadeUp()
}

// answerOf converts the status of the local site (the first site in s) to the format of gs_sdr. The
// byTools argument states that openGauss's tools run the clusters.
func answerOf(s *sdr.Status, tool gssdr.Tool, byTools bool) gssdr.Answer {
	local, other := &s.Sites[0], &s.Sites[1]
	seen := gssdr.Seen{Healthy: local.Unseen == "", Primary: local.Writable, Main: local.Role == sdr.RoleStandby, Link: gssdr.LinkDown}
	if t := s.Task; t != nil {
		seen.Word = taskStatusText(t, local)
		if t.Of > 0 {
			seen.Switchover = gssdr.PercentOf(100 * t.Done / t.Of)
			seen.Failover = seen.Switchover
		}
	} else {
		switch {
		case local.Role == sdr.RolePrimary, s.Standby != "" && s.Standby != local.Cluster: // the other site replicates from the local one
			seen.Word = gssdr.StatusArchive
		case local.Role == sdr.RoleStandby && (local.Partner != "" || !byTools): // a stop removes the tool's status file
			seen.Word = gssdr.StatusRecovery
		}
	}
	if s.Standby != "" && s.Primary != "" {
		seen.Link = gssdr.LinkUp
	} else if other.Unseen != "" && local.Role == sdr.RoleStandby {
		seen.Link = gssdr.LinkUnknown
	}
	if byTools && (isDisconnected(local) || isDisconnected(other)) {
		seen.Link = gssdr.LinkDown
	}
	if byTools && seen.Link == gssdr.LinkDown {
		return seen.Answer(tool) // the tool has figures only for a connected main standby
	}
	if s.RPO.Known {
		seen.RPO = gssdr.SecondsOf(s.RPO.Time)
	}
	if s.RTO.Known {
		seen.RTO = gssdr.SecondsOf(s.RTO.Time)
	}
	return seen.Answer(tool)
}

// isDisconnected reports whether a standby site that openGauss's tools run has no main standby that
// receives WAL. A token does not include the state of the servers.
func isDisconnected(site *sdr.Seen) bool {
	hasState := func(m sdr.Member) bool { return m.State != "" }
	receives := func(m sdr.Member) bool { return m.Main && m.State == "Normal" }
	return site.Role == sdr.RoleStandby && slices.ContainsFunc(site.Members, hasState) && !slices.ContainsFunc(site.Members, receives)
}

func taskStatusText(t *sdr.TaskStatus, local *sdr.Seen) gssdr.Status {
	switch {
	case strings.HasPrefix(t.Name, "switchover"):
		return gssdr.StatusSwitchover
	case strings.HasPrefix(t.Name, "failover"):
		return gssdr.StatusPromote
	case strings.HasPrefix(t.Name, "stop"):
		return gssdr.StatusNormal
	case local.Writable:
		return gssdr.StatusFullBackup
	}
	return gssdr.StatusRestore
}

// writeSDR prints the status of both sites.
func (p *sdrCommands) writeSDR(s *sdr.Status) error {
	t := table{head: []string{"SITE", "ROLE", "WRITES", "SERVERS", "WAL END", "PARTNER"}}
	for i := range s.Sites {
		x := &s.Sites[i]
		if x.Unseen != "" {
			t.add(cell{x.Cluster, bold}, cell{"not seen", red}, cell{"not known", red}, cell{}, cell{}, cell{})
			continue
		}
		alive := 0
		for _, m := range x.Members {
			if m.Seen && !m.Stopped {
				alive++
			}
		}
		writes := cell{"no", plainStyle}
		if x.Writable && x.Blocked != "" {
			writes = cell{"blocked", red}
		} else if x.Writable {
			writes = cell{"yes", green}
		}
		end := x.End.String()
		if x.End == 0 {
			end = "not known"
		}
		t.add(cell{x.Cluster, bold}, cell{text: string(x.Role)}, writes, cell{text: fmt.Sprintf("%d of %d", alive, len(x.Members))},
			cell{text: end}, cell{text: x.Partner})
	}
	t.write(p.program, p.out)
	if s.Standby != "" {
		fmt.Fprintf(p.out, "A failover would lose: %s. WAL to replay first: %s.\n", s.RPO, s.RTO)
		if !s.Safe.IsZero() {
			fmt.Fprintf(p.out, "Writes acknowledged before %s are safe.\n", s.Safe.Local().Format(time.DateTime))
		}
	}
	if t := s.Task; t != nil {
		text := fmt.Sprintf("%s: %d steps are done", t.Name, t.Done)
		if t.Of > 0 {
			text = fmt.Sprintf("%s: %d of %d steps are done", t.Name, t.Done, t.Of)
		}
		if t.Step != "" {
			text += ", now " + t.Step
		}
		p.wrapped(p.out, "In progress: ", plain(text), yellow)
	}
	for _, alarm := range s.Alarms {
		p.wrapped(p.out, "! ", plain(alarm), red)
	}
	return nil
}

// lines yields the lines of a text without their newlines.
func lines(text string) iter.Seq[string] {
	return strings.SplitSeq(strings.TrimRight(text, "\n"), "\n")
}
