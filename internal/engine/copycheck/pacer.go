// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package copycheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/diskspace"
)

// manager is implemented by the evidence of an [ha.Node]. Other callers of Rejoin schedule their own attempts.
type manager interface {
	CopyConditions(ctx context.Context) (obstacle, request string, err error)
}

// Attempt describes a full copy that is about to begin.
type Attempt struct {
	Upstream ha.Upstream
	Term     ha.Term
	Obstacle string // the upstream's report of a file that it cannot send
	Request  string // the ID of the reinit in progress
	Free     uint64 // bytes on the volumes that receive the copy
	Managed  bool   // a node repeats the attempt if it fails
}

// Describe returns the circumstances of a copy into the given directories.
func Describe(ctx context.Context, spec ha.RejoinSpec, dirs ...string) Attempt {
	a := Attempt{Upstream: spec.Upstream, Term: spec.Term, Free: FreeSpace(dirs...)}
	if m, ok := spec.Evidence.(manager); ok && spec.Reviewer != nil {
		var err error
		a.Obstacle, a.Request, err = m.CopyConditions(ctx)
		a.Managed = err == nil // a copy does not depend on the store
	}
	return a
}

// FreeSpace returns the total of the free bytes on the volumes of some directories.
func FreeSpace(dirs ...string) (free uint64) {
	counted := map[uint64]bool{}
	for _, dir := range dirs {
		for _, v := range (diskspace.Directories{Run: dir}).Measure() {
			if !counted[v.Device] {
				free += v.Free
			}
			counted[v.Device] = true
		}
	}
	return free
}

// Pacer delays a full copy after a failure, because each one writes a checkpoint on the upstream and reads all its
// data. The pause is a multiple of the time that the failed copy took. It ends early if the upstream changes, an
// operator requests a reinit, or the cause has visibly ended. The zero value is ready to use.
type Pacer struct {
	last     Attempt // the one that failed; Free is measured after the failure
	failure  error
	failures int // in a row
	until    time.Time
}

// spaceGain is the additional free space for which a copy that has filled a disk is repeated at once.
const spaceGain = 32 << 20

// Admit returns an error if the copy must not begin now.
func (p *Pacer) Admit(a Attempt, now time.Time) error {
	if a.Obstacle != "" {
		*p = Pacer{} // the copy begins as soon as the upstream withdraws its report
		return fmt.Errorf("%w: on %s, %s", ha.ErrCannotCopy, a.Upstream.Member, a.Obstacle)
	}
	requested := a.Request != "" && a.Request != p.last.Request
	if requested || a.Upstream != p.last.Upstream || a.Term != p.last.Term {
		*p = Pacer{}
	}
	if !a.Managed || !now.Before(p.until) {
		return nil
	}
	if containsAny(p.failure.Error(), spaceErrors) && a.Free >= p.last.Free+spaceGain {
		return nil
	}
	return p.refusal()
}

// Note records the result of a copy that took the given time, and returns the error for its caller. A lasting cause
// ends a reinit, and begins a pause. Any other cause does so at the third failure in a row, but does not end a reinit.
func (p *Pacer) Note(a Attempt, err error, took time.Duration, now time.Time) error {
	const retries, firstFactor, doublings, longest = 2, 4, 5, time.Hour
	if err == nil {
		*p = Pacer{}
	}
	if err == nil || !a.Managed || ha.Uncertain(err) {
		return err
	}
	p.last, p.failure = a, err
	p.failures++
	pauses := p.failures
	if !isLasting(err) {
		pauses -= retries
	}
	if pauses <= 0 {
		return err
	}
	p.until = now.Add(min(took*firstFactor<<min(pauses-1, doublings), max(longest, took)))
	return p.refusal()
}

func (p *Pacer) refusal() error {
	// The time comes first, because the text of an alarm is cut off when it is long.
	err := fmt.Errorf("the copy has failed, and is repeated at %s: %w", p.until.UTC().Format(time.RFC3339), p.failure)
	if isLasting(p.failure) && !errors.Is(err, ha.ErrCannotCopy) {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, err)
	}
	return err
}

// WithReason adds to the failure of a copy why the copy was needed, which may be nil.
func WithReason(err, why error) error {
	if why == nil {
		return err
	}
	return fmt.Errorf("%w (the copy is needed because: %w)", err, why)
}

// The programs report system errors only as text, in the C locale.
var ( // read-only
	spaceErrors = []string{"No space left on device", "Disk quota exceeded"}
	fileErrors  = []string{
		"Permission denied", "Operation not permitted", "Input/output error", "Read-only file system", "Structure needs cleaning",
		"File too large", "too long for tar format",
	}
)

// LastingCause returns the last line of a program's output with an error that a repetition would get too, or "".
func LastingCause(output string) (cause string) {
	for line := range strings.Lines(output) {
		if containsAny(line, spaceErrors) || containsAny(line, fileErrors) {
			cause = strings.TrimSpace(line)
		}
	}
	return cause
}

// isLasting reports whether a repetition of a copy would fail in the same way.
func isLasting(err error) bool {
	return errors.Is(err, ha.ErrCannotCopy) || LastingCause(err.Error()) != ""
}

func containsAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}
