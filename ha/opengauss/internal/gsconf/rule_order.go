// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/format/hba"
)

func setLines(h *conf.HBA, lines []string) {
	*h = *conf.ParseHBA(gsdata.HBAFile, strings.Join(lines, ""))
}

// replaceRules comments out the existing lines that apply another method to the same connections as
// one of the client rules, and writes that rule in their place. restoreRules brings the lines back.
func replaceRules(h *conf.HBA, clients []conf.HBARule) {
	lines := slices.Collect(strings.Lines(h.String()))
	for i, line := range lines {
		existing, active, err := conf.ParseHBARule(line)
		if err != nil || !active || isOneOf(clients)(existing) {
			continue
		}
		if i+1 < len(lines) && strings.HasPrefix(lines[i+1], replacedPrefix) {
			continue // the engine's own line, which it rewrites
		}
		for _, rule := range clients {
			if conf.ParseHBA(gsdata.HBAFile, line).Unset(rule) > 0 {
				lines[i] = rule.String() + "\n" + replacedPrefix + line
				break
			}
		}
	}
	setLines(h, lines)
}

func restoreRules(h *conf.HBA) {
	lines := slices.Collect(strings.Lines(h.String()))
	for i, line := range lines {
		lines[i] = strings.TrimPrefix(line, replacedPrefix)
	}
	setLines(h, lines)
}

// lowerDefaultRules moves the rules that gs_initdb writes for the loopback addresses below the client
// rules that they would hide. A rule for the initial user takes their place, because openGauss's tools
// depend on it. Other existing rules keep their position: moving a client rule above them could admit
// users that they reject.
func (c *Files) lowerDefaultRules(h *conf.HBA, clients []conf.HBARule) {
	lines := slices.Collect(strings.Lines(h.String()))
	for i := 0; i < len(lines); i++ {
		standard, ok := hba.Parse(lines[i])
		if !ok || !standard.IsInitdbDefault() {
			continue
		}
		own, _, _ := conf.ParseHBARule(lines[i])
		last := 0
		for j := i + 1; j < len(lines) && !isOneOf(clients)(own); j++ {
			rule, active, _ := conf.ParseHBARule(lines[j])
			if parsed, _ := hba.Parse(lines[j]); active && isOneOf(clients)(rule) && standard.Overlaps(parsed) {
				last = j
			}
		}
		if last == 0 {
			continue
		}
		own.Users = conf.Words(c.Dir.UserName)
		lines[last] = strings.TrimSuffix(lines[last], "\n") + "\n"
		lines = slices.Insert(lines, last+1, lines[i])
		lines[i] = own.String() + "\n"
		if slices.Contains(lines[:i], lines[i]) {
			lines[i] = ""
		}
	}
	setLines(h, lines)
}
