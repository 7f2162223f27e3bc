// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
)

// State is the recorded state of a step.
type State string

// The states. A step that is absent from a Progress has not been started.
const (
	StateBegun   State = "begun"   // started; the outcome is unknown
	StateDone    State = "done"    // completed, and verified if the step has postconditions
	StateUndoing State = "undoing" // being undone
)

// Record is the saved state of one step.
type Record struct {
	State State     `json:"state"`
	At    time.Time `json:"at"`              // when the state was recorded, by the runner's clock
	Found bool      `json:"found,omitempty"` // the step never ran because its postconditions already held
}

// Progress is the saved state of a plan.
type Progress struct {
	Plan        string            `json:"plan"` // the plan's name
	Fingerprint string            `json:"fingerprint"`
	Steps       map[string]Record `json:"steps"` // keyed by step name
	// Saved is incremented on every save, so it shows which of two copies is newer. Earlier
	// versions of this package wrote neither this field nor the Ended field, so it is 0 in their
	// records.
	Saved uint64 `json:"saved,omitempty"`
	Ended bool   `json:"ended,omitempty"` // all steps of the plan are done
	// Outline is a second fingerprint, which leaves out descriptions, and Version is Plan.Version.
	// Both are empty if the plan has no version, and in the records of earlier releases.
	Outline string `json:"outline,omitempty"`
	Version string `json:"version,omitempty"`
}

// Store persists the progress of one plan.
type Store interface {
	// Lock prevents others from running the plan until unlock is called or this process exits. The
	// error matches ErrBusy if the lock is already held.
	Lock(ctx context.Context) (unlock func() error, err error)
	// Load returns the last saved progress, or the zero Progress if there is none.
	Load(ctx context.Context) (Progress, error)
	// Save replaces the saved progress with p, atomically and durably.
	Save(ctx context.Context, p Progress) error
}

// ErrBusy means that another process is running the plan.
var ErrBusy = errors.New("plan: another process is running the plan")

// lockTimeout is how long Lock waits for the lock.
const lockTimeout = 300 * time.Millisecond

// FileStore saves progress in the file at Path, which is replaced atomically. For locking it uses a
// second file, with the suffix ".lock". Neither file contains secrets.
type FileStore struct{ Path string }

// Lock implements [Store].
func (f FileStore) Lock(ctx context.Context) (func() error, error) {
	lock, err := os.OpenFile(f.Path+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("plan: cannot lock progress: %w", err)
	}
	// A newly forked child of this process can still hold the lock of an earlier run. The child
	// releases the lock when it calls exec, so wait briefly.
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	if err := filelock.Wait(ctx, lock); err != nil {
		err = errors.Join(err, lock.Close())
		if errors.Is(err, filelock.ErrHeld) {
			return nil, fmt.Errorf("%w: %s.lock is locked", ErrBusy, f.Path)
		}
		return nil, fmt.Errorf("plan: cannot lock progress: %w", err)
	}
	return lock.Close, nil
}

// Load implements [Store].
func (f FileStore) Load(context.Context) (Progress, error) {
	text, err := os.ReadFile(f.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return Progress{}, nil
	}
	if err != nil {
		return Progress{}, fmt.Errorf("plan: cannot load progress: %w", err)
	}
	p, err := ParseProgress(text)
	if err != nil {
		return Progress{}, fmt.Errorf("plan: cannot load progress %s: %w", f.Path, err)
	}
	return p, nil
}

// Save implements [Store].
func (f FileStore) Save(_ context.Context, p Progress) error {
	text, err := json.MarshalIndent(p, "", "  ")
	if err == nil {
		err = atomicfile.Write(f.Path, append(text, '\n'), 0o600, atomicfile.Owner{})
	}
	if err != nil {
		return fmt.Errorf("plan: cannot save progress: %w", err)
	}
	return nil
}

// ParseProgress parses saved progress from JSON.
func ParseProgress(text []byte) (Progress, error) {
	var p Progress
	if err := json.Unmarshal(text, &p); err != nil {
		return Progress{}, fmt.Errorf("plan: cannot read progress: %w", err)
	}
	if p.Fingerprint == "" {
		return Progress{}, errors.New("plan: the saved progress has no fingerprint")
	}
	for name, r := range p.Steps {
		if r.State != StateBegun && r.State != StateDone && r.State != StateUndoing {
			return Progress{}, fmt.Errorf("plan: cannot read progress: step %q: unknown state %q", name, r.State)
		}
	}
	return p, nil
}

// MemoryStore keeps progress in memory. The zero MemoryStore is empty.
type MemoryStore struct {
	mu     sync.Mutex
	locked bool
	saved  Progress
}

// Lock implements [Store].
func (m *MemoryStore) Lock(context.Context) (func() error, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locked {
		return nil, ErrBusy
	}
	m.locked = true
	return func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.locked = false
		return nil
	}, nil
}

// Load implements [Store].
func (m *MemoryStore) Load(context.Context) (Progress, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.saved.clone(), nil
}

// Save implements [Store].
func (m *MemoryStore) Save(_ context.Context, p Progress) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.saved = p.clone()
	return nil
}

func (p Progress) clone() Progress {
	steps := make(map[string]Record, len(p.Steps))
	for name, r := range p.Steps {
		steps[name] = r
	}
	p.Steps = steps
	return p
}
