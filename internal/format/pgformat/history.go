// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgformat

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
)

// Branch is one line of a timeline history file: timeline TLI ended at End.
type Branch struct {
	TLI uint32
	End wal.LSN
}

// ParseHistory parses a timeline history file (readTimeLineHistory in
// src/backend/access/transam/timeline.c). Each line has a parent timeline, a switch point and a
// reason.
func ParseHistory(text string) ([]Branch, error) {
	var branches []Branch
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
			return nil, fmt.Errorf("timeline history: line %d: invalid timeline %q", i+1, fields[0])
		}
		end, err := wal.ParseLSN(fields[1])
		if err != nil {
			return nil, fmt.Errorf("timeline history: line %d: %w", i+1, err)
		}
		if n := len(branches); n > 0 && uint32(tli) <= branches[n-1].TLI {
			return nil, fmt.Errorf("timeline history: line %d: timeline %d is not after %d", i+1, tli, branches[n-1].TLI)
		}
		branches = append(branches, Branch{uint32(tli), end})
	}
	return branches, nil
}
