// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Play runs a script and returns a copy in which each command is followed by the events that it
// caused. Event lines start with a tab. Play ignores such lines in its input, so the output can be
// played again with the same result.
//
// A script starts with "cluster", followed by options. The following options take the form
// name=value: members, late, seed, sync, degrade, ttl, maxlag, settle (Settings.ParentSettle),
// cascade and promotable (cascade standbys, each with an optional preferred parent: m4:m2,m5),
// never (members that are never promoted), foreignsync, and passive (with dcf). The following
// options take no value: quorum, empty, noclaim, nonote, nosaved, nowatchdog, device and required
// (Options.Device, Options.DeviceRequired), drift, waits (Settings.CascadeWaits), shadow, aliases,
// source (Options.Source), gate (Options.Gate) and dcf.
//
// The remaining lines are commands (see [Cluster.Do]) or "status", which describes each member.
// Empty lines and lines that start with # are preserved.
func Play(script string) (string, error) {
	var out strings.Builder
	var c *Cluster
	for line := range strings.Lines(script) {
		line = strings.TrimRight(line, "\n")
		if strings.HasPrefix(line, "\t") {
			continue
		}
		out.WriteString(line + "\n")
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || strings.HasPrefix(line, "#"):
			continue
		case words[0] == "cluster":
			o, err := parseOptions(words[1:])
			if err != nil {
				return "", err
			}
			c = NewCluster(o)
			continue
		case c == nil:
			return "", fmt.Errorf("hatest: script: %q appears before \"cluster\"", line)
		}
		told := len(c.story)
		var lines []string
		if words[0] == "status" {
			lines = c.status()
		} else if err := c.Do(line); err != nil {
			return "", err
		}
		for _, l := range append(c.story[told:], lines...) {
			if plain, ok := brief(l); ok {
				out.WriteString("\t" + plain + "\n")
			}
		}
	}
	return out.String(), nil
}

// PlayedRule plays a script and returns the first rule violation, or nil. A "settle" command that
// times out violates the recovery rule, because the command asserts that the cluster should
// recover.
func PlayedRule(script string) (broken, err error) {
	story, err := Play(script)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(story) {
		when, what, _ := strings.Cut(strings.TrimSpace(line), "--- ")
		rule, ok := strings.CutPrefix(what, "BROKEN: ")
		if !ok && strings.HasPrefix(what, notSettled) {
			rule, ok = "recovery: "+what, true
		}
		if ok && strings.HasPrefix(line, "\t") {
			at, err := time.ParseDuration(strings.TrimSpace(when) + "s")
			return &brokenRule{at: at, text: rule}, err
		}
	}
	return nil, nil
}

// brief removes actions and their outcomes from a trace. They are redundant, because other trace
// lines show their effects.
func brief(line string) (string, bool) {
	_, what, _ := strings.Cut(line, "  ")
	verdict := strings.Contains(what, "--- BROKEN: ") || strings.Contains(what, "--- "+notSettled) // may quote an action
	for _, boring := range []string{" orders ", ": done", ": uncertain", ": failed", "manager started", "manager ended", "--- order"} {
		if !verdict && strings.Contains(what, boring) {
			return "", false
		}
	}
	return strings.TrimRight(line, " "), true
}

func (c *Cluster) status() []string {
	var lines []string
	for _, m := range c.members {
		state := "-"
		if m.alive {
			state = m.machine.State.String()
		}
		up := "nobody"
		if m.stream.connected {
			up = string(m.stream.up.name)
		}
		if c.opt.Group {
			up = "nobody"
			if g := &m.group; m.serves() && g.leader != 0 && g.leader != m.i+1 {
				up = string(c.members[g.leader-1].name)
			}
		}
		lines = append(lines, fmt.Sprintf("%s: %s, writable %v, streams from %s, log ends at %s", m.name, state, m.writable(), up, m.end()))
	}
	r := c.Records()
	lines = append(lines, c.shadowLines()...)
	lines = append(lines, statusOfOrders(r, c.members)...)
	for _, a := range r.Answers {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("answer to %s: %s in term %d, primary %s %s", a.ID, a.Code, a.Term, a.Primary, a.Why)))
	}
	return append(lines, fmt.Sprintf("term %d, lost %d", r.Reign.Term, c.Lost()))
}

func parseOptions(words []string) (Options, error) {
	o := Options{Trace: true}
	for _, w := range words {
		name, value, _ := strings.Cut(w, "=")
		var err error
		switch name {
		case "members":
			o.Members, err = strconv.Atoi(value)
		case "late":
			o.Late, err = strconv.Atoi(value)
		case "seed":
			o.Seed, err = strconv.ParseUint(value, 10, 64)
		case "sync":
			o.Settings.Durability.K, err = strconv.Atoi(value)
		case "degrade":
			o.Settings.Durability.Degrade, err = time.ParseDuration(value)
		case "quorum":
			o.Settings.Durability.Quorum = true
		case "ttl":
			o.Settings.TTL, err = time.ParseDuration(value)
		case "maxlag":
			o.Settings.MaxLag, err = ha.ParseBytes(value)
		case "cascade", "promotable":
			o.tagCascades(value, name == "promotable")
		case "settle":
			o.Settings.ParentSettle, err = time.ParseDuration(value)
		case "waits":
			o.Settings.CascadeWaits = true
		case "shadow":
			o.Shadow = true
		case "dcf":
			o.Group, o.Settings.Arbitration = true, ha.ArbitrationDCF
		case "storage":
			o.Storage, o.Settings.Arbitration = true, ha.ArbitrationStorage
		case "passive":
			o.GroupPassive, err = strconv.Atoi(value)
		case "foreignsync":
			o.ForeignSync, err = strconv.Atoi(value)
		case "aliases":
			o.Aliases = true
		case "empty":
			o.Empty = true
		case "source":
			o.Source = true
		case "untaken":
			o.Source = true
			o.Empty = true
			o.Untaken = true
		case "failsafe":
			o.Settings.FailSafe = true
		case "noclaim":
			o.NoClaim = true
		case "nonote":
			o.NoNote = true
		case "nosaved":
			o.NoSaved = true
		case "never":
			o.tagNever(value)
		case "device":
			o.Device = true
		case "required":
			o.Device, o.DeviceRequired = true, true
		case "nowatchdog":
			o.NoWatchdog = true
		case "gate":
			o.Gate = true
		case "drift":
			o.ClockDrift = true
		default:
			err = fmt.Errorf("no such option")
		}
		if err != nil {
			return o, fmt.Errorf("hatest: script: option %q: %w", w, err)
		}
	}
	return o, nil
}

// tagNever tags members that are never to be promoted.
func (o *Options) tagNever(names string) {
	if o.Tags == nil {
		o.Tags = map[ha.MemberID]ha.Tags{}
	}
	for name := range strings.SplitSeq(names, ",") {
		t := o.Tags[ha.MemberID(name)]
		t.NeverPromote = true
		o.Tags[ha.MemberID(name)] = t
	}
}
