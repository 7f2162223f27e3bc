// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Seconds is a whole number of seconds in decimal, as a query prints it, or empty if unknown.
type Seconds string

// SecondsOf converts d to whole seconds. It rounds up, so that the data loss is never understated.
func SecondsOf(d time.Duration) Seconds {
	return Seconds(strconv.FormatInt(int64((max(d, 0)+time.Second-1)/time.Second), 10))
}

// Duration returns the duration, or false if it is unknown.
func (s Seconds) Duration() (time.Duration, bool) {
	const century = 100 * 365 * 24 * 3600
	n, err := strconv.ParseUint(string(s), 10, 63)
	if err != nil || n > century {
		return 0, false
	}
	return time.Duration(n) * time.Second, true
}

// Answer is the result of a tool's query task. With gs_sdr, the primary cluster reports RPO and
// RTO. RPO is how many seconds of writes a failover would lose. RTO is how long the standby would
// need to replay the WAL that it has received.
type Answer struct {
	Tool       Tool
	Status     Status
	Failover   Percent // progress; set while the status is "promote"
	Switchover Percent // progress; set while the status is "switchover"
	RPO, RTO   Seconds
	// Storage is used only by gs_ddr, which prints it on a different line than the other fields.
	// Empty means [Dorado].
	Storage Storage
}

// keys returns the keys of the printed answer, in order.
func (t Tool) keys() []string {
	if t == DDR {
		return []string{"ddr_cluster_stat", "ddr_failover_stat", "ddr_switchover_stat"}
	}
	return []string{"hadr_cluster_stat", "hadr_failover_stat", "hadr_switchover_stat", "RPO", "RTO"}
}

// String returns the answer line exactly as the tool prints it.
func (a Answer) String() string {
	values := []string{string(a.Status), string(a.Failover), string(a.Switchover), string(a.RPO), string(a.RTO)}
	keys := a.Tool.keys()
	parts := make([]string, len(keys))
	for i, k := range keys {
		parts[i] = "'" + k + "': '" + values[i] + "'"
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// Console returns the whole output of the tool's query, with the run's ID in the banner.
func (a Answer) Console(run TraceID) string {
	if a.Tool == DDR {
		return cmp.Or(a.Storage, Dorado).console(a.String(), run)
	}
	return Banner("query", run) + `Start streaming disaster query.
Start check archive.
Start check recovery.
Start check RPO & RTO.
Successfully executed streaming disaster recovery query, result:
` + a.String() + "\n"
}

// Banner returns the banner that gs_sdr prints first. The task argument is the value of gs_sdr's -t
// option.
func Banner(task string, run TraceID) string {
	return framed("Streaming disaster recovery " + task + " " + run.String())
}

func framed(text string) string {
	const width = 80
	line := strings.Repeat("-", width) + "\n"
	return line + text + "\n" + line
}

// ParseAnswer extracts the answer from the output of a tool's query. The error matches
// [ErrInvalid].
func ParseAnswer(text string) (Answer, error) {
	if len(text) > MaxInput {
		return Answer{}, fmt.Errorf("%w answer: larger than %d bytes", ErrInvalid, MaxInput)
	}
	for line := range strings.Lines(text) {
		if inner, ok := strings.CutPrefix(strings.TrimSpace(line), "{"); ok {
			return parseAnswer(strings.TrimSuffix(inner, "}"))
		}
	}
	return Answer{}, fmt.Errorf("%w answer: no line begins with {", ErrInvalid)
}

func parseAnswer(inner string) (a Answer, err error) {
	bad := func(what string) (Answer, error) {
		return Answer{}, fmt.Errorf("%w answer: %s in {%s}", ErrInvalid, what, inner)
	}
	values := map[string]string{}
	for pair := range strings.SplitSeq(inner, ",") {
		key, v, ok := strings.Cut(pair, ":")
		if !ok {
			return bad("an entry has no colon")
		}
		values[unquote(key)] = unquote(v)
	}
	if _, ok := values[DDR.keys()[0]]; ok {
		a.Tool = DDR
	}
	for _, k := range a.Tool.keys() {
		if _, ok := values[k]; !ok {
			return bad("no " + k)
		}
	}
	keys := a.Tool.keys()
	if a.Status, err = ParseStatus(values[keys[0]]); err != nil {
		return Answer{}, err
	}
	if a.Failover, err = ParsePercent(values[keys[1]]); err != nil {
		return Answer{}, err
	}
	if a.Switchover, err = ParsePercent(values[keys[2]]); err != nil {
		return Answer{}, err
	}
	a.RPO, a.RTO = Seconds(values["RPO"]), Seconds(values["RTO"])
	for _, s := range []Seconds{a.RPO, a.RTO} {
		if _, ok := s.Duration(); !ok && s != "" {
			return bad(fmt.Sprintf("%q is not a number of seconds", string(s)))
		}
	}
	return a, nil
}

func unquote(s string) string { return strings.Trim(strings.TrimSpace(s), `'"`) }

// Link is the state of the connection between the clusters, as the queried cluster sees it.
type Link uint8

// The link states.
const (
	LinkUnknown Link = iota
	LinkUp
	LinkDown
)

// Seen is the state that a query observes on a cluster.
type Seen struct {
	Word       Status // the status recorded in the file [Names].Status
	Failover   Percent
	Switchover Percent
	Healthy    bool // CM reports the cluster as Normal or Degraded
	Primary    bool // the cluster has a primary
	Main       bool // the cluster has a main standby
	Link       Link
	RPO, RTO   Seconds
}

// Answer returns the answer that the tool gives for the observed state.
func (s Seen) Answer(t Tool) Answer {
	a := Answer{Tool: t, Status: s.Word}
	switch s.Word {
	case "":
		a.Status = StatusNormal
	case StatusArchive, StatusArchiveFail:
		a.Status = StatusArchiveFail
		if s.Healthy && s.Primary && !s.Main && s.Link == LinkUp {
			a.Status = StatusArchive
		}
	case StatusRecovery, StatusRecoveryFail:
		a.Status = StatusRecoveryFail
		if s.Healthy && s.Main && !s.Primary && (s.Link != LinkDown || t == DDR) {
			a.Status = StatusRecovery
		}
	case StatusPromote:
		a.Failover = orNothing(s.Failover)
	case StatusSwitchover:
		a.Switchover = orNothing(s.Switchover)
	}
	if t == SDR && s.Primary {
		a.RPO, a.RTO = s.RPO, s.RTO
	}
	return a
}

func orNothing(p Percent) Percent {
	if p == "" {
		return PercentOf(0)
	}
	return p
}
