// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr_test

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

func TestToken(t *testing.T) {
	full := sdr.Token{By: "ann", State: sdr.State{
		Cluster: "north", Partner: "south", Role: sdr.RoleYielded, End: 0x5000148, Timeline: 3, Term: 7, Refused: 9, At: time.Date(2026, 12, 22, 14, 30, 5, 0, time.UTC),
		Members: []sdr.Member{{Name: "n1:5432", Address: "n1:5432"}, {Name: "[::1]:5432", Address: "[::1]:5432"}},
	}}
	want := "north yielded 0/5000148 timeline 3 at 2026-12-22T14:30:05Z by ann term 7 to south refused 0/9 servers n1:5432,[::1]:5432 #"
	text := full.String()
	if !strings.HasPrefix(text, want) {
		t.Errorf("%s\nwant\n%s", text, want)
	}
	// Insert line breaks and spaces, as a mail program might.
	back, err := sdr.ParseToken("\n  " + strings.ReplaceAll(text, " ", "\r\n ") + "\n")
	if err != nil || !reflect.DeepEqual(back, full) {
		t.Errorf("ParseToken of a wrapped token = %+v, %v; want %+v", back, err, full)
	}
	bare := sdr.Token{State: sdr.State{Cluster: "north", Writable: true}}
	if back, err = sdr.ParseToken(bare.String()); err != nil || back.State.Role != "" || !back.State.Writable || back.By != "" {
		t.Errorf("ParseToken(%q) = %+v, %v; want a writable site without a role or an author", bare, back, err)
	}
	for i := range text { // every typing mistake is detected
		slip := text[:i] + "0" + text[i+1:]
		if slip == text {
			slip = text[:i] + "1" + text[i+1:]
		}
		if _, err := sdr.ParseToken(slip); !errors.Is(err, sdr.ErrToken) {
			t.Errorf("ParseToken of the mistyped %q = %v, want ErrToken", slip, err)
		}
	}
	for _, bad := range []string{"", "north", text[:40], strings.Repeat("a ", 1<<20)} {
		if _, err := sdr.ParseToken(bad); !errors.Is(err, sdr.ErrToken) {
			t.Errorf("ParseToken(%.40q) = %v, want ErrToken", bad, err)
		}
	}
}

func FuzzParseToken(f *testing.F) {
	f.Add(sdr.Token{By: "ann", State: sdr.State{Cluster: "north", Role: sdr.RoleStandby, End: 5}}.String())
	f.Fuzz(func(t *testing.T, text string) {
		one, err := sdr.ParseToken(text)
		if err != nil {
			return
		}
		if two, err := sdr.ParseToken(one.String()); err != nil || !reflect.DeepEqual(one, two) {
			t.Errorf("token %+v\nreads back as %+v, %v", one, two, err)
		}
	})
}

// TestSeparateProgramPerSite switches over with two programs that each reach one site. Operators
// pass tokens between the programs.
func TestSeparateProgramPerSite(t *testing.T) {
	w := related(t)
	n, s := (&process{world: w}).sites()
	token := func(of sdr.Site) sdr.Token {
		st, err := of.Look(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		back, err := sdr.ParseToken(sdr.Token{State: st, By: "ann"}.String())
		if err != nil {
			t.Fatal(err)
		}
		return back
	}
	// The first site's program steps down and prints its token, and the other site takes over.
	here, err := sdr.Switchover(n, token(s))
	if err != nil {
		t.Fatal(err)
	}
	r := here.Runner()
	r.Confirm = func(_ context.Context, question string) (bool, error) {
		_, text, _ := strings.Cut(question, "token: ")
		text, _, _ = strings.Cut(text, ". Has")
		passed, err := sdr.ParseToken(text)
		if err != nil {
			t.Fatalf("ParseToken finds no token in the question %q: %v", question, err)
		}
		there, err := sdr.Switchover(passed, s)
		if err != nil {
			return false, err
		}
		return true, there.Runner().Run(t.Context())
	}
	if err := r.Run(t.Context()); err != nil || w.now() != jobs()[1].end {
		t.Fatalf("Run = %v with sites\n%s\nwant\n%s", err, w.now(), jobs()[1].end)
	}

	// Start a switchover in the opposite direction, which the standby site rejects. Undoing the
	// primary site's step-down requires a token that shows this rejection.
	back, err := sdr.Switchover(s, token(n))
	if err != nil {
		t.Fatal(err)
	}
	if err := back.Runner().Run(t.Context()); !errors.Is(err, plan.ErrRefused) {
		t.Fatal(err)
	}
	yielded := token(s)
	if err := back.Runner().Undo(t.Context()); !errors.Is(err, sdr.ErrUnseen) {
		t.Errorf("taken back without the other's word: %v", err)
	}
	if err := n.Refuse(t.Context(), yielded.State); err != nil {
		t.Fatal(err)
	}
	if back, err = sdr.Switchover(s, token(n)); err != nil {
		t.Fatal(err)
	}
	if err := back.Runner().Undo(t.Context()); err != nil || w.now() != jobs()[1].end {
		t.Errorf("with its word: %v\n%s", err, w.now())
	}
	late, err := sdr.Switchover(yielded, n)
	if err != nil {
		t.Fatal(err)
	}
	if err := late.Runner().Run(t.Context()); err == nil || w.clusters["north"].open {
		t.Errorf("a token that was refused is taken: %v\n%s", err, w.now())
	}
}
