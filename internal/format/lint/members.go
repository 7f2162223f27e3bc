// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/replconn"
)

// link is a valid channel of a server.
type link struct {
	slot replconn.Slot
	replconn.Channel
}

func (s *server) links() []link { return linksOf(s.channels()) }

func linksOf(channels replconn.Settings) (all []link) {
	for slot, text := range channels.All() {
		value, err := replconn.Parse(text)
		if c, ok := value.Channel(); ok && err == nil {
			all = append(all, link{slot, c})
		}
	}
	return all
}

// addrOf returns the address of an endpoint, which is invalid for a host name.
func addrOf(e replconn.Endpoint) netip.Addr {
	addr, _ := e.Host.Addr()
	return addr.WithZone("")
}

// reportSeveralClusters reports whether the servers form several clusters that no channel connects.
func (l *Linter) reportSeveralClusters() bool {
	cluster := make([]int, len(l.servers)) // the index of the first server in each server's cluster
	users := map[string]int{}              // a server whose channels have the endpoint
	for i, s := range l.servers {
		cluster[i] = i
		for _, c := range s.links() {
			for _, end := range []string{c.Local.String(), c.Remote.String()} {
				if other, used := users[end]; used {
					merge(cluster[:i+1], cluster[other], cluster[i])
				}
				users[end] = i
			}
		}
	}
	var firsts []*server
	var names []string
	for i, s := range l.servers {
		if slices.Contains(cluster[i+1:], i) {
			firsts, names = append(firsts, s), append(names, s.name)
		}
	}
	if len(firsts) < 2 {
		return false
	}
	what := fmt.Sprintf("the files belong to %d clusters that no channel connects, those of %s", len(firsts), strings.Join(names, ", "))
	l.add(Finding{File: firsts[1].path}.saying(what, advice{notCompared, "pass the files of one cluster at a time"}))
	return true
}

// merge gives two clusters the lower of their numbers.
func merge(cluster []int, a, b int) {
	for i, n := range cluster {
		if n == max(a, b) {
			cluster[i] = min(a, b)
		}
	}
}

const (
	standbyNames     = "synchronous_standby_names"
	standbyNamesForm = "use the form 'ANY 1 (dn_6002, dn_6003)', with each name once, and at least as many names as the number"
)

// compareStandbyNames reports names in synchronous_standby_names that no member has.
func (l *Linter) compareStandbyNames() {
	var names []string // a member's zone counts as its name, because gs_guc accepts zones
	for _, s := range l.servers {
		name := strings.ToLower(s.settings["application_name"])
		if name == "" || slices.Contains(names, name) || !l.hasAllPeers(s) {
			return
		}
		names = append(names, name, strings.ToLower(s.settings["available_zone"]))
	}
	if l.anyFlawed("application_name", standbyNames) {
		return
	}
	for _, s := range l.servers {
		groups, _ := guc.StandbyGroups(s.settings[standbyNames]) // an invalid value has its own finding
		for _, g := range groups {
			l.checkStandbyGroup(s, g, names)
		}
	}
}

// hasAllPeers reports whether the linter has the files of all standbys that the server can have. A standby
// of another site connects under a derived name.
func (l *Linter) hasAllPeers(s *server) bool {
	links := s.links()
	crosses := slices.ContainsFunc(links, link.crosses)
	return len(links) > 0 && len(links) < len(l.servers) && !crosses
}

func (l *Linter) checkStandbyGroup(s *server, g guc.StandbyGroup, names []string) {
	var unknown []string
	usable := 0
	for _, name := range g.Names {
		switch {
		case name == "*" || strings.HasPrefix(name, guc.GuardName): // the manager blocks commits on purpose
			return
		case !slices.Contains(names, strings.ToLower(name)):
			unknown = append(unknown, name)
		case !strings.EqualFold(name, s.settings["application_name"]):
			usable++
		}
	}
	if len(unknown) == 0 {
		return
	}
	var fixes []string
	for _, name := range unknown {
		if right := nearest(strings.ToLower(name), names); right != "" && !slices.Contains(g.Names, right) {
			fixes = append(fixes, instead(right, name))
		}
	}
	if len(fixes) < len(unknown) {
		fixes = []string{"list the application_name of each standby"}
	}
	f := l.setting(s, standbyNames).saying("no member has the application_name "+strings.Join(unknown, " or "),
		advice{"while this member is the primary, every commit waits", strings.Join(fixes, ", and ")})
	if optional, _ := s.values().Get("most_available_sync"); usable >= g.Needed || optional.Bool() {
		f.Warning, f.Effect = true, "fewer standbys than intended can acknowledge a commit"
	}
	l.addOnce(f)
}
