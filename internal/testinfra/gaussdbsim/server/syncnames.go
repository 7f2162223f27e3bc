// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// syncGroup is one group of synchronous_standby_names.
type syncGroup struct {
	any   bool // true for ANY n (quorum), false for FIRST n (priority)
	n     int
	names []string
}

// parseSyncNames parses synchronous_standby_names: empty, a list of names, "n (names)", "FIRST n
// (names)", "ANY n (names)", or several of these separated by commas. The name * matches every
// standby.
func parseSyncNames(text string) ([]syncGroup, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return nil, nil
	}
	bad := func() ([]syncGroup, error) {
		return nil, fmt.Errorf("invalid value for parameter \"synchronous_standby_names\": \"%s\"", text)
	}
	if !strings.Contains(text, "(") {
		names, ok := splitNames(text)
		if !ok {
			return bad()
		}
		return []syncGroup{{n: 1, names: names}}, nil
	}
	var groups []syncGroup
	rest := text
	for rest != "" {
		head, tail, ok := strings.Cut(rest, "(")
		list, after, ok2 := strings.Cut(tail, ")")
		if !ok || !ok2 {
			return bad()
		}
		g := syncGroup{}
		words := strings.Fields(head)
		if len(words) == 2 {
			g.any = strings.EqualFold(words[0], "any")
			if !g.any && !strings.EqualFold(words[0], "first") {
				return bad()
			}
			words = words[1:]
		}
		if len(words) != 1 {
			return bad()
		}
		var err error
		if g.n, err = strconv.Atoi(words[0]); err != nil || g.n < 1 {
			return bad()
		}
		if g.names, ok = splitNames(list); !ok {
			return bad()
		}
		groups = append(groups, g)
		rest = strings.TrimSpace(after)
		if rest != "" {
			if rest, ok = strings.CutPrefix(rest, ","); !ok {
				return bad()
			}
			rest = strings.TrimSpace(rest)
		}
	}
	return groups, nil
}

func splitNames(list string) ([]string, bool) {
	var names []string
	for _, n := range strings.Split(list, ",") {
		n = strings.Trim(strings.TrimSpace(n), "\"")
		if n == "" || strings.ContainsAny(n, " ()") {
			return nil, false
		}
		names = append(names, n)
	}
	return names, true
}

// place returns the first group that lists a standby, and the standby's priority in that group. The
// priority is 0 if no group lists it.
func place(groups []syncGroup, name string) (group, priority int) {
	for g, gr := range groups {
		for i, n := range gr.names {
			if n == "*" || strings.EqualFold(n, name) {
				if gr.any {
					return g, 1
				}
				return g, i + 1
			}
		}
	}
	return -1, 0
}

// standby is a connected standby with its position.
type standby struct {
	name string
	at   uint64 // the standby's WAL position for the requested synchronous_commit level
	live bool   // the standby is streaming
}

// syncState is a standby's state: Sync, Potential, Quorum or Async.
type syncState struct {
	state    string
	priority int
}

// judge returns each standby's synchronous state, and the WAL position that enough standbys in
// every group have confirmed. The ok result is false if no further commits may be acknowledged. If
// lenient is true (most_available_sync), only connected standbys count.
func judge(groups []syncGroup, standbys []standby, end uint64, lenient bool) (states []syncState, at uint64, ok bool) {
	states = make([]syncState, len(standbys))
	at, ok = end, true
	members := make([][]int, len(groups))
	for i, s := range standbys {
		g, prio := place(groups, s.name)
		states[i] = syncState{"Async", prio}
		if g < 0 {
			continue
		}
		states[i].state = "Potential"
		if groups[g].any {
			states[i].state = "Quorum"
		}
		if s.live {
			members[g] = append(members[g], i)
		}
	}
	for g, gr := range groups {
		m := members[g]
		n := gr.n
		if len(m) < n {
			if !lenient {
				ok = false
			}
			n = len(m)
		}
		if gr.any {
			slices.SortFunc(m, func(a, b int) int { return -compareU(standbys[a].at, standbys[b].at) })
		} else {
			slices.SortStableFunc(m, func(a, b int) int { return states[a].priority - states[b].priority })
			for _, i := range m[:n] {
				states[i].state = "Sync"
			}
		}
		for _, i := range m[:n] {
			at = min(at, standbys[i].at)
		}
	}
	if !ok {
		at = 0
	}
	return states, at, ok
}

func compareU(a, b uint64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}
