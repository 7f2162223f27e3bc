// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

// onManaged runs a test on each kind of two clusters of CM, in a relation and with clients.
func onManaged(t *testing.T, test func(*testing.T, *fake)) {
	for name, build := range map[string]func(*testing.T) *fake{
		"streaming": func(t *testing.T) *fake {
			w := newFake(t)
			w.cm = map[string]*fakeCM{"north": newCM(), "south": newCM()}
			return w
		},
		"shared storage": func(t *testing.T) *fake { return newDual(t, gssdr.Dorado, true) },
	} {
		t.Run(name, func(t *testing.T) {
			build(t).simulate(t, func(t *testing.T, w *fake) {
				w.run(start)
				w.clients, w.single = true, true
				test(t, w)
			})
		})
	}
}

// TestQueryOfCMThatFails: whichever "cm_ctl query" fails, CM does not count as stopped for it. The
// task says what cm_ctl has said, or asks again, and ends as it would have.
func TestQueryOfCMThatFails(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, begin *fake) {
		whole := begin.copy(t)
		whole.run(switchover)
		for at := 1; ; at++ {
			w, asked := begin.copy(t), 0
			w.fail = func(args []string) bool {
				if slices.Equal(args, []string{"cm_ctl", "query"}) {
					asked++
				}
				return asked == at
			}
			err := w.runner(switchover).Run(t.Context())
			if asked < at {
				if at == 1 {
					t.Error("CM is never asked")
				}
				return
			}
			if err != nil {
				if !strings.Contains(err.Error(), "cm_ctl query: no space left on device") {
					t.Errorf("query %d has failed: %v", at, err)
				}
				w.run(switchover)
			}
			if got := w.ends(); got != whole.ends() {
				t.Errorf("query %d has failed:\n%s", at, differ(got, whole.ends()))
			}
		}
	})
}

// TestCMWithoutAMajority: cm_ctl finds no cm_server, as in a cluster that is stopped. But the
// agents run and start servers, so a failover stops them.
func TestCMWithoutAMajority(t *testing.T) {
	t.Parallel()
	onManaged(t, func(t *testing.T, w *fake) {
		w.cm["north"].headless = true
		w.run(failover)
		if w.cm["north"].runs {
			t.Error("CM still runs on the old primary site")
		}
	})
}

// TestCMThatCannotBeStopped: nobody is promoted while CM may start the old primary again.
func TestCMThatCannotBeStopped(t *testing.T) {
	t.Parallel()
	for _, headless := range []bool{false, true} {
		t.Run(fmt.Sprint("headless=", headless), func(t *testing.T) {
			onManaged(t, func(t *testing.T, w *fake) {
				w.cm["north"].headless = headless
				w.fail = func(args []string) bool { return args[0] == "cm_ctl" && args[1] == "stop" }
				err := w.runner(switchover).Run(t.Context())
				if err == nil || !strings.Contains(err.Error(), "north: cm_ctl stop has not stopped CM: no space left on device") {
					t.Errorf("got %v", err)
				}
				if w.hosts["s1"].role == rolePrimary {
					t.Error("the other site has taken over")
				}
			})
		})
	}
}
