// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// KeepNote allows fault injection, like the other calls.
func (e *engine) KeepNote(ctx context.Context, text string) error {
	if err := e.ask(ctx, "keep note"); err != nil {
		return err
	}
	return e.Server.KeepNote(ctx, text)
}

// restartWithoutStore kills a member's manager and starts another one that cannot reach the store.
func (l *lab) restartWithoutStore(name ha.MemberID, change func(*ha.Config)) {
	l.Helper()
	l.killManager(name)
	cfg := l.config(name)
	change(&cfg)
	l.lines[name].cut(true)
	l.start(cfg)
}

func (l *lab) note(name ha.MemberID) string {
	l.Helper()
	text, err := l.servers.Server(name).KeptNote(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	return text
}

// failsOverFrom waits for another primary, and fails the test if there are two at once.
func (l *lab) failsOverFrom(old ha.MemberID) {
	l.Helper()
	l.eventually(time.Minute, "another primary", func() bool { s := l.status(); return s.Writable && s.Primary != old })
	l.pass(time.Second)
}

func shadowOnly(c *ha.Config) { c.Shadow = true }

// TestTakeOverIsRemembered covers a primary's manager that restarts while cut off from the store,
// with Shadow still in its configuration (R1).
func TestTakeOverIsRemembered(t *testing.T) {
	inLab(t, func(l *lab) {
		l.shadowed()
		if _, err := l.admin.TakeOver(l.Context(), ha.TakeOverSpec{Manager: "cm"}); err != nil {
			l.Fatal(err)
		}
		l.restartWithoutStore(l.settled(3), shadowOnly)
		l.failsOverFrom("m1")
	})
}

// TestChangeToLeaseModeIsRemembered restarts a primary's manager while it is cut off from the store.
// The cluster is in lease mode, but the configuration still has quorum mode, which would leave the
// server running. The server is left running only after the cluster has changed back to quorum mode.
func TestChangeToLeaseModeIsRemembered(t *testing.T) {
	quorum := func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Quorum: true} }
	for name, modes := range map[string][]bool{"to lease mode": {false}, "and back": {false, true}} {
		t.Run(name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				primary := l.healthy(3, quorum)
				if text := l.note(primary); text != "" {
					l.Errorf("a note, and the configuration is right: %s", text)
				}
				for _, mode := range modes {
					l.eventually(time.Minute, "the mode before", func() bool { return l.status().Reign.Quorum != mode })
					if err := l.admin.SetConfig(l.Context(), func(s *ha.Settings) { s.Durability.Quorum = mode }); err != nil {
						l.Fatal(err)
					}
					l.eventually(time.Minute, "the other mode", func() bool { return l.status().Reign.Quorum == mode })
				}
				l.restartWithoutStore(primary, quorum)
				if !modes[len(modes)-1] {
					l.failsOverFrom(primary)
					return
				}
				l.pass(time.Minute)
				l.write(primary, "goes on")
			})
		})
	}
}

// TestIrrelevantNoteStopsNoServer checks that no server is stopped because of an irrelevant
// note: one for another cluster, or one for a take-over that the records do not show (S1).
func TestIrrelevantNoteStopsNoServer(t *testing.T) {
	t.Run("another cluster's", func(t *testing.T) {
		inLab(t, func(l *lab) {
			l.shadowed()
			if err := l.servers.Server("m1").KeepNote(l.Context(), `{"cluster":"earlier","takenOver":true}`); err != nil {
				l.Fatal(err)
			}
			l.restartWithoutStore("m1", shadowOnly)
			l.pass(time.Minute)
			l.write("m1", "goes on")
		})
	})
	t.Run("withdrawn by the records", func(t *testing.T) {
		inLab(t, func(l *lab) {
			if err := l.servers.Server("m1").KeepNote(l.Context(), `{"cluster":"c1","takenOver":true}`); err != nil {
				l.Fatal(err)
			}
			l.shadowed()
			l.restartWithoutStore("m1", shadowOnly)
			l.pass(time.Minute)
			l.write("m1", "goes on")
		})
	})
}

// TestNoTakeOverWithoutANote checks that the other tool's primary is left unchanged if the note
// cannot be written.
func TestNoTakeOverWithoutANote(t *testing.T) {
	inLab(t, func(l *lab) {
		l.shadowed()
		l.engines["m1"].set(func(_ context.Context, call string) error {
			if call == "keep note" {
				return errors.New("no space left on device")
			}
			return nil
		})
		ctx, cancel := context.WithTimeout(l.Context(), 5*time.Minute)
		defer cancel()
		_, err := l.admin.TakeOver(ctx, ha.TakeOverSpec{Manager: "cm"})
		if err == nil || !strings.Contains(err.Error(), "no space left on device") {
			l.Errorf("take-over: %v; want an error with \"no space left on device\"", err)
		}
		l.pass(time.Minute)
		if s := l.status(); s.Term != 0 || l.nodes["m1"].Status().State != ha.StateShadow {
			l.Errorf("cluster:\n%s\nwant m1 in shadow mode and no term", l.picture())
		}
		l.write("m1", "goes on")
	})
}

func TestDamagedNoteIsNamed(t *testing.T) {
	inLab(t, func(l *lab) {
		if err := l.servers.Server("m1").KeepNote(l.Context(), `{"clus`); err != nil {
			l.Fatal(err)
		}
		if _, err := ha.Start(l.Context(), l.config("m1")); err == nil || !strings.Contains(err.Error(), "previous manager's marker file is damaged") {
			l.Fatal(err)
		}
		if _, err := l.servers.Server("m1").Twin().Claim(l.Context()); err != nil {
			l.Errorf("the claim was kept: %v", err)
		}
	})
}
