// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// OriginFile is the name of the file with an [Origin]. In a data directory, it becomes part of the backups. In a
// run directory, it holds the values of a restored backup until the cluster has them.
const OriginFile = "gausskit.backup.json"

// Origin describes the cluster that takes a backup.
type Origin struct {
	Archive    string            `json:"archive"`
	Parameters map[string]string `json:"parameters,omitempty"`
	Access     []string          `json:"access,omitempty"`
}

// ReplayParameters returns the names of the parameters that the replay of a database's WAL can depend on.
func ReplayParameters() []string {
	return []string{"max_locks_per_transaction", "max_prepared_transactions", "shared_preload_libraries"}
}

// ReadOrigin reads [OriginFile] in a directory. The result is zero if there is none.
func ReadOrigin(dir string) (o Origin, err error) {
	path := filepath.Join(dir, OriginFile)
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Origin{}, fmt.Errorf("cannot read %s: %w", path, err)
	}
	return o, nil
}

// Write replaces [OriginFile] in a directory, unless it is current.
func (o Origin) Write(dir string, owner atomicfile.Owner) error {
	path := filepath.Join(dir, OriginFile)
	text, err := json.Marshal(o)
	if old, _ := os.ReadFile(path); err != nil || string(old) == string(text) { // an unreadable file is replaced
		return err
	}
	return atomicfile.Write(path, text, 0o600, owner)
}

// withOrigin calls finish while the source's [ReplayParameters] are the server's defaults, and then saves the
// backup's [Origin] in the run directory. It only calls finish for a restore with the user's own command.
func (j *Job) withOrigin(ctx context.Context, finish func(context.Context) error) error {
	if j.chosen == nil {
		return finish(ctx)
	}
	o, err := ReadOrigin(j.DataDir)
	if err != nil {
		return err
	} else if o.Archive == "" {
		return finish(ctx)
	}
	var lines []string
	for _, name := range ReplayParameters() {
		if value := o.Parameters[name]; value != "" {
			lines = append(lines, name+" = "+quote.Setting(strings.ReplaceAll(value, "\n", " "))+" # for the restore\n")
		}
	}
	file := filepath.Join(j.DataDir, "postgresql.conf")
	text, _ := os.ReadFile(file) // Debian keeps it elsewhere
	if err := j.write(file, strings.Join(lines, "")+string(text)); err != nil {
		return err
	}
	if err := finish(ctx); err != nil {
		return err
	}
	if err := o.Write(j.RunDir, j.Account.Owner); err != nil {
		return err
	}
	return atomicfile.Edit(file, func(text string) (string, error) {
		for _, line := range lines {
			text = strings.Replace(text, line, "", 1)
		}
		return text, nil
	})
}
