// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hasite_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/hasite"
)

// away is an unreachable store.
type away struct{ *memory.Store }

func (away) Load(context.Context, string) (dcs.Snapshot, error) {
	return dcs.Snapshot{}, &dcs.UnavailableError{Op: "load"}
}

func (away) Watch(ctx context.Context, _ string) <-chan dcs.Update {
	out := make(chan dcs.Update, 1)
	out <- dcs.Update{Err: &dcs.UnavailableError{Op: "watch"}}
	go func() { <-ctx.Done(); close(out) }()
	return out
}

// TestNoRequestToAnUnreachableStore resumes a task while a site's store is unreachable. The task
// must return an error instead of waiting.
func TestNoRequestToAnUnreachableStore(t *testing.T) {
	there := sdr.Token{State: sdr.State{Cluster: "south", Members: []sdr.Member{{Name: "s1", Address: "s1:5432"}}}}
	site := hasite.New(away{memory.New()}, "north", "test")
	for _, part := range []sdr.Part{sdr.PartYield, sdr.PartFence, sdr.PartSeize, sdr.PartJoin, sdr.PartFollow, sdr.PartLeave, sdr.PartDissolve} {
		steps, err := site.Steps(part, there)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		err = steps[0].Do[0].(plan.Call).Do(ctx, func(plan.Advance) {})
		if !errors.Is(err, sdr.ErrUnseen) || ctx.Err() != nil {
			t.Errorf("%s: first step = %v, want ErrUnseen before the deadline", part, err)
		}
		cancel()
	}
}
