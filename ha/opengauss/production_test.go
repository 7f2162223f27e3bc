// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"context"
	"errors"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// realMembers returns members with these parameters, for features that the simulated server lacks.
func realMembers(t *testing.T, n int, parameters map[string]string) cluster {
	t.Helper()
	if shared.prepare(t); shared.simulated {
		t.Skip("needs a real server: set GAUSSHOME")
	}
	c := newMembers(t, n)
	for _, m := range c {
		m.cfg.Parameters = parameters
		m.engine = m.newEngine()
	}
	return c
}

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// execute runs each statement separately.
func (m *member) execute(ctx context.Context, statements ...string) error {
	conn, err := m.connect(ctx)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	for _, statement := range statements {
		if _, err := conn.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

func (m *member) awaitObservation(t *testing.T, what string, ok func(ha.Observation) bool) (o ha.Observation) {
	t.Helper()
	await(t, what, func() bool {
		var err error
		o, err = m.engine.Observe(t.Context())
		return err == nil && ok(o)
	})
	return o
}
