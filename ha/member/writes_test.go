// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

func TestAnnouncements(t *testing.T) {
	// Each character is an event: 's' = the member is starting, 'T' = it takes writes, 'F' = it does
	// not, '.' = a second passes, 'L' = Leave is called, 'h' = the next call hangs, 'e' = the next
	// call fails. The node stops after the last event.
	for name, c := range map[string]struct{ events, calls string }{
		"renewed only while primary":     {"sF..TT..F..", "FTTTF"},
		"withdrawn at shutdown":          {"sT", "TF"},
		"kept for the next manager":      {"sTLF..", "T"},
		"a hung call is interrupted":     {"hTF", "TF"},
		"a failed withdrawal is retried": {"TeF...", "TFF"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var leaving, hang, fail atomic.Bool
				statuses, calls := make(chan ha.LocalStatus), ""
				go announce(statuses, leaving.Load, func(ctx context.Context, takesWrites bool) error {
					calls += map[bool]string{true: "T", false: "F"}[takesWrites]
					if hang.Swap(false) {
						<-ctx.Done()
					}
					if fail.Swap(false) {
						return errors.New("failed")
					}
					return nil
				}, func(error) {})
				for _, event := range c.events {
					switch event {
					case 's':
						statuses <- ha.LocalStatus{State: ha.StateStarting}
					case 'T', 'F':
						statuses <- ha.LocalStatus{State: ha.StatePrimary, TakesWrites: event == 'T'}
					case '.':
						<-time.After(announceInterval)
					default:
						map[rune]*atomic.Bool{'L': &leaving, 'h': &hang, 'e': &fail}[event].Store(true)
					}
					synctest.Wait()
				}
				close(statuses)
				if synctest.Wait(); calls != c.calls {
					t.Errorf("calls %s, want %s", calls, c.calls)
				}
			})
		})
	}
}

func TestPrimaryKeyFollowsTheRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memory.New()
		for i, step := range []struct {
			member           string
			announced, valid bool
			then             time.Duration
			want             string
		}{
			{"m1", true, true, primaryKeyTTL - time.Second, "m1"},
			{"m1", true, true, primaryKeyTTL - time.Second, "m1"},
			{"m2", true, true, 0, "m2"},
			{"m1", true, false, 0, "m2"}, // its manager was frozen
			{"m1", false, false, 0, "m2"},
			{"m2", false, false, 0, ""},
			{"m1", true, true, 2 * primaryKeyTTL, ""},
		} {
			key := primaryKey{store: store, key: "orders/primary", name: step.member, valid: func() bool { return step.valid }}
			err := key.announce(t.Context(), step.announced)
			<-time.After(step.then)
			snapshot, loadErr := store.Load(t.Context(), "")
			if entry, _ := snapshot.Get(key.key); err != nil || loadErr != nil || string(entry.Value) != step.want {
				t.Errorf("step %d: the key is %q, want %q: %v, %v", i, entry.Value, step.want, err, loadErr)
			}
		}
	})
}
