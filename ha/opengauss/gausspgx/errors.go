// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// These errors identify why a connection attempt failed during startup. pgx wraps them, so use
// errors.Is. For details, use errors.As with the error type named next to each variable.
var (
	ErrWrongPassword = errors.New("gausspgx: wrong password or no such user")                                    // WrongPasswordError
	ErrServerProof   = errors.New("gausspgx: the server did not prove its identity")                             // ServerProofError
	ErrDowngrade     = errors.New("gausspgx: the server requested an authentication method that is not allowed") // DowngradeError
	ErrCut           = errors.New("gausspgx: the connection was closed before it was ready")                     // CutError
	ErrChallenge     = errors.New("gausspgx: unacceptable authentication request")                               // ChallengeError
	ErrNoPassword    = errors.New("gausspgx: the server requires a password, but none was given")
)

// Advice for passwords that are stored or requested in a weak form.
const (
	adviceSHA256 = "set password_encryption_type = 2, set the user's password again, and use sha256 in pg_hba.conf"
	adviceHBA    = "pg_hba.conf says md5 for a user whose password is stored as sha256: use sha256 there and reload"
)

// WrongPasswordError reports that the server rejected the password. The server does not distinguish
// a wrong password from a nonexistent user. Do not retry: each rejection counts toward locking the
// account (failed_login_attempts, 10 by default). pgx does not try further hosts. PostgreSQL's
// rejections produce the same error, including those after a SCRAM exchange that pgx performs.
type WrongPasswordError struct {
	User   string
	Method Method
	Err    *pgconn.PgError // the server's error, SQLSTATE 28P01
}

// Error returns the user name, the authentication method and the server's message.
func (e *WrongPasswordError) Error() string {
	return fmt.Sprintf("gausspgx: user %q: wrong password or no such user (%s): %v", e.User, e.Method, e.Err)
}

// Unwrap returns ErrWrongPassword and the server's error.
func (e *WrongPasswordError) Unwrap() []error { return []error{ErrWrongPassword, e.Err} }

// ServerProofError reports that the server did not prove that it knows the user's password,
// although Options.ServerProof requires it. The client sent nothing that would help the server
// guess the password.
type ServerProofError struct {
	User   string
	Method Method
	// Wrong is true if the server sent an incorrect proof. This happens if the client reached the
	// wrong server, the client's password is wrong, or the password was stored with an iteration
	// count other than Options.Iterations. Wrong is false if the server chose an authentication
	// method that provides no proof.
	Wrong bool
}

// Error returns a message that includes the user, the method and the possible causes.
func (e *ServerProofError) Error() string {
	if !e.Wrong {
		return fmt.Sprintf("gausspgx: user %q: the server chose method %s, which does not prove that the server knows the password: %s",
			e.User, e.Method, adviceSHA256)
	}
	return fmt.Sprintf("gausspgx: user %q: the server's proof (%s) is wrong: this is not the intended server, the password is wrong, or it was stored with an auth_iteration_count other than Options.Iterations", e.User, e.Method)
}

// Unwrap returns ErrServerProof.
func (e *ServerProofError) Unwrap() error { return ErrServerProof }

// DowngradeError reports that the server requested a method that is not in Options.Methods. Nothing
// derived from the password was sent.
type DowngradeError struct {
	User    string
	Method  Method
	Allowed []Method
	Advice  string // what to change on the server
}

// Error returns a message that includes the user, the methods and the advice.
func (e *DowngradeError) Error() string {
	names := make([]string, len(e.Allowed))
	for i, m := range e.Allowed {
		names[i] = string(m)
	}
	text := fmt.Sprintf("gausspgx: user %q: the server requested method %s; allowed: %s", e.User, e.Method, strings.Join(names, ", "))
	if e.Advice != "" {
		text += ": " + e.Advice
	}
	return text
}

// Unwrap returns ErrDowngrade.
func (e *DowngradeError) Unwrap() error { return ErrDowngrade }

// CutError reports that the connection was closed without a message before it was ready for
// queries. openGauss does this while a shared-storage cluster changes its primary. The attempt had
// no effect and may be retried, and pgx continues with the next host.
type CutError struct {
	During string // the step that was in progress
	Err    error  // io.ErrUnexpectedEOF or the network error
}

// Error returns the step and the cause.
func (e *CutError) Error() string {
	return fmt.Sprintf("gausspgx: connection cut while %s: %v", e.During, e.Err)
}

// Unwrap returns ErrCut and the cause.
func (e *CutError) Unwrap() []error { return []error{ErrCut, e.Err} }

// SafeToRetry reports to pgconn.SafeToRetry that no query has been sent yet.
func (e *CutError) SafeToRetry() bool { return true }

// ChallengeError reports that the server sent an invalid authentication request or an unexpected
// message. A request is invalid if it is malformed, its iteration count is out of range, or it
// requires a feature that this package does not support.
type ChallengeError struct {
	Method  Method // "" if unknown
	Problem string
}

// Error describes the problem with the request.
func (e *ChallengeError) Error() string {
	if e.Method == "" {
		return "gausspgx: startup: " + e.Problem
	}
	return fmt.Sprintf("gausspgx: startup, method %s: %s", e.Method, e.Problem)
}

// Unwrap returns ErrChallenge.
func (e *ChallengeError) Unwrap() error { return ErrChallenge }
