// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// PassFile is the libpq password file with the password of the replication role.
type PassFile struct {
	dir        *pgdata.Dir
	path, user string
	configured func() string // a function, so that printing a PassFile does not reveal the password

	mu   sync.Mutex // serializes writes of the file
	last string     // the configured password at the last call of Password
}

// NewPassFile returns the password file at path. If password is empty, the password is read from
// the file.
func NewPassFile(dir *pgdata.Dir, path, user, password string) *PassFile {
	return &PassFile{dir: dir, path: path, user: user, configured: func() string { return password }}
}

// Follow makes the password that of a function. Call it before the first use.
func (p *PassFile) Follow(password func() string) { p.configured = password }

// Password returns the password of the replication role and ensures that it is in the password
// file. If create is set and there is no password, it generates one.
func (p *PassFile) Password(create bool) (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	file, user := p.path, p.user
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("password file: %w", err)
	}
	known, found := PassFileEntry(string(text), user)
	want := p.configured()
	p.last = want
	switch {
	case want == "" && found:
		return known, p.dir.CheckPassFile(file)
	case want == "" && !create:
		return "", fmt.Errorf("password file %s: no password for role %s: set Replication.Password, or copy the file from the member that created the database",
			file, user)
	case want == "":
		want = rand.Text()
	case found && known == want:
		return want, p.dir.CheckPassFile(file)
	}
	if err := p.dir.MakeRunDir(); err != nil {
		return "", err
	}
	line := "*:*:*:" + EscapePass(user) + ":" + EscapePass(want) + "\n"
	if err := p.dir.WritePath(file, WithPassLine(string(text), user, line)); err != nil {
		return "", fmt.Errorf("password file: %w", err)
	}
	return want, nil
}

// Refresh rewrites a password file that is in use, if the password has changed. The WAL receiver
// reads the file when it reconnects.
func (p *PassFile) Refresh() {
	if !p.mu.TryLock() {
		return
	}
	changed := p.last != "" && p.last != p.configured()
	p.mu.Unlock()
	if changed {
		_, _ = p.Password(false) // the next login writes the file again, and reports the error
	}
}

// EscapePass escapes a field of a password file.
func EscapePass(s string) string { return strings.NewReplacer(`\`, `\\`, `:`, `\:`).Replace(s) }

// PassFileEntry returns the given user's password from the password file entry that matches all
// hosts, ports and databases.
func PassFileEntry(text, user string) (string, bool) {
	for line := range strings.Lines(text) {
		f := pgformat.PassFields(strings.TrimRight(line, "\r\n"))
		if len(f) == 5 && f[0] == "*" && f[1] == "*" && f[2] == "*" && f[3] == user {
			return f[4], true
		}
	}
	return "", false
}

// WithPassLine replaces the password file entry that PassFileEntry would find with the given line.
func WithPassLine(text, user, line string) string {
	var b strings.Builder
	for l := range strings.Lines(text) {
		if _, ours := PassFileEntry(l, user); !ours {
			b.WriteString(strings.TrimRight(l, "\r\n") + "\n")
		}
	}
	return b.String() + line
}
