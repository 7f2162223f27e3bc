// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

var errDisk = errors.New("the disk has failed")

// scriptedFiles implements Files, and records the calls.
type scriptedFiles struct {
	calls []string
	fails string // the call that fails
	plan  string // the ID of a move; empty if there are no files
}

func (f *scriptedFiles) call(name string) error {
	f.calls = append(f.calls, name)
	if name == f.fails {
		return errDisk
	}
	return nil
}

func (f *scriptedFiles) SaveJournal(j Journal) error { return f.call("save" + j.Move.ID) }
func (f *scriptedFiles) CheckStopped() error         { return nil }
func (f *scriptedFiles) IsFinished(id string) bool   { return id == "F" }
func (f *scriptedFiles) Discard(id string) error     { return f.call("discard" + id) }

func (f *scriptedFiles) Move(_ context.Context, undo string, begin func(string) error) error {
	if f.plan == "" {
		return nil
	}
	if err := begin(f.plan); err != nil {
		return err
	}
	return f.call("move" + undo)
}

// scriptedAgent returns the agent of m1, and the entries of its log.
func scriptedAgent(t *testing.T, f *scriptedFiles, j Journal) (*Agent, *observer.ObservedLogs) {
	store := memory.New()
	t.Cleanup(func() { testkit.Must(t, store.Close()) })
	core, logs := observer.New(zap.InfoLevel)
	return &Agent{Store: store, Cluster: string(orders), Member: "m1", Files: f, Journal: j, Log: zap.New(core)}, logs
}

func TestHoldNotesWhichFilesAreInPlace(t *testing.T) {
	for name, c := range map[string]struct {
		held bool
		why  step
		want Database
	}{"first": {false, stepPark, 2}, "again, before its report": {true, stepPark, 1}, "after an interrupted attempt": {false, stepRepeat, unfinished}} {
		a, logs := scriptedAgent(t, &scriptedFiles{}, Journal{Round: 1, Parked: c.held, Database: 1})
		a.me.leftovers = true
		testkit.Must(t, a.hold(roundIn(Parking), c.why))
		if want := (Journal{Round: 2, Parked: true, Database: c.want}); !reflect.DeepEqual(a.Journal, want) || a.me.leftovers || logs.Len() != 1 {
			t.Errorf("%s: the journal is %+v, with leftovers: %t and %d log lines; want %+v, none and one", name, a.Journal, a.me.leftovers, logs.Len(), want)
		}
	}
	a, _ := scriptedAgent(t, &scriptedFiles{fails: "save"}, Journal{})
	if err := a.hold(roundIn(Parking), stepPark); !errors.Is(err, errDisk) {
		t.Errorf("hold() = %v, want %v", err, errDisk)
	}
}

func TestMoveIsInTheJournalBeforeAFileMoves(t *testing.T) {
	old, added := Aside{ID: "A", Database: 2}, Aside{ID: "B", Database: 1}
	for name, c := range map[string]struct {
		action Action
		lacks  bool
		files  scriptedFiles
		begun  Move
		calls  []string
		want   Journal
	}{
		"a restore":          {Restore, false, scriptedFiles{plan: "B"}, Move{}, []string{"saveB", "move", "save"}, Journal{Database: 2, Aside: []Aside{old, added}}},
		"an undo":            {Undo, false, scriptedFiles{plan: "B"}, Move{}, []string{"saveB", "moveA", "save"}, Journal{Database: 2, Aside: []Aside{added}}},
		"the files are gone": {Undo, true, scriptedFiles{plan: "B"}, Move{}, []string{"saveB", "move", "save"}, Journal{Database: 2, Aside: []Aside{old, added}}},
		"interrupted":        {Undo, false, scriptedFiles{plan: "B"}, Move{ID: "B", To: 5}, []string{"saveB", "move", "save"}, Journal{Database: 5, Aside: []Aside{old, added}}},
		"never begun":        {Restore, false, scriptedFiles{}, Move{ID: "B", To: 5}, []string{"save"}, Journal{Database: 5, Aside: []Aside{old}}},
		"finished":           {Restore, false, scriptedFiles{plan: "B"}, Move{ID: "F", To: 5}, []string{"save"}, Journal{Database: 5, Aside: []Aside{old, {"F", 1}}}},
		"a failure": {Restore, false, scriptedFiles{plan: "B", fails: "move"}, Move{}, []string{"saveB", "move"},
			Journal{Database: 1, Move: Move{ID: "B", To: 2}, Aside: []Aside{old}}},
	} {
		s := roundIn(Moving)
		s.Action, s.Members[0].Lacks = c.action, c.lacks
		a, logs := scriptedAgent(t, &c.files, Journal{Database: 1, Move: c.begun, Aside: []Aside{old}})
		err := a.move(t.Context(), s)
		if fails := c.files.fails != ""; (err != nil) != fails || (logs.Len() == 0) != fails {
			t.Errorf("%s: move() = %v, with %d log lines; want an error: %t, or else a line", name, err, logs.Len(), fails)
		}
		if !slices.Equal(c.files.calls, c.calls) || !reflect.DeepEqual(a.Journal, c.want) {
			t.Errorf("%s: the calls are %q, and the journal is %+v; want %q and %+v", name, c.files.calls, a.Journal, c.calls, c.want)
		}
	}
}

func TestDiscardDeletesOnlyWhatWasRequested(t *testing.T) {
	files := &scriptedFiles{fails: "discardA"}
	a, logs := scriptedAgent(t, files, Journal{Aside: []Aside{{ID: "A"}, {ID: "B"}, {ID: "C"}}})
	s := roundIn(Done)
	s.Members[0].Discard = []string{"A", "B"}
	testkit.Must(t, a.discard(t.Context(), s, s.Members[0].Discard))
	if want := []Aside{{ID: "A"}, {ID: "C"}}; !slices.Equal(a.Journal.Aside, want) || logs.Len() != 1 {
		t.Errorf("after the calls %q and %d log lines, the journal has %v; want one line and %v", files.calls, logs.Len(), a.Journal.Aside, want)
	}
	stored, err := orders.loadOwn(t.Context(), a.Store)
	testkit.Must(t, err)
	if m := stored.member("m1"); m == nil || m.Discard != nil || m.Problem != errDisk.Error() {
		t.Errorf("the member reports %+v, want only the failure", m)
	}
	if err := a.discard(t.Context(), s, nil); !errors.Is(err, dcs.ErrConflict) {
		t.Errorf("a report from an outdated record returns %v, want %v", err, dcs.ErrConflict)
	}
	files.fails = "save"
	if err := a.discard(t.Context(), stored, []string{"C"}); !errors.Is(err, errDisk) {
		t.Errorf("without a saved journal, discard() = %v, want %v", err, errDisk)
	}
}
