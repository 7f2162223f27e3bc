// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package atomicfile

import (
	"bytes"
	"errors"
	"os"
)

// ErrChanged means that the file was modified after it was read.
var ErrChanged = errors.New("file was modified concurrently")

// Edit replaces the content of the file at path with the result of the change function, preserving
// its owner and permissions. It writes nothing if the text is unchanged, or if the function returns
// an error; Edit returns that error as is. It also writes nothing if the file was modified in the
// meantime. This check detects writers that do not take the caller's lock, such as an editor. A
// symbolic link at path is replaced, not followed.
func Edit(path string, change func(current string) (string, error)) error {
	before, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text, err := change(string(before))
	if err != nil || text == string(before) {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	now, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if !bytes.Equal(before, now) {
		return ErrChanged
	}
	return Write(path, []byte(text), info.Mode().Perm(), OwnerOf(info))
}
