// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// Error is the response to a request under /api/ that failed.
type Error struct {
	Code    Code   `json:"code"`
	Message string `json:"message"`
	Do      string `json:"do"` // suggested action
	// Uncertain means that the operation may have completed anyway, or may still complete.
	Uncertain bool `json:"uncertain,omitempty"`
	// Verdicts and Obstacles are the reasons for a refusal, per member.
	Verdicts  []ha.Verdict  `json:"verdicts,omitempty"`
	Obstacles []ha.Obstacle `json:"obstacles,omitempty"`
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Code classifies an error for programs. Each code maps to one HTTP status.
type Code string

// The error codes.
const (
	CodeInvalid      Code = "invalid"      // 400: the request is malformed
	CodeUnauthorized Code = "unauthorized" // 401: the token or certificate is missing or unknown
	CodeForbidden    Code = "forbidden"    // 403: this client, origin or host is not allowed
	CodeNotFound     Code = "not found"    // 404: no such path, cluster or member
	CodeMethod       Code = "method"       // 405: the path does not support this method
	CodeRefused      Code = "refused"      // 409: the operation was refused, and nothing was changed
	CodeStale        Code = "stale"        // 409: the cluster has changed since the plan was made
	CodeTooLarge     Code = "too large"    // 413: the body is too long
	CodeMediaType    Code = "media type"   // 415: the Content-Type is not application/json
	CodeTooMany      Code = "too many"     // 429: a rate or concurrency limit was exceeded
	CodeFailed       Code = "failed"       // 500: the operation started but failed
	CodeUnavailable  Code = "unavailable"  // 503: the store is unavailable, or the handler is closing
)

func problem(code Code, do, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...), Do: do}
}

// asError converts any error to the response for the client.
func asError(err error) *Error {
	var known *Error
	var shared *httpkit.Error
	var refused *ha.RefusedError
	switch {
	case errors.As(err, &shared):
		return &Error{Code: Code(shared.Code), Message: shared.Message, Do: shared.Do}
	case errors.As(err, &known):
		return known
	case errors.As(err, &refused):
		e := &Error{
			Code: CodeRefused, Message: err.Error(), Do: "fix the cause given in the message, or review the operation's plan",
			Uncertain: refused.Doubt, Verdicts: refused.Verdicts, Obstacles: refused.Obstacles,
		}
		if refused.Failed {
			e.Code, e.Do = CodeFailed, "check the cluster's status and history before you try again"
		}
		return e
	case errors.Is(err, ha.ErrPlanStale):
		return problem(CodeStale, "request a new plan", "%v", err)
	case errors.Is(err, dcs.ErrUnavailable), errors.Is(err, dcs.ErrClosed), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		e := problem(CodeUnavailable, "try again; if the error persists, check the store", "%v", err)
		e.Uncertain = ha.Uncertain(err)
		if e.Uncertain {
			e.Do = "check the cluster's status before you try again"
		}
		return e
	}
	return problem(CodeFailed, "check this server's log", "%v", err)
}

func writeError(w http.ResponseWriter, err error) {
	e := asError(err)
	httpkit.WriteError(w, httpkit.Code(e.Code), e)
}
