// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// branch is one line of a timeline history file: timeline TLI ended at End.
type branch struct {
	TLI uint32
	End ha.LSN
}

// parseHistory parses a timeline history file (readTimeLineHistory in
// src/backend/access/transam/timeline.c). Each line has a parent timeline, a switch point and a
// reason.
func parseHistory(text string) ([]branch, error) {
	var branches []branch
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		fields := strings.Fields(line)
		if len(fields) < 2 {
			return nil, fmt.Errorf("timeline history: line %d is %q, want a timeline and a location", i+1, line)
		}
		tli, err := strconv.ParseUint(fields[0], 10, 32)
		if err != nil || tli == 0 {
			return nil, fmt.Errorf("timeline history: line %d: timeline %q", i+1, fields[0])
		}
		end, err := ha.ParseLSN(fields[1])
		if err != nil {
			return nil, fmt.Errorf("timeline history: line %d: %w", i+1, err)
		}
		if n := len(branches); n > 0 && uint32(tli) <= branches[n-1].TLI {
			return nil, fmt.Errorf("timeline history: line %d: timeline %d is not after %d", i+1, tli, branches[n-1].TLI)
		}
		branches = append(branches, branch{uint32(tli), end})
	}
	return branches, nil
}

// position is a point in a cluster's WAL history.
type position struct {
	TLI uint32
	LSN ha.LSN
}

// logOf describes an upstream's WAL: its end position and timeline history.
type logOf struct {
	SystemID string
	Major    int // the server's major version; 0 if unknown
	position
	History []branch
	Text    string // of the history file
}

// has reports whether WAL that ends at p is a prefix of l, so that a standby at p can follow
// without losing data.
func (l logOf) has(p position) bool {
	if p.TLI == l.TLI {
		return p.LSN <= l.LSN
	}
	for _, b := range l.History {
		if b.TLI == p.TLI {
			return p.LSN <= b.End
		}
	}
	return false
}
