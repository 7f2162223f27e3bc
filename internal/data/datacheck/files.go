// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// The files in the run directory. Only the engine writes the first, and only the agent the second.
// A check is due while they name different operations.
const (
	markFile   = "data-changed.json"
	resultFile = "data-checked.json"
)

// Operation is a change of the data that must be checked. Its value appears in messages.
type Operation string

// The operations. A copy and a restore replace all data, and with it any earlier damage.
const (
	Copy     Operation = "copy"
	Restore  Operation = "restore"
	Rewind   Operation = "rewind"
	Recovery Operation = "crash recovery"
	upgrade  Operation = "upgrade" // detected by the agent
)

// mark is the content of markFile.
type mark struct {
	ID        string    `json:"id"`
	Operation Operation `json:"operation"`
	// Origin is the ID of the last operation that replaced all data.
	Origin string `json:"origin,omitempty"`
}

// result is the content of resultFile.
type result struct {
	Checked  string    `json:"checked,omitempty"` // ID of the last operation that was checked
	Version  string    `json:"version,omitempty"` // version of the server that was last checked or seen
	Origin   string    `json:"origin,omitempty"`  // the mark.Origin to which the findings apply
	Findings []Finding `json:"findings,omitempty"`
	Pending  []Finding `json:"pending,omitempty"` // see Report.Pending
}

// Mark records durably that an operation needs a check. The server must be stopped, and the data
// directory must stay marked as incomplete until Mark has returned.
func Mark(runDir string, owner atomicfile.Owner, op Operation) error {
	next := mark{ID: rand.Text(), Operation: op}
	next.Origin = next.ID
	if op == Rewind || op == Recovery {
		next.Origin = readMark(runDir).Origin
	}
	if err := write(runDir, markFile, owner, next); err != nil {
		return fmt.Errorf("cannot record that the %s needs a check: %w", op, err)
	}
	return nil
}

// readMark returns the last operation. An unreadable mark counts as an operation that needs a check.
func readMark(runDir string) (m mark) {
	if err := read(runDir, markFile, &m); err != nil {
		return mark{ID: unreadable, Operation: "last operation"}
	}
	return m
}

// unreadable replaces the ID in a file that cannot be read.
const unreadable = "unreadable"

// read decodes a file. A missing file leaves the value unchanged.
func read(runDir, name string, value any) error {
	text, err := os.ReadFile(filepath.Join(runDir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}

func write(runDir, name string, owner atomicfile.Owner, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	if err := engine.MakeDir(runDir, owner); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(runDir, name), text, 0o600, owner)
}

// findingsFor returns the findings that apply to the data after the given operation.
func (r *result) findingsFor(m mark) []Finding {
	if r.Origin != m.Origin && m.ID != unreadable {
		return nil
	}
	return r.Findings
}

// due returns the operation that still needs a check, or "". The version is that of the running
// server, or empty if it is unknown.
func (r *result) due(m mark, version string) Operation {
	switch {
	case m.ID != "" && m.ID != r.Checked:
		return m.Operation
	case r.Checked == unreadable && m.ID == "":
		return "last operation"
	case version != "" && r.Version != "" && version != r.Version:
		return upgrade
	}
	return ""
}
