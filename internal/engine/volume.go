// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// ErrNotMounted means that the volume that holds the data is not mounted.
var ErrNotMounted = errors.New("the volume of the data directory is not mounted")

// Volume distinguishes an empty data directory from one whose volume is not mounted, as can happen
// after a reboot. The latter must not be treated as a member without data: a full copy would fill
// the system disk and hide the data that still exists.
type Volume struct {
	DataDir string
	// Note is a marker file outside the data directory. It exists while the data directory is a
	// mount point.
	Note  string
	Owner atomicfile.Owner
}

// own reports whether the data directory is a mount point.
func (v Volume) own() (bool, error) {
	dir, err := deviceOf(v.DataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	parent, perr := deviceOf(filepath.Dir(v.DataDir))
	return dir != parent, errors.Join(err, perr)
}

func deviceOf(path string) (uint64, error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	st, ok := posix.StatOf(info)
	if !ok {
		return 0, nil
	}
	return st.Device, nil
}

// Remember creates the marker if a running server's data directory is a mount point. It removes the
// marker if the data has moved off the mount point.
func (v Volume) Remember() error {
	own, err := v.own()
	noted, nerr := Exists(v.Note)
	if err = errors.Join(err, nerr); err != nil || own == noted {
		return err
	}
	if !own {
		return atomicfile.Remove(v.Note)
	}
	return atomicfile.Write(v.Note, []byte("The data directory is a mount point. Remove this file if it is to be one no more.\n"), 0o600, v.Owner)
}

// Missing is called for an empty data directory. It returns ErrNotMounted if the directory used to
// be a mount point and no longer is, or if it lies on a file system of /etc/fstab that is not mounted.
func (v Volume) Missing() error {
	fstab, _ := os.ReadFile(configuredMounts) // optional
	if mounted, err := os.ReadFile(mountTable); err == nil {
		if point := AwaitedMount(v.DataDir, string(fstab), string(mounted)); point != "" {
			return fmt.Errorf("%w: %s (if it is no longer used, remove it from %s)", ErrNotMounted, point, configuredMounts)
		}
	}
	if noted, err := Exists(v.Note); err != nil || !noted {
		return err
	}
	if own, err := v.own(); err != nil || own {
		return err
	}
	return fmt.Errorf("%w: %s (if the directory is no longer a mount point, remove %s)", ErrNotMounted, v.DataDir, v.Note)
}
