// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// SQLSTATE codes and classes.
const (
	codeWarning            = "01000"
	codeInvalidText        = "22P02"
	codeNotNull            = "23502"
	codeUniqueViolation    = "23505"
	codeReadOnly           = "25006"
	codeIdleInTransaction  = "25P03"
	codeTransactionTimeout = "25P04"
	codeSerialization      = "40001"
	codeDeadlock           = "40P01"
	codeNoPrivilege        = "42501"
	codeDuplicateObject    = "42710"
	codeUndefinedTable     = "42P01"
	codeDuplicateTable     = "42P07"
	codeTooManyClients     = "53300"
	codeLockTimeout        = "55P03"
	codeCanceled           = "57014"
	codeAdminShutdown      = "57P01"
	codeCrashShutdown      = "57P02"
	codeCannotConnect      = "57P03"
	codeIdleTimeout        = "57P05"

	classConstraint = "23"
	classProcedure  = "P0"
)

// transient marks an error after which another attempt may succeed.
type transient struct{ error }

// Unwrap returns the error.
func (t transient) Unwrap() error { return t.error }

func transientIf(again bool, err error) error {
	if again {
		return transient{err}
	}
	return err
}

// classifyConnect marks the errors of an unreachable, starting or stopping server as transient. A
// rejected login is final, because openGauss locks an account after repeated failures.
func classifyConnect(err error) error {
	is := func(target error) bool { return errors.Is(err, target) }
	_, rejected := errors.AsType[*pgconn.PgError](err)
	_, network := errors.AsType[net.Error](err)
	switch {
	case sqlstate.Is(err, codeTooManyClients, codeAdminShutdown, codeCrashShutdown, codeCannotConnect, codeIdleTimeout):
		return transient{err}
	case rejected, is(route.ErrUnavailable), is(gausspgx.ErrWrongPassword):
		return err
	case network, slices.ContainsFunc([]error{errStandby, route.ErrMoved, gausspgx.ErrCut, pgconn.ErrConnClosed, io.EOF, io.ErrUnexpectedEOF}, is):
		return transient{err}
	}
	return err
}

// longestPause limits the pause after a transient error. While the primary changes or starts, the
// pool already limits the attempts to connect, so a long pause would only prolong the outage.
func longestPause(err error) time.Duration {
	if sqlstate.Is(err, codeCannotConnect) || errors.Is(err, route.ErrMoved) {
		return 20 * time.Millisecond
	}
	return 250 * time.Millisecond
}

// retry repeats attempt while it returns a transient error, for up to c.wait after the first failure.
func (c *Cluster) retry(ctx context.Context, attempt func() error) error {
	var first time.Time
	for {
		err := attempt()
		failure, again := err.(transient)
		if !again {
			return err
		}
		if first.IsZero() {
			first = time.Now()
		}
		failing := time.Since(first)
		if failing >= c.wait {
			return fmt.Errorf("client: the operation still fails after %v: %w", c.wait, failure.error)
		}
		// The pause grows with the length of the outage, so it delays recovery only by a fraction of
		// that length.
		if !wait.For(ctx, rand.N(min(2*time.Millisecond+failing/8, longestPause(failure.error)))) {
			return fmt.Errorf("client: %w; last error: %w", ctx.Err(), failure.error)
		}
	}
}
