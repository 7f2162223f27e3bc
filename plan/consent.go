// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"context"
	"errors"
)

// Consent is like [Ask], but adds up-to-date information to the confirmation prompt, such as how
// much data would be lost.
type Consent struct {
	Question string // one line; must be the same each time the plan is built
	// Facts returns one line of information to show with the question, or "" if there is none. It
	// must have no side effects. If it returns [ErrNeedless], the step continues without asking.
	Facts func(ctx context.Context) (string, error)
}

// ErrNeedless means that nothing would be lost, so no confirmation is needed. See [Consent].
var ErrNeedless = errors.New("plan: no confirmation is needed")

// question is an operation that only asks for confirmation.
type question interface {
	Op
	asks()
}

func (Ask) asks()     {}
func (Consent) asks() {}

// String returns the question, without the text from [Consent.Facts].
func (c Consent) String() string { return "ask: " + c.Question }

func (c Consent) check() error {
	if !isLine(c.Question) || c.Facts == nil {
		return errors.New("consent: the fields Facts and Question are required, and Question must be a single line")
	}
	return nil
}

func (c Consent) shell(*script) {} // never called, because [Plan.Shell] rejects such plans

func (m machine) consent(ctx context.Context, c Consent) error {
	facts, err := c.Facts(ctx)
	if errors.Is(err, ErrNeedless) {
		return nil
	}
	if err != nil {
		return err
	}
	if facts != "" {
		facts += ". "
	}
	return m.r.ask(ctx, facts+c.Question)
}
