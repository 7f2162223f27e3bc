// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsitetest_test

import (
	"context"
	"fmt"
	"log"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/omsite"
	"github.com/gausskit/gausskit/sdr/omsite/omsitetest"
)

func Example() {
	pair := omsitetest.NewPair(omsitetest.Options{})
	site := func(name string) *omsite.Site {
		s, err := omsite.New(pair.Config(name))
		if err != nil {
			log.Fatal(err)
		}
		return s
	}
	north, south := site(omsitetest.North), site(omsitetest.South)

	fmt.Println("start:", run(sdr.Start(north, south)))
	fmt.Println(pair.Write(omsitetest.North, "order 1"))
	fmt.Println("switchover:", run(sdr.Switchover(north, south)))
	fmt.Println(pair.Write(omsitetest.North, "order 2"))
	fmt.Println(pair.Write(omsitetest.South, "order 3"), pair.Rows(omsitetest.North))
	// Output:
	// start: <nil>
	// <nil>
	// switchover: <nil>
	// omsitetest: write to north: no server accepts writes
	// <nil> [order 1 order 3]
}

// run runs a task, and confirms each of its questions.
func run(task sdr.Task, err error) error {
	if err != nil {
		return err
	}
	runner := task.Runner()
	runner.Poll = 10 * time.Millisecond
	runner.Confirm = func(context.Context, string) (bool, error) { return true, nil }
	return runner.Run(context.Background())
}

func TestEveryTaskRunsOnEveryKind(t *testing.T) {
	for _, o := range []omsitetest.Options{{}, {HasCM: true}, {SharedStorage: true}, {HasCM: true, SharedStorage: true}} {
		t.Run(fmt.Sprintf("%+v", o), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runLifecycle(t, omsitetest.NewPair(o)) })
		})
	}
}

func TestFailoverLosesWhatHasNotArrived(t *testing.T) {
	for _, o := range []omsitetest.Options{{}, {HasCM: true}, {SharedStorage: true}, {HasCM: true, SharedStorage: true}} {
		synctest.Test(t, func(t *testing.T) {
			pair := omsitetest.NewPair(o)
			north, err := omsite.New(pair.Config(omsitetest.North))
			testkit.Must(t, err)
			south, err := omsite.New(pair.Config(omsitetest.South))
			testkit.Must(t, err)
			testkit.Must(t, run(sdr.Start(north, south)))
			pair.PauseReplication()
			testkit.Must(t, pair.Write(omsitetest.North, "late"))
			pair.ResumeReplication()
			pair.PauseReplication()
			testkit.Must(t, pair.Write(omsitetest.North, "lost"))
			if s := sdr.Query(t.Context(), north, south); s.RPO.Bytes == 0 {
				t.Errorf("%+v: the RPO with paused replication is %+v, want some bytes", o, s.RPO)
			}

			testkit.Must(t, pair.PowerOff(omsitetest.North))
			testkit.Must(t, run(sdr.Failover(south, sdr.Lost(omsitetest.North))))
			if got := pair.Rows(omsitetest.South); !slices.Equal(got, []string{"late"}) {
				t.Errorf("%+v: the rows after the failover are %q, want only the one that had arrived", o, got)
			}
			pair.ResumeReplication()
			testkit.Must(t, pair.PowerOn(omsitetest.North))
			if s := sdr.Query(t.Context(), north, south); len(s.Alarms) == 0 || slices.Contains(s.AlarmCodes, "") {
				t.Errorf("%+v: the alarms %q have the codes %q, want one for each", o, s.Alarms, s.AlarmCodes)
			}
			testkit.Must(t, run(sdr.Return(south, north)))
			if got := pair.Rows(omsitetest.North); !slices.Equal(got, []string{"late"}) {
				t.Errorf("%+v: the rows of the returned site are %q, want those of the new primary site", o, got)
			}
		})
	}
}

func runLifecycle(t *testing.T, pair *omsitetest.Pair) {
	north, err := omsite.New(pair.Config(omsitetest.North))
	testkit.Must(t, err)
	south, err := omsite.New(pair.Config(omsitetest.South))
	testkit.Must(t, err)
	var want []string
	wantWriter := func(after string, primary, other sdr.Site) {
		t.Helper()
		testkit.Must(t, pair.Write(primary.Name(), after))
		want = append(want, after)
		if got := pair.Rows(primary.Name()); !slices.Equal(got, want) {
			t.Errorf("after the %s, %s has %q, want %q", after, primary.Name(), got, want)
		}
		if pair.Write(other.Name(), "stray") == nil {
			t.Errorf("after the %s, %s also accepts writes", after, other.Name())
		}
	}
	testkit.Must(t, pair.Write(omsitetest.South, "replaced by the copy"))
	testkit.Must(t, run(sdr.Start(north, south)))
	wantWriter("start", north, south)
	testkit.Must(t, run(sdr.Switchover(north, south)))
	wantWriter("switchover", south, north)

	testkit.Must(t, pair.PowerOff("s2"))
	if run(sdr.Switchover(south, north)) == nil {
		t.Error("a switchover without s2 succeeded, want a refusal")
	}
	wantWriter("refusal", south, north)
	testkit.Must(t, pair.PowerOff(omsitetest.South))
	testkit.Must(t, run(sdr.Failover(north, sdr.Lost(omsitetest.South))))
	wantWriter("failover", north, south)

	testkit.Must(t, pair.PowerOn(omsitetest.South))
	testkit.Must(t, run(sdr.Return(north, south)))
	wantWriter("return", north, south)
	if got := pair.Rows(omsitetest.South); !slices.Equal(got, want) {
		t.Errorf("after the return, south has %q, want %q", got, want)
	}
	testkit.Must(t, run(sdr.Stop(north, south)))
	wantWriter("stop", north, south)
}

func TestMistakesAreErrors(t *testing.T) {
	pair := omsitetest.NewPair(omsitetest.Options{HasCM: true})
	if _, err := omsite.New(pair.Config("east")); err == nil {
		t.Error("New accepts the configuration of an unknown site")
	}
	if err := pair.PowerOff("n1", "east"); err == nil || pair.Write(omsitetest.North, "row") != nil {
		t.Errorf("PowerOff with an unknown name = %v, want an error and no change", err)
	}
	for _, args := range [][]string{nil, {"sh"}, {"sh", "-c", "ls", "sh"}, {"df", "-h"}, {"gs_ctl", "stop"}} {
		if r, err := pair.Config(omsitetest.North).Exec.Run(t.Context(), "n2", plan.Command{Args: args}); err == nil {
			t.Errorf("Run(%q) = %+v, want an error", args, r)
		}
	}
}
