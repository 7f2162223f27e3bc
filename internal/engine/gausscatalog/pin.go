// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// PinFile stores a [Pin]. It is in the data directory, so that copies, backups and snapshots include it.
const PinFile = "gausskit.catalog"

// Pin says how to start a database. It is zero until the first upgrade.
type Pin struct {
	Programs  int  `json:"programs"`            // the catalog version of the programs
	Working   int  `json:"working"`             // the version whose formats the server writes; it never decreases
	Upgrading bool `json:"upgrading,omitempty"` // the server admits upgrade scripts
}

// ReadPin returns the pin of a data directory.
func ReadPin(dataDir string) (p Pin, err error) {
	path := filepath.Join(dataDir, PinFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Pin{}, nil
	} else if err != nil {
		return Pin{}, err
	}
	if err = json.Unmarshal(text, &p); err == nil {
		err = p.validate()
	}
	if err != nil {
		return Pin{}, fmt.Errorf("%s is damaged; copy it from another member: %w", path, err)
	}
	return p, nil
}

func (p Pin) validate() error {
	if p.Working < Oldest || p.Programs < p.Working {
		return fmt.Errorf("invalid catalog versions %d and %d", p.Programs, p.Working)
	}
	return nil
}

// Write replaces the pin of a data directory. A store that was restored from a snapshot cannot undo a commit.
func (p Pin) Write(dataDir string, owner atomicfile.Owner) error {
	old, err := ReadPin(dataDir)
	if err = errors.Join(err, p.validate()); err != nil || old == p {
		return err
	}
	if p.Working < old.Working {
		return fmt.Errorf("cannot return to catalog version %d, because the upgrade to %d is committed", p.Working, old.Working)
	}
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dataDir, PinFile), append(text, '\n'), 0o600, owner)
}

// PrefersSecond chooses between programs with two catalog versions: the oldest that can run the database.
// If the versions are equal, the second programs need no scripts, and replace the first at once.
func (p Pin) PrefersSecond(first, second int) bool {
	if first == second {
		return first != 0
	}
	if p == (Pin{}) || second < p.Programs {
		return false
	}
	return first < p.Programs || second < first
}

// Arguments returns the options with which programs of the given catalog version start the database.
// The version is 0 if it is unknown.
func (p Pin) Arguments(programs int) ([]string, error) {
	switch {
	case p == Pin{}:
		return nil, nil
	case programs != 0 && programs < p.Programs:
		return nil, fmt.Errorf("the database needs programs with catalog version %d, but the installed ones have %d; set server.programs to the upgraded release",
			p.Programs, programs)
	}
	return []string{"-u", strconv.Itoa(p.Working)}, nil
}

// ModeParameter is the server parameter that admits upgrade scripts.
const ModeParameter = "upgrade_mode"

// Mode returns the value of [ModeParameter].
func (p Pin) Mode() string {
	if p.Upgrading {
		return "2" // a grey upgrade
	}
	return "0"
}
