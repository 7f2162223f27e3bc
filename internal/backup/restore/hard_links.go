// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/posix"
)

func isHardLink(info fs.FileInfo) bool {
	st, ok := posix.StatOf(info)
	return ok && info.Mode().IsRegular() && st.Links > 1
}

// copyHardLinks replaces each restored hard link with a copy, because the server would otherwise write to the backup.
func (j *Job) copyHardLinks(ctx context.Context) error {
	linked, err := j.linkedPaths()
	if err != nil {
		return err
	}
	announced := false
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil // the server reports a directory that it needs and cannot read
		}
		if info, err := entry.Info(); err != nil || !isHardLink(info) {
			return ctx.Err()
		}
		if !announced {
			j.begin("replacing hard links with copies, so that the backup stays unchanged")
			announced = true
		}
		// The server's user controls these paths, so the copy runs with its privileges.
		const script = `cp -p "$0" "$0.gausskit" && mv -f "$0.gausskit" "$0"`
		if _, err := (command.Cmd{Path: "/bin/sh", Args: []string{"-c", script, path}, Env: j.Environment, User: j.Account.User}).Run(ctx); err != nil {
			return fmt.Errorf("cannot replace the hard link %s with a copy: %w", path, err)
		}
		return nil
	}
	for _, dir := range append([]string{j.DataDir}, linked...) {
		dir, err := filepath.EvalSymlinks(dir)
		if err == nil {
			err = filepath.WalkDir(dir, visit)
		}
		if err != nil && !os.IsNotExist(err) { // the server reports a missing directory
			return err
		}
	}
	return nil
}
