// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcs

import "errors"

var (
	// ErrConflict means that a condition of the transaction failed. Nothing changed; reload and
	// decide again.
	ErrConflict = errors.New("dcs: conflict")

	// ErrLeaseNotFound means that the lease has expired or never existed. Nothing changed.
	ErrLeaseNotFound = errors.New("dcs: lease not found")

	// ErrUnavailable means that the store did not or could not respond (no leader, no quorum,
	// timeout, connection lost). Retry the request.
	ErrUnavailable = errors.New("dcs: store unavailable")

	// ErrFull means that the store has reached its quota and rejects writes. Such an error also
	// matches ErrUnavailable.
	ErrFull = errors.New("dcs: store is full")

	// ErrDenied means that the store rejected the user, password, token or certificate.
	ErrDenied = errors.New("dcs: access denied")

	// ErrInvalid means that the request is malformed (see Txn.Validate) or too large for the store.
	// Nothing changed, and retrying does not help.
	ErrInvalid = errors.New("dcs: invalid request")

	// ErrWentBack means that the store's state is older than before, because it was restored from a
	// backup or replaced. A watch delivers nothing after this error; a new watch starts from the
	// store's current state.
	ErrWentBack = errors.New("dcs: the store's revision went backwards")

	// ErrClosed means that the store's client was closed. The condition is permanent.
	ErrClosed = errors.New("dcs: store closed")
)

// Uncertain reports whether the request that returned err may have been executed despite the error,
// or may be executed later. It is false for nil and for errors that guarantee that nothing changed.
func Uncertain(err error) bool {
	var u interface{ Uncertain() bool }
	return errors.As(err, &u) && u.Uncertain()
}

// UnavailableError is an [ErrUnavailable] with details.
type UnavailableError struct {
	Op      string // the Store method in lower case, such as "commit"
	MayHave bool   // the request may have been executed, or may be later
	Cause   error  // the client library's error; may be nil
}

// Error names the request and the reason why it failed.
func (e *UnavailableError) Error() string {
	s := "dcs: " + e.Op + ": store unavailable"
	if e.MayHave {
		s += " (outcome unknown)"
	}
	if e.Cause != nil {
		s += ": " + e.Cause.Error()
	}
	return s
}

// Unwrap returns both the sentinel and the cause.
func (e *UnavailableError) Unwrap() []error {
	if e.Cause == nil {
		return []error{ErrUnavailable}
	}
	return []error{ErrUnavailable, e.Cause}
}

// Uncertain is called by the package function [Uncertain].
func (e *UnavailableError) Uncertain() bool { return e.MayHave }
