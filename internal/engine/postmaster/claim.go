// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// ErrHeld means that another process holds the lock.
var ErrHeld = errors.New("held by another process")

// Claim is a file lock that the operating system releases when this process exits. The zero Claim
// is not held.
type Claim struct {
	mu struct {
		sync.Mutex
		file *os.File
		id   string
	}
}

// Take locks the file at path, creating it with the given owner. It returns an ID that is unique
// across machines. The ID combines the machine ID, the file's device and inode, and a random token
// in the file, so it differs on a cloned machine or a copied disk. Taking a claim that is already
// held by c is not an error.
func (c *Claim) Take(ctx context.Context, path string, owner atomicfile.Owner) (string, error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.file != nil {
		return c.mu.id, nil
	}
	f, err := posix.OpenNoFollow(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return "", err
	}
	id, err := lockFile(f, owner)
	if err != nil {
		return "", errors.Join(err, f.Close())
	}
	c.mu.file, c.mu.id = f, id
	return id, nil
}

// Release releases the lock. It does nothing if the lock is not held.
func (c *Claim) Release() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.file == nil {
		return nil
	}
	err := c.mu.file.Close()
	c.mu.file, c.mu.id = nil, ""
	return err
}

func lockFile(f *os.File, owner atomicfile.Owner) (string, error) {
	if owner.Set {
		if err := f.Chown(owner.UID, owner.GID); err != nil {
			return "", err
		}
	}
	err := filelock.Try(f)
	if errors.Is(err, filelock.ErrHeld) {
		return "", fmt.Errorf("%w (lock on %s)", ErrHeld, f.Name())
	}
	if err != nil {
		return "", err
	}
	word, err := claimWord(f)
	if err != nil {
		return "", err
	}
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	machine, err := machineID()
	if err != nil {
		return "", err
	}
	st, ok := posix.StatOf(info)
	if !ok {
		return "", errors.ErrUnsupported
	}
	return fmt.Sprintf("%s/%d/%d/%s", machine, st.Device, st.Inode, word), nil
}

// claimWord returns the token in the file, generating one if the file is empty.
func claimWord(f *os.File) (string, error) {
	buf := make([]byte, 64)
	n, err := f.ReadAt(buf, 0)
	word := strings.TrimSpace(string(buf[:n]))
	if word != "" {
		return word, nil
	}
	_ = err // reading an empty file returns EOF, which is expected
	word = rand.Text()
	if _, err := f.WriteAt([]byte(word+"\n"), 0); err != nil {
		return "", err
	}
	return word, f.Sync()
}

// machineID returns an identifier for this machine.
func machineID() (string, error) {
	for _, path := range []string{"/etc/machine-id", "/var/lib/dbus/machine-id"} {
		text, err := os.ReadFile(path)
		if id := strings.TrimSpace(string(text)); err == nil && id != "" {
			return id, nil
		}
	}
	return os.Hostname()
}
