// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archiver

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// BriefRequests are the options with which a small request of rclone fails within seconds.
const BriefRequests = "--contimeout=5s --timeout=15s --low-level-retries=2 --retries=1"

// bucket is a [place] with these objects:
//
//	wal/ARCHIVE/GROUP/SEGMENT/NUMBER-TERM-CHECKSUM.gz
//	terms/ARCHIVE/TERM
//	replaced/ARCHIVE-SEGMENT-CHECKSUM.gz
//
// Not every S3 server can create an object only if it is absent, so none is ever replaced. A segment gets a version
// with the next number instead, and the last version counts. If two primaries choose the same number at once, the term decides.
type bucket struct {
	segment
	Settings

	sum  string // of the content; set by add
	last string // the version that add has found
}

func (b *bucket) termsDir() string { return b.Home + "/terms/" + b.archive }

func (b *bucket) versionsDir() string {
	return fmt.Sprintf("%s/wal/%s/%.16s/%s/", b.Home, b.archive, b.name, b.name)
}

func (*bucket) prepare() error { return nil }

func (b *bucket) recordTerm() error {
	object, note := fmt.Sprint(b.termsDir(), "/", b.term), filepath.Join(b.RunDir, TermFile)
	if recorded, _ := os.ReadFile(note); string(recorded) == object+"\n" { // without the note, the term is uploaded again
		return nil
	}
	if err := b.upload(object, []byte("\n")); err != nil {
		return err
	}
	return os.WriteFile(note, []byte(object+"\n"), 0o600)
}

func (b *bucket) add() (differs bool, err error) {
	b.sum = fmt.Sprintf("%.16x", sha256.Sum256(b.content))
	versions, err := b.list(b.versionsDir())
	switch {
	case err != nil:
		return false, err
	case len(versions) == 0:
		return false, b.replace()
	}
	b.last = slices.Max(versions)
	return !strings.HasSuffix(b.last, "-"+b.sum+".gz"), nil
}

func (b *bucket) terms() (names []string, location string, err error) {
	names, err = b.list(b.termsDir() + "/")
	return names, "s3://" + strings.TrimPrefix(b.termsDir(), ":s3:"), err
}

func (b *bucket) replace() error {
	version, err := nextVersion(b.last, b.term, b.sum)
	if err != nil {
		return err
	}
	return b.upload(b.versionsDir()+version, b.packed())
}

func (b *bucket) setAside() error {
	return b.upload(fmt.Sprintf("%s/replaced/%s-%s-%s.gz", b.Home, b.archive, b.name, b.sum), b.packed())
}

// list returns the names in a directory. A missing one is empty.
func (b *bucket) list(dir string) ([]string, error) {
	out, err := b.rclone(nil, "lsf", dir)
	return strings.FieldsFunc(string(out), func(c rune) bool { return c == '\n' }), err
}

// upload stores an object. rclone sends a checksum only for a complete file. That file has no name, so a killed process leaves nothing.
func (b *bucket) upload(object string, content []byte) error {
	f, err := os.CreateTemp(b.RunDir, "upload.*")
	if err != nil {
		return err
	}
	defer f.Close()
	if err := os.Remove(f.Name()); err != nil {
		return err
	}
	if _, err := f.Write(content); err != nil {
		return err
	}
	_, err = b.rclone([]*os.File{f}, "copyto", "--copy-links", "--no-check-dest", "/dev/fd/3", object)
	return err
}

// rclone runs that program in this process group, so that the server's signals reach it. An error has its log.
func (b *bucket) rclone(files []*os.File, args ...string) ([]byte, error) {
	cmd := exec.Command(b.Rclone, append(args, strings.Fields(BriefRequests)...)...)
	cmd.ExtraFiles = files
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
		return nil, errors.New(strings.TrimSpace(string(exit.Stderr)))
	}
	return out, err
}
