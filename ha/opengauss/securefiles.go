// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// secureDir is the subdirectory of a member's data that holds the files for streaming disaster
// recovery, mainly the keys.
const secureDir = "gs_secure_files"

// SecureFilesOptions selects the source of the secure files.
type SecureFilesOptions struct {
	// Remote is a connection string for [gausspgx.ParseConfig], without the password. It gives the
	// host and port of a member of the other cluster, the user and sslmode. The port is the
	// replication port, which is the SQL port plus one. That member's pg_hba.conf needs a rule for
	// the database "replication"; a rule for "all" is not enough.
	Remote   string
	Password Secret
}

// CopySecureFiles fetches gs_secure_files from a member of another cluster and replaces this
// member's copy. It is equivalent to "gs_ctl build -b copy_secure_files" but avoids gs_ctl, which
// accepts the password only on its command line. The servers on both sides keep running. Nothing is
// replaced if the transfer fails or there is nothing to copy.
func (n *Native) CopySecureFiles(ctx context.Context, o SecureFilesOptions) error {
	const what = "opengauss: copy secure files: %w"
	lock, err := lockCtl(n.dataDir, n.owner, CommandBuild)
	if err != nil {
		return fmt.Errorf(what, err)
	}
	defer lock.Close()
	files, err := fetchSecureFiles(ctx, o)
	if err != nil {
		return fmt.Errorf(what, err)
	}
	if len(files) == 0 {
		return fmt.Errorf(what, errors.New("the other member has no secure files"))
	}
	if err := replaceDir(filepath.Join(n.dataDir, secureDir), files, n.owner); err != nil {
		return fmt.Errorf(what, err)
	}
	return nil
}

// fetchSecureFiles requests the files over a replication connection, as gs_ctl does (backup.cpp,
// CopySecureFilesMain).
func fetchSecureFiles(ctx context.Context, o SecureFilesOptions) ([]sentFile, error) {
	cfg, err := gausspgx.ParseConfig(o.Remote)
	if err != nil {
		return nil, err
	}
	cfg.Password = cmp.Or(string(o.Password), cfg.Password)
	cfg.Database = "replication"
	cfg.RuntimeParams["replication"] = "true"
	conn, err := pgconn.ConnectConfig(ctx, &cfg.Config)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	conn.Frontend().SendQuery(&pgproto3.Query{String: "BASE_BACKUP LABEL 'gausskit copy secure files' copysecurefile"})
	if err := conn.Frontend().Flush(); err != nil {
		return nil, err
	}
	var s sentFiles
	for {
		msg, err := conn.ReceiveMessage(ctx)
		if err != nil {
			return nil, err
		}
		switch m := msg.(type) {
		case *pgproto3.ErrorResponse:
			return nil, pgconn.ErrorResponseToPgError(m)
		case *pgproto3.CopyData:
			if err := s.take(m.Data); err != nil {
				return nil, err
			}
		case *pgproto3.CopyDone:
			return s.files, s.end()
		case *pgproto3.ReadyForQuery:
			return nil, fmt.Errorf("%w: the server sent no files", ErrFormat)
		}
	}
}

// sentFile is a file as a server's backup sends it.
type sentFile struct {
	name string // relative to gs_secure_files, with slashes
	data []byte
}

// sentFiles parses the blocks in which the server sends its secure files (basebackup.cpp,
// _tarWriteHeader and sendFile). Each file has a header block with name, mode, size and type, then
// its content, and then a separate block that pads it to a multiple of 512 bytes.
type sentFiles struct {
	files   []sentFile
	left    int // bytes remaining in the current file
	padding int
	total   int
}

const (
	sentNameSize = 1024
	sentSizeAt   = 1048
	sentKindAt   = 1080
	maxSent      = 16 << 20 // far more than the keys and a few lines of text need
)

func (s *sentFiles) take(block []byte) error {
	switch {
	case s.left > 0:
		if len(block) > s.left {
			return fmt.Errorf("%w: received a block of %d bytes, but only %d remain in the file", ErrFormat, len(block), s.left)
		}
		f := &s.files[len(s.files)-1]
		f.data = append(f.data, block...)
		s.left -= len(block)
		return nil
	case s.padding > 0:
		if len(block) != s.padding {
			return fmt.Errorf("%w: a file has %d bytes of padding, want %d", ErrFormat, len(block), s.padding)
		}
		s.padding = 0
		return nil
	case len(block) <= sentKindAt:
		return fmt.Errorf("%w: a file header has %d bytes", ErrFormat, len(block))
	}
	return s.begin(block)
}

// begin parses the header of a file or directory.
func (s *sentFiles) begin(head []byte) error {
	raw, _, _ := bytes.Cut(head[:sentNameSize], []byte{0})
	name, ok := strings.CutPrefix(string(raw), secureDir+"/")
	if !ok || !filepath.IsLocal(strings.TrimSuffix(name, "/")) {
		return fmt.Errorf("%w: file %q is outside %s", ErrFormat, raw, secureDir)
	}
	if strings.HasSuffix(name, "/") {
		if head[sentKindAt] != '5' {
			return fmt.Errorf("%w: %q is not a directory", ErrFormat, raw)
		}
		return nil // directories are created along with their files
	}
	digits, _, _ := bytes.Cut(head[sentSizeAt:sentKindAt], []byte{0})
	size, err := strconv.ParseUint(strings.TrimSpace(string(digits)), 8, 31)
	if err != nil {
		return fmt.Errorf("%w: size %q of %q: want an octal number", ErrFormat, digits, raw)
	}
	s.total += int(size)
	if s.total > maxSent {
		return fmt.Errorf("%w: more than %d bytes of secure files", ErrFormat, maxSent)
	}
	const block = 512
	s.left, s.padding = int(size), (block-int(size)%block)%block
	s.files = append(s.files, sentFile{name: name})
	return nil
}

func (s *sentFiles) end() error {
	if s.left > 0 || s.padding > 0 {
		return fmt.Errorf("%w: the stream ends in the middle of a file", ErrFormat)
	}
	return nil
}

// replaceDir replaces path with a directory that has these files. The old directory is removed once
// the new one is complete.
func replaceDir(path string, files []sentFile, owner atomicfile.Owner) error {
	fresh, old := path+".new", path+".old"
	if err := os.RemoveAll(fresh); err != nil {
		return err
	}
	if err := os.RemoveAll(old); err != nil {
		return err
	}
	makeDir := func(dir string) error {
		if err := os.MkdirAll(dir, 0o700); err != nil || !owner.Set {
			return err
		}
		return os.Chown(dir, owner.UID, owner.GID)
	}
	if err := makeDir(fresh); err != nil {
		return err
	}
	for _, f := range files {
		to := filepath.Join(fresh, filepath.FromSlash(f.name))
		if err := makeDir(filepath.Dir(to)); err != nil {
			return err
		}
		if err := atomicfile.Write(to, f.data, 0o600, owner); err != nil {
			return err
		}
	}
	if err := os.Rename(path, old); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := os.Rename(fresh, path); err != nil {
		return errors.Join(err, os.Rename(old, path))
	}
	if err := atomicfile.SyncDir(filepath.Dir(path)); err != nil {
		return err
	}
	return os.RemoveAll(old)
}
