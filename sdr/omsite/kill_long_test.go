// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package omsite

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// TestFailedTasksAreUndone makes each command fail once and then undoes the task, which must
// restore both clusters. If a site has already taken over, the undo is rejected and resuming
// succeeds.
func TestFailedTasksAreUndone(t *testing.T) {
	t.Parallel()
	begin := newFake(t)
	related := begin.copy(t)
	related.run(start)
	related.clients, related.single = true, true
	managed := begin.copy(t)
	managed.AddCM()
	managed.run(start)
	managed.clients, managed.single = true, true
	type failing struct {
		name  string
		from  *fake
		do    task
		every int
	}
	all := []failing{{"start", begin, start, 13}, {"switchover", related, switchover, 7}, {"failover", related, failover, 7}, {"switchover with CM", managed, switchover, 7}}
	for _, storage := range []gssdr.Storage{gssdr.Dorado, gssdr.Stream} {
		begin := newDual(t, storage, storage == gssdr.Dorado)
		pair := begin.copy(t)
		pair.run(start)
		pair.clients, pair.single = true, true
		name := " on shared storage, " + string(storage)
		all = append(all, failing{"start" + name, begin, start, 13}, failing{"switchover" + name, pair, switchover, 7}, failing{"failover" + name, pair, failover, 3})
	}
	for _, x := range all {
		t.Run(x.name, func(t *testing.T) {
			x.from.simulate(t, func(t *testing.T, from *fake) {
				was, whole := from.ends(), from.copy(t)
				whole.run(x.do)
				back, on, through := 0, 0, 0
				if *everyCommand {
					x.every = 1
				}
				for at := 1 - x.every; at <= whole.count; at += x.every {
					w := from.copy(t)
					failed := ""
					w.fail = func(args []string) bool {
						// The first case fails the command that stops a server. The task can always be undone at that
						// point.
						if w.count != at && (at > 0 || !slices.Contains(args, "stop")) {
							return false
						}
						failed = strings.Join(args, " ")
						return true
					}
					r := w.runner(x.do)
					if err := r.Run(t.Context()); err == nil {
						through++ // the failed command was retried
						continue
					}
					n, _ := w.sites()
					if p, err := n.Progress().Load(t.Context()); err == nil && p.Ended {
						through++ // the task had finished except for releasing its lock
						continue
					}
					err := r.Undo(t.Context())
					if errors.Is(err, sdr.ErrTaken) || errors.Is(err, plan.ErrNoWayBack) {
						if err := w.runner(x.do).Run(t.Context()); err != nil {
							t.Fatalf("command %d failed (%s), going on: %v", at, failed, err)
						}
						if got := w.ends(); got != whole.ends() {
							t.Fatalf("command %d failed (%s), going on:\n%s", at, failed, differ(got, whole.ends()))
						}
						on++
						continue
					}
					if errors.Is(err, errCopied) {
						continue
					}
					if err != nil {
						t.Fatalf("command %d failed (%s), taking back: %v", at, failed, err)
					}
					if got := w.ends(); got != was {
						t.Fatalf("command %d failed (%s), taken back:\n%s", at, failed, differ(got, was))
					}
					if n := w.missing(); n > 0 {
						t.Fatalf("command %d failed (%s), taken back: %d rows are lost", at, failed, n)
					}
					back++
				}
				t.Logf("taken back %d times, gone on %d times, ended all the same %d times", back, on, through)
				if back == 0 {
					t.Error("nothing was taken back")
				}
			})
		})
	}
}
