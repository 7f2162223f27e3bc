// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/plan"
)

// hall is an executor on which each program takes a second. It records which programs ran
// concurrently.
type hall struct {
	mu   sync.Mutex
	in   int
	most int
	ran  []string
	bad  string // the host on which programs fail
}

func (h *hall) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	h.mu.Lock()
	h.in++
	h.most = max(h.most, h.in)
	h.ran = append(h.ran, host)
	h.mu.Unlock()
	defer func() { h.mu.Lock(); h.in--; h.mu.Unlock() }()
	select {
	case <-ctx.Done():
		return plan.Result{}, context.Cause(ctx)
	case <-time.After(time.Second):
	}
	if strings.HasPrefix(host, h.bad) && h.bad != "" {
		return plan.Result{Exit: 1}, nil
	}
	return plan.Result{}, nil
}

// builds returns a plan with an initial step, n concurrent steps, and a final step that depends on
// all of them.
func builds(n int) plan.Plan {
	do := []plan.Op{plan.Run{Args: []string{"build"}}}
	p := plan.Plan{Name: "build", Steps: []plan.Step{{Name: "stop", Host: "all", Do: do}}}
	for i := range n {
		host := fmt.Sprintf("n%d", i)
		p.Steps = append(p.Steps, plan.Step{Name: "build " + host, Host: host, Do: do, Together: i > 0})
	}
	p.Steps = append(p.Steps, plan.Step{Name: "start", Host: "all", Do: do})
	return p
}

func TestStepsRunTogether(t *testing.T) {
	for _, tt := range []struct {
		parallel, most int
		takes          time.Duration
	}{{0, 1, 8 * time.Second}, {1, 1, 8 * time.Second}, {4, 4, 4 * time.Second}, {100, 6, 3 * time.Second}} {
		synctest.Test(t, func(t *testing.T) {
			h, began := new(hall), time.Now()
			events := 0 // Report is called by one goroutine at a time
			r := &plan.Runner{Plan: builds(6), Exec: h, Store: new(plan.MemoryStore), Parallel: tt.parallel, Report: func(plan.Event) { events++ }}
			if err := r.Run(t.Context()); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took != tt.takes || h.most != tt.most || events != 3*8 {
				t.Errorf("%d at once: took %v with %d programs at once and %d events, want %v, %d, 24", tt.parallel, took, h.most, events, tt.takes, tt.most)
			}
			if h.ran[0] != "all" || h.ran[7] != "all" {
				t.Errorf("order of steps = %v, want the step all first and last", h.ran)
			}
		})
	}
}

// TestFailureAmongConcurrentSteps verifies that when a step fails, the running steps finish, no new
// step starts, and every failure is reported. The next run must complete the remaining steps.
func TestFailureAmongConcurrentSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, store := &hall{bad: "n"}, new(plan.MemoryStore)
		r := &plan.Runner{Plan: builds(6), Exec: h, Store: store, Parallel: 3}
		err := r.Run(t.Context())
		var failed *plan.StepError
		if !errors.As(err, &failed) || strings.Count(err.Error(), "exit status 1") != 3 {
			t.Errorf("the error is %v", err)
		}
		if len(h.ran) != 4 {
			t.Errorf("programs ran on %v; want len(h.ran) = 4", h.ran)
		}
		h.bad, h.ran = "", nil
		if err := r.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		slices.Sort(h.ran)
		if got := strings.Join(h.ran, " "); got != "all n0 n1 n2 n3 n4 n5" {
			t.Errorf("the second run did %s", got)
		}
		if p, _ := store.Load(t.Context()); !p.Ended || len(p.Steps) != 8 {
			t.Errorf("on record: %+v", p)
		}
	})
}

func TestConcurrencyChangesTheFingerprint(t *testing.T) {
	p := builds(2)
	before := p.Fingerprint()
	p.Steps[2].Together = false
	if p.Fingerprint() == before {
		t.Error("plans with and without it are taken for the same")
	}
	p.Steps[0].Together = true
	if err := p.Check(); !errors.Is(err, plan.ErrInvalid) || !strings.Contains(err.Error(), "not allowed on the first step") {
		t.Errorf("the first step is together with nothing: %v", err)
	}
}
