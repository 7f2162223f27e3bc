// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestLaterCheckReplacesAnEarlierOne(t *testing.T) {
	var f custody.Facts
	f.Set(custody.Forked|custody.Commits, true)
	f.Set(custody.Forked, false)
	if want := (custody.Facts{Found: custody.Commits, Checked: custody.Forked | custody.Commits}); f != want {
		t.Errorf("the facts are %+v, want %+v", f, want)
	}
	if text := f.Checked.String(); text != custody.Forked.String() || text == custody.Commits.String() {
		t.Errorf("the doubts are described as %q, want the more serious one", text)
	}
}

func TestEachMarkerRaisesOnlyItsDoubts(t *testing.T) {
	for want, note := range map[custody.Doubt]func(*custody.Ledger) error{
		custody.Held:                       func(l *custody.Ledger) error { return errors.Join(l.Hold(5), l.Hold(0)) },
		custody.Held | custody.Forked:      func(l *custody.Ledger) error { return l.Hold(5) },
		custody.Held | custody.Overwritten: func(l *custody.Ledger) error { return l.NoteOverwritten(5) },
		custody.HeldUncompared:             func(l *custody.Ledger) error { l.ServerCompares = true; return l.Hold(0) },
		custody.WALGap:                     (*custody.Ledger).NoteWALGap,
	} {
		l := inMemory(custody.Memory{})
		testkit.Must(t, note(l))
		if m := l.Marks(); m.Doubts != want || !m.Allow(custody.Vote) {
			t.Errorf("%v raises the doubts %b, want %b and a vote", l.Data, m.Doubts, want)
		}
	}
}

func TestBarAndUnflushedNoteCanBeEnded(t *testing.T) {
	l := inMemory(custody.Memory{})
	testkit.Must(t, l.Bar([]string{"a", "b"}, 5), l.SetUnflushed(true))
	if until, barred := l.Barred(); until != 5 || !barred || !l.Unflushed() {
		t.Errorf("Barred = %v, %t and Unflushed = %t; want 0/5, true and true", until, barred, l.Unflushed())
	}
	testkit.Must(t, l.LiftBar(), l.SetUnflushed(false))
	if _, barred := l.Barred(); barred || l.Unflushed() {
		t.Errorf("Barred = %t and Unflushed = %t, want neither", barred, l.Unflushed())
	}
}

func TestRepeatedLaunchNeedsNoSpace(t *testing.T) {
	full := custody.Disk{Path: t.TempDir(), Replace: func(string, string) error { return syscall.ENOSPC }}
	testkit.Must(t, os.WriteFile(filepath.Join(full.Path, custody.StartsFile), []byte(`{"launched":10}`), 0o600))
	if err := (&custody.Ledger{Data: full}).NoteLaunch(10, 0); err != nil {
		t.Errorf("NoteLaunch = %v, want no write of the same content", err)
	}
}

func TestFileInPlaceOfTheDirectoryHasNoMarkers(t *testing.T) {
	if m := (&custody.Ledger{Data: custody.Disk{Path: os.DevNull}}).Marks(); m != (custody.Marks{}) {
		t.Errorf("Marks = %+v, want none", m)
	}
}

// This test limits the whole process, so it must not run in parallel with others.
func TestMarkersWithoutAFreeDescriptor(t *testing.T) {
	dir := custody.Disk{Path: t.TempDir(), Replace: func(path, text string) error { return os.WriteFile(path, []byte(text), 0o600) }}
	l := custody.Ledger{Data: dir}
	var limit syscall.Rlimit
	testkit.Must(t, l.Hold(0), l.NoteOpened(5), syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	testkit.Must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}))
	_, found, err := dir.Read(custody.HeldMarker)
	m := l.Marks()
	testkit.Must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit))
	if !found || err != nil {
		t.Errorf("reading an empty marker = %t, %v; want it found", found, err)
	}
	if !errors.Is(m.Unreadable, syscall.EMFILE) {
		t.Errorf("the other marker is unreadable because of %v, want the system's error", m.Unreadable)
	}
}

// A snapshot of the data directory can bring the held WAL back.
func TestCopyKeepsAReadableNoteOfHeldWAL(t *testing.T) {
	l := inMemory(custody.Memory{})
	testkit.Must(t, l.NoteHeldWAL(custody.HeldWAL{Term: 3}), l.Clear(custody.Replaced))
	if h, err := l.HeldWAL(); h.Term != 3 {
		t.Errorf("HeldWAL = %+v, %v after a copy; want term 3", h, err)
	}
}
