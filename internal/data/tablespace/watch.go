// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tablespace

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// AlarmShared is the code of the alarm whose text [Watch.Check] returns.
const AlarmShared = "tablespace-shared"

// sharersFile is a file in the run directory. It lists the data directories of the instances that a Watch has found.
const sharersFile = "tablespace-sharers"

// Sharers is like [Users]. It adds the stopped instances that a [Watch] has seen running, for as long as their data
// directories link to dir.
func Sharers(dir, dataDir, runDir string) []Server {
	servers := Users(dir, dataDir)
	text, _ := os.ReadFile(filepath.Join(runDir, sharersFile)) // normally absent
	for line := range strings.Lines(string(text)) {
		other := strings.TrimSuffix(line, "\n")
		links, _ := os.ReadDir(filepath.Join(other, "pg_tblspc")) // the instance may be gone
		linked := slices.ContainsFunc(links, func(link os.DirEntry) bool { return sameFile(filepath.Join(other, "pg_tblspc", link.Name()), dir) })
		if linked && !sameFile(other, dataDir) {
			servers = append(servers, Server{DataDir: other, Path: other})
		}
	}
	return servers
}

func sameFile(a, b string) bool {
	first, ferr := os.Stat(a)
	second, serr := os.Stat(b)
	return ferr == nil && serr == nil && os.SameFile(first, second)
}

// Watch finds other instances that keep their relations among a member's. Files with the same name are then one
// file, and nothing can tell afterwards whose pages it has. The zero value is ready to use.
type Watch struct {
	mu   sync.Mutex
	next time.Time
	text string
}

// Instance describes the member that a Watch protects.
type Instance struct {
	DataDir, RunDir string
	Owner           atomicfile.Owner
	Spaces          []string // the directories of its tablespaces
	// Collides reports whether another instance uses the same subdirectory of a tablespace.
	Collides func(Server) bool
}

// Check returns the text of the alarm, or "". It scans the processes at most every few seconds, and records the
// instances for [Sharers].
func (w *Watch) Check(in Instance) string {
	const interval = 10 * time.Second
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(in.Spaces) == 0 {
		return ""
	}
	if time.Now().Before(w.next) {
		return w.text
	}
	w.next, w.text = time.Now().Add(interval), ""
	var others []string
	for _, dir := range in.Spaces {
		for _, s := range Sharers(dir, in.DataDir, in.RunDir) {
			if in.isRival(s) {
				others = append(others, s.DataDir)
				w.text = fmt.Sprintf("the tablespace in %s is shared with the instance in %s, so they can overwrite each other's tables", dir, s.DataDir)
			}
		}
	}
	if err := in.record(others); err != nil && w.text != "" {
		w.text += "; " + err.Error()
	}
	return w.text
}

// isRival excludes the manager's temporary servers, and other processes that work in a copy of the data directory.
func (in Instance) isRival(s Server) bool {
	if engine.Within(in.DataDir, s.DataDir) || engine.Within(in.RunDir, s.DataDir) {
		return false
	}
	_, err := os.Stat(filepath.Join(s.Path, "postmaster.pid"))
	return (err == nil || s.Path == s.DataDir) && in.Collides(s) // the paths are equal for a recorded instance
}

// record adds to sharersFile. It removes no entry, because an instance's volume may be unmounted only for a while.
func (in Instance) record(others []string) error {
	path := filepath.Join(in.RunDir, sharersFile)
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	text := string(old)
	for _, other := range others {
		if !strings.Contains("\n"+text, "\n"+other+"\n") {
			text += other + "\n"
		}
	}
	if text == string(old) {
		return nil
	}
	return atomicfile.Write(path, []byte(text), 0o600, in.Owner)
}
