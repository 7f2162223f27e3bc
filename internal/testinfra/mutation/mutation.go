// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mutation

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Mutation is one planted bug. Most bugs are a single edit, but if two checks in the state machine
// protect the same rule, the bug must remove both.
type Mutation struct {
	Name  string
	Theme int // the kind of fault schedule used to trigger the bug; see hatest.Theme
	// Mode is the mode of the simulated clusters: "lease", "quorum", or empty for either.
	Mode string
	// First is the first seed of the search; 0 means 1. For a bug that is rarely triggered, First is
	// set just below a seed that is known to fail.
	First uint64
	// Play names a transcript in ha/hatest/testdata to run instead of random schedules. It is for
	// bugs that random schedules rarely trigger; see hatest.PlayedRule.
	Play  string
	Edits []Edit
	// Breaks lists simulator rules. The bug must violate at least one of them. A rule's name is the
	// word before the colon in its message.
	Breaks []string
}

// Edit is one change of one file.
type Edit struct {
	File string // path from the root of the repository
	Old  string // must occur exactly once in the file
	New  string
}

// Apply returns the edited text.
func (e Edit) Apply(source string) (string, error) {
	if n := strings.Count(source, e.Old); n != 1 {
		return "", fmt.Errorf("mutation: the old text stands %d times in %s, not once:\n%s", n, e.File, e.Old)
	}
	return strings.Replace(source, e.Old, e.New, 1), nil
}

// plant writes the faulty files into dir and returns the overlay.
func (m Mutation) plant(root, dir string) (map[string]string, error) {
	overlay := map[string]string{}
	for _, e := range m.Edits {
		path, err := filepath.Abs(filepath.Join(root, e.File))
		if err != nil {
			return nil, fmt.Errorf("mutation: %s: %w", m.Name, err)
		}
		from := path
		if overlay[path] != "" {
			from = overlay[path] // a second edit of the same file
		}
		source, err := os.ReadFile(from)
		if err != nil {
			return nil, fmt.Errorf("mutation: %s: %w", m.Name, err)
		}
		text, err := e.Apply(string(source))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.Name, err)
		}
		overlay[path] = filepath.Join(dir, filepath.Base(e.File))
		if err := os.WriteFile(overlay[path], []byte(text), 0o600); err != nil {
			return nil, fmt.Errorf("mutation: %s: %w", m.Name, err)
		}
	}
	return overlay, nil
}

// Build compiles pkg with the bug planted. The root argument is the repository root, dir is an
// empty working directory, and out is the path of the resulting executable.
func (m Mutation) Build(ctx context.Context, root, dir, pkg, out string) error {
	replace, err := m.plant(root, dir)
	if err != nil {
		return err
	}
	if err := compile(ctx, root, dir, pkg, out, replace); err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	return nil
}

// compile builds a package with some files of the repository replaced.
func compile(ctx context.Context, root, dir, pkg, out string, replace map[string]string) error {
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	if err != nil {
		return fmt.Errorf("mutation: %w", err)
	}
	file := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(file, overlay, 0o600); err != nil {
		return fmt.Errorf("mutation: %w", err)
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-overlay", file, "-ldflags=-s -w", "-o", out, pkg)
	cmd.Dir = root
	if text, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("mutation: build: %w\n%s", err, text)
	}
	return nil
}
