// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package guc

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// GuardName is the name with which a manager blocks commits on purpose. No standby has it.
const GuardName = "gausskit:guard"

// StandbyGroup is one list in openGauss's synchronous_standby_names. A commit waits for every group.
type StandbyGroup struct {
	Needed int
	Names  []string // without quotes; "*" matches every standby
}

// The grammar has no nesting, so regular expressions describe it (syncrep_scanner.l, syncrep_gram.y).
const (
	standbyName = `(?:(?:"[^"]*")+|[A-Za-z_[:^ascii:]][\w$./[:^ascii:]-]*|\d+|\*)`
	standbyList = `\s*` + standbyName + `\s*(?:,\s*` + standbyName + `\s*)*`
)

var (
	oneName   = regexp.MustCompile(standbyName)                                                            // read-only
	plainList = regexp.MustCompile(`^` + standbyList + `$`)                                                // read-only
	nextGroup = regexp.MustCompile(`^\s*(?:((?i)ANY|FIRST)\s+)?(\d+)\s*\((` + standbyList + `)\)\s*(,|$)`) // read-only

	errGrammar = errors.New(`want ANY n (names), FIRST n (names) or only names; separate names with commas, and put unusual ones in double quotes`)
)

// StandbyGroups parses openGauss's synchronous_standby_names, and returns an error if the server
// rejects the value (syncrep.cpp: check_synchronous_standby_names).
func StandbyGroups(value string) ([]StandbyGroup, error) {
	if value == "" {
		return nil, nil
	}
	if plainList.MatchString(value) {
		value = "1 (" + value + ")"
	}
	var groups []StandbyGroup
	seen, onlyAny := map[string]bool{}, true
	for more := true; more; {
		m := nextGroup.FindStringSubmatch(value)
		if m == nil {
			return nil, errGrammar
		}
		g, err := standbyGroup(m[2], m[3], seen)
		if err != nil {
			return nil, err
		}
		groups = append(groups, g)
		onlyAny = onlyAny && strings.EqualFold(m[1], "ANY")
		value, more = value[len(m[0]):], m[4] == ","
	}
	if len(groups) > 1 && (!onlyAny || seen["*"]) {
		return nil, errors.New("with several groups, each must begin with ANY, and none may contain *")
	}
	return groups, nil
}

// standbyGroup parses one group, and adds its names to seen.
func standbyGroup(number, list string, seen map[string]bool) (g StandbyGroup, err error) {
	if g.Needed, err = strconv.Atoi(number); err != nil {
		return g, errors.New("the number is too large")
	}
	for _, name := range oneName.FindAllString(list, -1) {
		if strings.EqualFold(name, "ANY") || strings.EqualFold(name, "FIRST") {
			return g, errGrammar
		}
		if name[0] == '"' {
			name = strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
		}
		if seen[strings.ToLower(name)] {
			return g, fmt.Errorf("%s is listed twice", name)
		}
		seen[strings.ToLower(name)] = true
		g.Names = append(g.Names, name)
	}
	switch wildcard := slices.Contains(g.Names, "*"); {
	case wildcard && len(g.Names) > 1:
		return g, errors.New("* cannot be combined with names")
	case !wildcard && g.Needed > len(g.Names):
		return g, fmt.Errorf("the list has %d names, but %d standbys are required", len(g.Names), g.Needed)
	}
	return g, nil
}

// AwaitedStandbys returns the number of standbys that a value of synchronous_standby_names requires, or 0 if it is invalid.
func AwaitedStandbys(value string) (k int) {
	groups, _ := StandbyGroups(value)
	for _, g := range groups {
		k += g.Needed
	}
	return k
}
