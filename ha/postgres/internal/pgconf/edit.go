// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/internal/format/hba"
)

// IncludeLine makes postgresql.conf include the managed file.
const IncludeLine = "include_if_exists = '" + pgdata.ManagedFile + "'"

// WithInclude returns the text of postgresql.conf with the engine's include line at the end, so
// that the managed settings override the rest of the file.
func WithInclude(text string) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	lines = slices.DeleteFunc(lines, func(l string) bool { return strings.TrimSpace(l) == IncludeLine })
	return strings.TrimLeft(strings.Join(lines, "\n")+"\n"+IncludeLine+"\n", "\n")
}

// WithoutSettings removes the lines that set a parameter managed by the engine. It returns the
// remaining text and the removed names.
func WithoutSettings(text string, managed func(name string) bool) (string, []string) {
	var kept, gone []string
	for _, line := range strings.Split(text, "\n") {
		if name, _, err := parseLine(line); err == nil && name != "" && managed(name) {
			gone = append(gone, name)
			continue
		}
		kept = append(kept, line)
	}
	return strings.Join(kept, "\n"), gone
}

const (
	blockBegin = "# BEGIN gausskit: written by the member's manager, changes are lost"
	blockEnd   = "# END gausskit"
)

// WithBlock returns text with the engine's block at the top, replacing any earlier block. The block
// goes first because the server uses the first matching line of pg_hba.conf and pg_ident.conf.
func WithBlock(text string, lines []string) string {
	var rest []string
	inside := false
	for _, line := range strings.Split(text, "\n") {
		switch {
		case line == blockBegin:
			inside = true
		case line == blockEnd && inside:
			inside = false
		case !inside:
			rest = append(rest, line)
		}
	}
	block := append(append([]string{blockBegin}, lines...), blockEnd)
	return strings.Join(append(block, rest...), "\n")
}

// fileEdit adds the engine's section to one of the user's files.
type fileEdit struct {
	file string
	edit func(string) string
}

func (cf *Files) fileEdits() []fileEdit {
	return []fileEdit{
		{MainFile, WithInclude},
		{"pg_hba.conf", func(t string) string { return WithBlock(t, cf.hbaLines()) }},
		{"pg_ident.conf", func(t string) string { return WithBlock(t, cf.identLines()) }},
	}
}

// EditFiles adds the include line and the engine's rules to the user's files.
func (cf *Files) EditFiles() error {
	for _, ed := range cf.fileEdits() {
		if err := cf.EditFile(ed.file, ed.edit); err != nil {
			return err
		}
	}
	return nil
}

// EditFile rewrites a file of the data directory if the edit function changes its text.
func (cf *Files) EditFile(name string, edit func(string) string) error {
	old, err := cf.dir.ReadFile(cf.dir.Path(name))
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}
	if text := edit(string(old)); text != string(old) {
		return cf.dir.Write(name, text)
	}
	return nil
}

// WriteRules writes the current rules to pg_hba.conf.
func (cf *Files) WriteRules() error {
	return cf.EditFile("pg_hba.conf", func(t string) string { return WithBlock(t, cf.hbaLines()) })
}

var localReplicationRule = regexp.MustCompile(`(?m)^local +replication +all +peer$`) // read-only

// AdmitLocalBackups lets the server's user run pg_basebackup on a new database. The rule that initdb writes
// does so only if that user has the superuser's name. The new rule stays outside the engine's block, where
// it would override the administrator's rules.
func (cf *Files) AdmitLocalBackups() error {
	if cf.dir.UserName == cf.superuser {
		return nil
	}
	return cf.EditFile("pg_hba.conf", func(text string) string {
		return localReplicationRule.ReplaceAllStringFunc(text, func(rule string) string {
			return fmt.Sprintf("local replication %s peer map=gausskit\n%s", cf.superuser, rule)
		})
	})
}

// hbaLines returns the pg_hba.conf rules for the manager, the members and clients.
func (cf *Files) hbaLines() []string {
	tls, _ := guc.Bool(cmp.Or(cf.AutoSetting("ssl"), cf.Setting("ssl")))
	return slices.Concat(cf.memberRules(tls), cf.Access())
}

// identLines returns the pg_ident.conf lines that map root and the server's user to the superuser
// on the Unix socket.
func (cf *Files) identLines() []string {
	lines := []string{fmt.Sprintf("gausskit root %s", cf.superuser)}
	if cf.dir.UserName != "root" {
		lines = append(lines, fmt.Sprintf("gausskit %s %s", cf.dir.UserName, cf.superuser))
	}
	return lines
}

// Stamp returns a value that changes whenever one of the files that the engine edits is modified.
func (cf *Files) Stamp() string {
	var b strings.Builder
	for _, name := range []string{MainFile, AutoFile, pgdata.ManagedFile, "pg_hba.conf", "pg_ident.conf"} {
		if info, err := os.Stat(cf.dir.Path(name)); err == nil {
			fmt.Fprintln(&b, name, info.Size(), info.ModTime().UnixNano())
		}
	}
	return b.String()
}

// CheckRule returns an error if a pg_hba.conf rule is malformed. Such a rule would prevent a server
// from starting, and would make a running server keep its old rules at a reload.
func CheckRule(rule string) error {
	fields, _ := hba.Split(rule) // the server accepts misplaced commas and quotes
	least := 5
	if len(fields) > 0 && fields[0].Text() == "local" {
		least = 4
	}
	switch {
	case strings.ContainsAny(rule, "\x00\n\r"):
		return fmt.Errorf("%q: contains a newline or NUL byte", rule)
	case len(fields) == 0 || !slices.Contains(connectionTypes[:], fields[0].Text()):
		return fmt.Errorf("%q: want a rule of pg_hba.conf that begins with %s", rule, strings.Join(connectionTypes[:], ", "))
	case len(fields) < least:
		return fmt.Errorf("%q: want type, database, user, address (except for type local) and method", rule)
	}
	return nil
}

// This file controls access: members connect as the replication role, clients connect under the
// rules in Config.Access, and Config.Setup creates further roles and databases.

// connectionTypes lists the connection types that can start a pg_hba.conf rule.
var connectionTypes = [...]string{"local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"} // read-only

// Damaged returns the names of the files that no longer contain the engine's settings. It takes the
// expected text of the managed file and the value of synchronous_standby_names.
func (cf *Files) Damaged(managed, syncNames string) (files []string) {
	level := cf.settingIn(SyncCommit, MainFile)
	for _, ed := range append(cf.fileEdits(),
		fileEdit{pgdata.ManagedFile, func(string) string { return managed }},
		fileEdit{AutoFile, func(t string) string { return withPins(t, syncNames, level) }},
	) {
		old, err := cf.dir.ReadFile(cf.dir.Path(ed.file))
		if (err == nil || errors.Is(err, fs.ErrNotExist)) && ed.edit(string(old)) != string(old) {
			files = append(files, ed.file)
		}
	}
	return files
}
