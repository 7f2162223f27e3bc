// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package rotation changes the replication password of a running cluster.
//
// Each member keeps a [Ring] with the configured password and the earlier ones, and uses the one that
// the database has. Each member also publishes a fingerprint of its configured password in the store.
// The primary's [Agent] changes the role when all running members have the same one as itself.
package rotation

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// maxPasswords bounds a ring, and so the failed logins that a member can cause.
const maxPasswords = 3

// Ring holds the passwords that a member knows. It is safe for concurrent use.
type Ring struct {
	path  string
	owner atomicfile.Owner

	mu    sync.Mutex
	keys  keys
	saved string
}

// keys is the content of a ring's file.
type keys struct {
	// Known starts with the configured password, followed by earlier ones.
	Known []string `json:"known"`
	// InUse is the one that the database is believed to have.
	InUse string `json:"inUse"`
}

// OpenRing returns the ring that is saved at path, with the configured password added. A missing or
// damaged file counts as empty.
func OpenRing(path string, owner atomicfile.Owner, configured string) *Ring {
	r := &Ring{path: path, owner: owner}
	text, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(text, &r.keys) != nil || !slices.Contains(r.keys.Known, r.keys.InUse) {
		r.keys = keys{InUse: configured}
	}
	r.saved = string(text)
	r.Configure(configured)
	return r
}

// String hides the passwords.
func (r *Ring) String() string { return r.path }

// Configure adds a newly configured password. The password in use does not change.
func (r *Ring) Configure(password string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := []string{password}
	for _, p := range slices.Concat([]string{r.keys.InUse}, r.keys.Known) {
		if !slices.Contains(known, p) && len(known) < maxPasswords {
			known = append(known, p)
		}
	}
	r.keys.Known = known
}

// Known returns the configured password, followed by the earlier ones.
func (r *Ring) Known() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.keys.Known)
}

// Choose returns the password to log in with. If a server has rejected that one, pass it as the
// argument: the ring then moves on to the next one, if it has another.
func (r *Ring) Choose(rejected string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if k := &r.keys; rejected == k.InUse {
		k.InUse = k.Known[(slices.Index(k.Known, rejected)+1)%len(k.Known)]
	}
	return r.keys.InUse
}

// use records which password the database has.
func (r *Ring) use(password string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.Contains(r.keys.Known, password) {
		r.keys.InUse = password
	}
}

// keepOnly forgets the earlier passwords, if the given one is still the configured one. It reports
// whether there were any.
func (r *Ring) keepOnly(password string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.keys.Known[0] != password || len(r.keys.Known) == 1 {
		return false
	}
	r.keys = keys{Known: []string{password}, InUse: password}
	return true
}

// save writes the ring if it has changed. It does nothing until the engine has created the directory.
// Only one goroutine may call it.
func (r *Ring) save() error {
	r.mu.Lock()
	text, err := json.Marshal(r.keys)
	r.mu.Unlock()
	if err != nil || string(text) == r.saved {
		return err
	}
	if err = atomicfile.Write(r.path, text, 0o600, r.owner); err == nil {
		r.saved = string(text)
	} else if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
