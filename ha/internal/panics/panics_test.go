// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package panics_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/panics"
)

func TestPanicIsNotAResult(t *testing.T) {
	var reported *panics.Error
	report := panics.Reporter(func(e *panics.Error) { reported = e })
	err := report.Run("the store", func() { panic(dcs.ErrConflict) })
	if errors.Is(err, dcs.ErrConflict) || !dcs.Uncertain(err) {
		t.Errorf("Run = %v, want an uncertain error that does not wrap the panic's value", err)
	}
	if reported == nil || !strings.Contains(reported.Stack, t.Name()) {
		t.Errorf("reported %+v, want the stack of the panic", reported)
	}
}

// The methods of these stores panic.
type (
	broken   struct{ dcs.Store }
	ages     struct{ dcs.LeaseAger }
	measures struct{ dcs.SpaceReporter }
)

func TestStoreKeepsOptionalInterfaces(t *testing.T) {
	for _, inner := range []dcs.Store{
		broken{},
		struct {
			broken
			ages
		}{},
		struct {
			broken
			measures
		}{},
		struct {
			broken
			ages
			measures
		}{},
	} {
		got, want := callAll(t.Context(), panics.Store(inner, nil)), 6
		if _, ok := inner.(dcs.LeaseAger); ok {
			want++
		}
		if _, ok := inner.(dcs.SpaceReporter); ok {
			want++
		}
		if len(got) != want {
			t.Errorf("%T: results = %v, want %d methods", inner, got, want)
		}
		for method, err := range got {
			if !errors.Is(err, dcs.ErrUnavailable) || !dcs.Uncertain(err) {
				t.Errorf("%T: %s = %v, want an uncertain ErrUnavailable", inner, method, err)
			}
		}
	}
}

func callAll(ctx context.Context, s dcs.Store) map[string]error {
	errs := map[string]error{"KeepAlive": s.KeepAlive(ctx, 1), "Revoke": s.Revoke(ctx, 1), "Watch": (<-s.Watch(ctx, "/")).Err}
	_, errs["Load"] = s.Load(ctx, "/")
	_, errs["Commit"] = s.Commit(ctx, dcs.Txn{})
	_, errs["Grant"] = s.Grant(ctx, time.Second)
	if ager, ok := s.(dcs.LeaseAger); ok {
		_, errs["LeaseAge"] = ager.LeaseAge(ctx, 1)
	}
	if reporter, ok := s.(dcs.SpaceReporter); ok {
		_, errs["Space"] = reporter.Space(ctx)
	}
	return errs
}
