// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A restored cluster inherits archive settings from the backup, and often from a copy of the source
// cluster's member file. There is no way to tell where a shell command writes. So each restore gets
// a new ID, and an archive setting takes effect only if its value contains that ID. A setting that
// was written before the restore cannot contain it.

// IDFile is the file in the data directory that holds the restore ID. Standbys receive it with
// their copy of the database.
const IDFile = "gausskit.restored"

// idLayout formats the UTC time at which a restore began as its ID.
const idLayout = "20060102-150405"

// ID identifies a restore. It is empty for a database that was not restored.
type ID string

// ReadID returns the restore ID of a data directory.
func ReadID(dataDir string) (ID, error) {
	path := filepath.Join(dataDir, IDFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", fmt.Errorf("cannot read the restore ID: %w", err)
	}
	id := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	if _, err := time.Parse(idLayout, id); err != nil {
		return "", fmt.Errorf("%s does not contain a restore ID such as %s; copy the file from another member", path, idLayout)
	}
	return ID(id), nil
}

// Permits reports whether a command or path may be used with this database. A command that names
// [IDFile] derives its destination from the ID, so it can be written before the restore.
func (id ID) Permits(value string) bool {
	return strings.Contains(value, string(id)) || NamesIDFile(value)
}

// NamesIDFile reports whether a command reads [IDFile]. It does not accept the file's name as a directory, or inside a longer name.
func NamesIDFile(value string) bool {
	isSeparator := func(r rune) bool { return strings.ContainsRune(" \t=<()`'\";", r) }
	return slices.ContainsFunc(strings.FieldsFunc(value, isSeparator), func(word string) bool { return word == IDFile || strings.HasSuffix(word, "/"+IDFile) })
}

// Expand replaces "$(cat gausskit.restored)" with the ID, for a command that does not run in the database's directory.
func (id ID) Expand(command string) string {
	return strings.ReplaceAll(command, "$(cat "+IDFile+")", string(id))
}

// ExpandAll applies [ID.Expand] to the arguments of a program.
func (id ID) ExpandAll(args []string) (expanded []string) {
	for _, arg := range args {
		expanded = append(expanded, id.Expand(arg))
	}
	return expanded
}

// Parameters that say where WAL is archived, and parameters that read or clean up an archive.
var (
	writers = [...]string{"archive_command", "archive_dest", "archive_library"}                 // read-only
	readers = [...]string{"restore_command", "archive_cleanup_command", "recovery_end_command"} // read-only
)

// IsArchiveSetting reports whether a server parameter gives access to a WAL archive.
func IsArchiveSetting(name string) bool {
	return name == "archive_mode" || slices.Contains(writers[:], name) || slices.Contains(readers[:], name)
}

// LibraryPrefix returns the prefix of the parameters that belong to an archive_library.
func LibraryPrefix(library string) string {
	return strings.TrimSuffix(filepath.Base(library), ".so") + "."
}

// Ignored returns the names of the parameters that might refer to the source cluster's archive.
func (id ID) Ignored(parameters map[string]string) (names []string) {
	for _, name := range slices.Concat(writers[:], readers[:]) {
		value := parameters[name]
		if name == "archive_library" && value != "" { // a library takes its destination from its own parameters
			prefix := LibraryPrefix(value)
			for option, v := range parameters {
				if strings.HasPrefix(option, prefix) {
					value += " " + v
				}
			}
		}
		if value != "" && !id.Permits(value) {
			names = append(names, name)
		}
	}
	return names
}

// Isolate returns the parameters without those that [ID.Ignored] names. If no destination for WAL
// remains, it also turns archive_mode off, because the server would otherwise keep all its WAL.
func (id ID) Isolate(parameters map[string]string) map[string]string {
	if id == "" {
		return parameters
	}
	kept := map[string]string{}
	maps.Copy(kept, parameters)
	for _, name := range id.Ignored(parameters) {
		delete(kept, name)
	}
	if !slices.ContainsFunc(writers[:], func(name string) bool { return kept[name] != "" }) {
		kept["archive_mode"] = "off"
	}
	return kept
}
