// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// NoteName is the file in a run directory that holds the note saved by an ha.NoteKeeper.
const NoteName = "note"

// RecordsName is the file in a run directory that holds the cluster records saved by an
// ha.RecordSaver.
const RecordsName = "records.json"

// Note stores a text in a file. Engines use it to implement ha.NoteKeeper and ha.RecordSaver.
type Note struct{ writing sync.Mutex }

// Keep writes text to the file at path, or removes the file if text is empty. It uses the start
// callback to write in the background, so an unresponsive disk cannot block the caller after ctx is
// done. A later write cannot overtake a pending one.
func (n *Note) Keep(ctx context.Context, start func(func()), path, text string, owner atomicfile.Owner) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if !n.writing.TryLock() {
		return errors.New("the previous write has not finished")
	}
	_, err := Outlast(ctx, start, func() (none struct{}, err error) {
		defer n.writing.Unlock()
		if text == "" {
			return none, atomicfile.Remove(path)
		}
		if err := MakeDir(filepath.Dir(path), owner); err != nil {
			return none, err
		}
		return none, atomicfile.Write(path, []byte(text), 0o600, owner)
	})
	return err
}

// ReadNote returns the text at path, or "" if the file does not exist.
func ReadNote(ctx context.Context, path string) (string, error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}
