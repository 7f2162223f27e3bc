// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/command"
)

// list returns the paths of the archived segments by name, if the archive is a local directory.
func (s Settings) list() map[string]string {
	if s.Dest == "" {
		return restore.ListDirectories(s.Command)
	}
	found := map[string]string{}
	for _, name := range segments(s.Dest, "") {
		found[name] = filepath.Join(s.Dest, name)
	}
	return found
}

// holds reports whether a listed archive has the segment at path. A primary that fails while it copies a
// segment leaves a short file. The size of a compressed file cannot be checked.
func holds(listed map[string]string, path string) bool {
	name := filepath.Base(path)
	archived, err := os.Stat(listed[name])
	if err != nil || archived.Size() == 0 {
		return false
	}
	own, err := os.Stat(path)
	return archived.Name() != name || (err == nil && own.Size() == archived.Size())
}

// errNotReady means that the archive is expected to accept segments soon, as after a restore, which starts a new one.
var errNotReady = errors.New("the archive is not ready")

// store archives a file as the server would (pgarch.cpp: pgarch_archiveXlog). The server splits the
// command at white space, and runs it without a shell.
func (k *Keeper) store(ctx context.Context, s Settings, path string, primary bool) error {
	const timeout = 5 * time.Minute
	name := filepath.Base(path)
	if s.Dest != "" {
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return atomicfile.Write(filepath.Join(s.Dest, name), content, 0o600, k.Account.Owner)
	}
	if s.Command == "" {
		return errors.New("archiving is turned off; delete the directory if you do not need these segments")
	}
	// The command runs in the data directory. It does not quote %p, so the path leaves out the parent
	// directories, whose names can contain special characters.
	dataDir, derr := filepath.EvalSymlinks(k.DataDir)
	file, ferr := filepath.EvalSymlinks(path)
	relative, err := filepath.Rel(dataDir, file)
	if err := cmp.Or(derr, ferr, err); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	line := strings.NewReplacer("%%", "%", "%f", name, "%p", relative).Replace(s.Command)
	env := append(slices.Clip(k.Environment), fmt.Sprint("GAUSSKIT_ON_PRIMARY=", primary)) // for package archiver, and for the operator's helper
	out, err := command.Cmd{Path: "/usr/bin/env", Args: strings.Fields(line), Dir: dataDir, Env: env, User: k.Account.User}.Run(ctx)
	if err == nil {
		return nil
	}
	failure := errors.New("archive_command failed")
	if exit, ok := errors.AsType[*command.ExitError](err); ok && strconv.Itoa(exit.Code) == restore.ExitArchiveNotReady {
		failure = errNotReady
	}
	return fmt.Errorf("%w: %w: %.200s", failure, err, strings.TrimSpace(string(out.Stderr)))
}
