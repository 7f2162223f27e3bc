// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package othermanager recognizes other HA tools by their sessions on a PostgreSQL or openGauss
// server, and CM also by the socket of its agent.
package othermanager

import "strings"

// The tools that can be recognized.
const (
	Patroni = "Patroni"
	CM      = "CM"
)

// Sessions is an SQL condition that selects at least the sessions that [Of] recognizes.
const Sessions = "(application_name = 'cm_agent' OR application_name LIKE 'Patroni%')"

// Of returns the tool that opened sessions with one of these application names, or "". The sessions
// of patronictl do not count, because that program manages no server.
func Of(applications ...string) string {
	for _, name := range applications {
		switch {
		case name == "cm_agent":
			return CM
		case name == "Patroni ctl":
		case name == "Patroni", strings.HasPrefix(name, "Patroni "):
			return Patroni
		}
	}
	return ""
}
