// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package copycheck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/posix"
)

const (
	// stepEntries is the number of directory entries after which a step ends. It bounds the cost of a rehearsal.
	stepEntries = 5000
	// passInterval is the shortest time between the starts of two periodic passes.
	passInterval = time.Minute
	// keptFindings is the number of findings that each step checks again.
	keptFindings = 16
)

const tablespaceLinks = "pg_tblspc"

// Source describes the files that a server sends for a copy. Names are relative to the data directory, and reach
// tablespaces through their links.
type Source struct {
	DataDir string
	User    *command.User // the server's; nil is the user of this process
	// Skips reports whether the server leaves out an entry and its contents.
	Skips func(name string) bool
	// Rejects returns why a full copy fails because of a readable entry, or "". It may be nil.
	Rejects func(name string, mode fs.FileMode) string
}

// finding is an entry that the server cannot send.
type finding struct {
	name       string
	why        string
	unreadable bool // a rewind fails too
}

// Scanner searches a data directory for entries that its server cannot send. It opens no file, because closing one
// would release this process's locks on it. The zero value is ready to use, and is safe for concurrent use.
type Scanner struct {
	mu       sync.Mutex
	pass     []listing // the rest of the current pass, as a stack
	nextPass time.Time
	found    []finding // sorted by name
}

// listing holds the entries of a directory that a pass has not checked yet.
type listing struct {
	dir   string
	names []string
}

// Step checks the top of the data directory, the earlier findings, and the next part of the other files. It returns an
// error if a full copy would fail.
func (s *Scanner) Step(ctx context.Context, src Source) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checkLikely(ctx, src)
	if len(s.pass) == 0 && !time.Now().Before(s.nextPass) {
		s.pass, s.nextPass = []listing{src.list(".")}, time.Now().Add(passInterval)
	}
	for n := 0; n < stepEntries && len(s.pass) > 0 && ctx.Err() == nil; n++ {
		s.pass = s.advance(ctx, src, s.pass)
	}
	return src.describe(s.found)
}

// Unreadable checks all files, or as many as it can until ctx is done. It returns an error if the server cannot read
// one, so that neither a copy nor a rewind would succeed. Later steps report its findings too.
func (s *Scanner) Unreadable(ctx context.Context, src Source) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checkLikely(ctx, src)
	isUnreadable := func(f finding) bool { return f.unreadable }
	for pass := []listing{src.list(".")}; len(pass) > 0 && ctx.Err() == nil && !slices.ContainsFunc(s.found, isUnreadable); {
		pass = s.advance(ctx, src, pass)
	}
	return src.describe(slices.DeleteFunc(slices.Clone(s.found), func(f finding) bool { return !f.unreadable }))
}

// checkLikely checks the earlier findings, and the top directory, where administrators leave files.
func (s *Scanner) checkLikely(ctx context.Context, src Source) {
	names := src.list(".").names
	for _, f := range s.found {
		names = append(names, f.name)
	}
	s.found = nil
	for _, name := range names {
		s.check(ctx, src, name)
	}
}

// advance checks the next entry of a pass, and returns the rest of the pass.
func (s *Scanner) advance(ctx context.Context, src Source, pass []listing) []listing {
	last := &pass[len(pass)-1]
	if len(last.names) == 0 {
		return slices.Delete(pass, len(pass)-1, len(pass))
	}
	name := path.Join(last.dir, last.names[0])
	last.names = last.names[1:]
	descend := s.check(ctx, src, name)
	if descend {
		return append(pass, src.list(name))
	}
	return pass
}

// check records whether the server can send an entry. The result is true for a directory whose contents it sends.
func (s *Scanner) check(ctx context.Context, src Source, name string) (descend bool) {
	if src.Skips(name) {
		return false
	}
	stat := os.Lstat
	if path.Dir(name) == tablespaceLinks {
		stat = os.Stat
	}
	info, err := stat(src.path(name))
	if err != nil { // the server creates and removes files all the time
		return false
	}
	sent := info.IsDir() || info.Mode().IsRegular()
	if sent && src.denies(ctx, name, info) {
		s.add(finding{name, fmt.Sprintf("the server's user cannot read it (%s)", ownership(info)), true})
		return false
	}
	if src.Rejects != nil {
		if why := src.Rejects(name, info.Mode()); why != "" {
			s.add(finding{name: name, why: why})
		}
	}
	return info.IsDir()
}

func (s *Scanner) add(f finding) {
	if slices.Contains(s.found, f) {
		return
	}
	s.found = append(s.found, f)
	slices.SortFunc(s.found, compareFindings)
	s.found = s.found[:min(len(s.found), keptFindings)]
}

// compareFindings puts unreadable entries first, so that others never displace them.
func compareFindings(a, b finding) int {
	switch {
	case a.unreadable == b.unreadable:
		return strings.Compare(a.name, b.name)
	case a.unreadable:
		return -1
	}
	return 1
}

func (src Source) path(name string) string { return filepath.Join(src.DataDir, name) }

// list returns no names for a directory that has been removed.
func (src Source) list(dir string) listing {
	f, err := posix.OpenDir(src.path(dir))
	if err != nil {
		return listing{}
	}
	defer f.Close()
	names, _ := f.Readdirnames(-1) // the next pass gets the rest
	return listing{dir, names}
}

// denies reports whether the server certainly cannot read an entry. The kernel confirms a denial, because an access
// control list can grant what the mode does not.
func (src Source) denies(ctx context.Context, name string, info fs.FileInfo) bool {
	const read, search = 4, 1
	need := uint32(read)
	if info.IsDir() {
		need |= search
	}
	if src.permissions(info)&need == need {
		return false
	}
	if src.User == nil {
		return errors.Is(posix.Access(src.path(name), need), fs.ErrPermission)
	}
	const script = `[ ! -e "$0" ] || { [ -r "$0" ] && { [ ! -d "$0" ] || [ -x "$0" ]; }; }`
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	_, err := command.Cmd{Path: "/bin/sh", Args: []string{"-c", script, src.path(name)}, User: src.User}.Run(ctx)
	return err != nil // without a shell, the mode decides
}

// permissions returns the three bits of an entry's mode that apply to the server's user. It ignores supplementary
// groups, and leaves them to the kernel.
func (src Source) permissions(info fs.FileInfo) uint32 {
	user := command.User{UID: uint32(os.Getuid()), GID: uint32(os.Getgid())}
	if src.User != nil {
		user = *src.User
	}
	mode := uint32(info.Mode().Perm())
	switch owner := atomicfile.OwnerOf(info); {
	case owner.UID == int(user.UID):
		return mode >> 6
	case owner.GID == int(user.GID):
		return mode >> 3
	}
	return mode
}

func ownership(info fs.FileInfo) string {
	return fmt.Sprintf("owner %d, mode %04o", atomicfile.OwnerOf(info).UID, info.Mode().Perm())
}

// describe returns nil if there are no findings.
func (src Source) describe(found []finding) error {
	if len(found) == 0 {
		return nil
	}
	others := ""
	if len(found) > 1 {
		others = "; other files cannot be copied either, such as " + found[1].name
	}
	return fmt.Errorf("%s cannot be copied to another member: %s%s", src.path(found[0].name), found[0].why, others)
}
