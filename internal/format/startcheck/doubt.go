// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package startcheck

import "errors"

// Doubt is a prediction, from our own tables, that the server rejects a setting. The tables can be wrong, so a doubt
// blocks nothing unless the server confirms it.
type Doubt struct {
	Name     string // the parameter, or "" for a syntax error
	Combined bool   // the value is valid in itself
	Err      error
}

// Error returns the message of Err.
func (d Doubt) Error() string { return d.Err.Error() }

// Unwrap returns Err.
func (d Doubt) Unwrap() error { return d.Err }

// Doubt returns the conflict as a doubt.
func (c Conflict) Doubt() Doubt { return Doubt{Name: c.Name, Combined: true, Err: c} }

// Filter returns the joined errors of err without the doubts that keep rejects.
func Filter(err error, keep func(Doubt) bool) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok { //nolint:errorlint // only the outermost error is split
		var kept []error
		for _, part := range joined.Unwrap() {
			kept = append(kept, Filter(part, keep))
		}
		return errors.Join(kept...)
	}
	if d, ok := errors.AsType[Doubt](err); ok && !keep(d) {
		return nil
	}
	return err
}

// WithoutDoubts returns the joined errors of err that are certain.
func WithoutDoubts(err error) error { return Filter(err, func(Doubt) bool { return false }) }
