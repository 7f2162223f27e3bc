// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/walfile"
)

// sameTimeline returns an error when the upstream knows another timeline under the number of this
// member's, as after a promotion on a restored store. Neither streaming nor pg_rewind is safe then:
// both go by the number.
func (e *Engine) sameTimeline(upstream logOf, timeline uint32) error {
	text, err := os.ReadFile(filepath.Join(e.path("pg_wal"), walfile.HistoryName(timeline)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the first timeline, or a restored backup
	}
	if err != nil {
		return err
	}
	history, err := parseHistory(string(text))
	if err != nil {
		return err
	}
	if upstream.reuses(timeline, history) {
		return fmt.Errorf("its timeline %d and the upstream's have different histories", timeline)
	}
	return nil
}

// reuses reports whether this WAL has a timeline of that number with another history.
func (l logOf) reuses(timeline uint32, history []branch) bool {
	i := slices.IndexFunc(l.History, func(b branch) bool { return b.TLI == timeline })
	if timeline == l.TLI {
		i = len(l.History)
	}
	return i > 0 && len(history) > 0 && l.History[i-1] != history[len(history)-1]
}
