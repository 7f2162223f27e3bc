// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// offline returns a router for three members that does not poll. The test supplies the reports.
func offline(t *testing.T, cfg Config) *Router {
	r := &Router{cfg: cfg, life: t.Context(), targets: map[targetKey]*Target{}, changed: make(chan struct{})}
	for _, name := range []string{"a", "b", "c"} {
		r.peers = append(r.peers, peer{Member: Member{Address: name, Manager: name + ":8008"}})
	}
	return r
}

// play applies reports of the form MEMBER TERM HOLDER FLAGS, such as "a2b+r". The flags are + for a
// promoted holder, p for primary, r for replica and x for another database. "a!" is a failed request.
func (r *Router) play(script string) {
	for s := range strings.FieldsSeq(script) {
		if s[1] == '!' {
			r.update(int(s[0]-'a'), Report{}, errors.New("unreachable"))
			continue
		}
		has := func(flag string) bool { return strings.Contains(s[3:], flag) }
		report := Report{
			Cluster: "orders", SystemID: "1", Member: s[:1], Term: uint64(s[1] - '0'), Holder: strings.Trim(s[2:3], "-"),
			Promoted: has("+"), Primary: has("p"), Replica: has("r"),
		}
		if has("x") {
			report.SystemID = "2"
		}
		r.update(int(s[0]-'a'), report, nil)
	}
}

func TestChoiceOfPrimary(t *testing.T) {
	const healthy = "a1a+p b1a+r c1a+r"
	for _, c := range []struct {
		name, before, then string
		primary, problem   string
		kept               bool // existing connections stay open
	}{
		{"an isolated primary still claims its role", healthy, "b2b+p a1a+p", "b", "", false},
		{"an election closes connections before the promotion", healthy, "c2b", "", `"b", the primary of term 2`, false},
		{"the higher term outlives its manager", healthy, "b2b+p b! a1a+p", "b", "", false},
		{"the higher term outlives a restart without the store", healthy, "b2b+p b0-p a1a+p", "b", "", false},
		{"the primary's manager is replaced", healthy, "a! a0- a2a+p", "a", "", true},
		{"all managers are down", healthy, "a! b! c!", "a", "", true},
		{"the server restarts in place", healthy, "a1a+", "", "does not accept writes", true},
		{"a DCF group elects without the store", healthy, "b1a+p", "b", "", false},
		{"the cluster is recreated", "c9c+p", "c! a1a+px a!", "a", "", false},
		{"the terms start again after a restore", "c9c+p a9c+r", "c! a1a+p", "a", "", false},
		{"a host of another cluster is listed", healthy, "c7c+px", "", "different clusters", false},
		{"the primary's manager has never responded", "", "a! b1a+r c1a+r", "a", "", false},
		{"the primary is not listed", "", "a1d+r b1d+r c1d+r", "", "not among the configured", false},
		{"no manager responds", "", "a! b! c!", "", "manager b:8008: unreachable", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := offline(t, Config{})
			r.play(c.before)
			old, _ := r.pick(Write)
			r.play(c.then)
			if s := r.Status(); s.Primary != c.primary || !strings.Contains(s.Problem, c.problem) {
				t.Errorf("got %+v, want primary %q and problem %q", s, c.primary, c.problem)
			}
			if kept := old != nil && old.Current(); kept != c.kept {
				t.Errorf("connections kept: %v, want %v", kept, c.kept)
			}
		})
	}
}

func TestReadsRotateDrainAndFallBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := offline(t, Config{})
		r.play("a1a+p b1a+r c1a+r")
		first, _ := r.pick(Read)
		second, _ := r.pick(Read)
		if first.Address+second.Address != "cb" {
			t.Fatalf("reads went to %s and %s", first.Address, second.Address)
		}
		r.play("b1a+ c!")
		if first.Current() || first.life.Err() != nil {
			t.Error("a disqualified standby must get no new work, but keep its connections")
		}
		ctx, cancel := context.WithTimeout(t.Context(), drainTime+time.Second)
		defer cancel()
		if _, err := r.Await(ctx, Read); !errors.Is(err, ErrUnavailable) {
			t.Errorf("without standbys: %v; want ErrUnavailable", err)
		}
		r.cfg.ReadFromPrimary = true
		r.play("c!")
		if next, _ := r.pick(Read); next.Address != "a" || first.life.Err() == nil {
			t.Errorf("reads go to %s, and the old connections ended with %v", next.Address, first.life.Err())
		}
	})
}

func TestReadsOnThePrimaryOutliveTheFallback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := offline(t, Config{ReadFromPrimary: true})
		r.play("a1a+p b! c!")
		primary, _ := r.pick(Read)
		r.play("b1a+r")
		<-time.After(2 * drainTime)
		if r.play("b1a+r"); primary.Current() || primary.life.Err() != nil {
			t.Errorf("with a standby, the primary is current: %v, and its sessions ended with %v; want false and nil", primary.Current(), primary.life.Err())
		}
		if r.play("b2b+p"); primary.life.Err() == nil {
			t.Error("the sessions on the former primary are still open")
		}
	})
}

func TestMemberAddresses(t *testing.T) {
	for given, want := range map[Member]Member{
		{"db1", ""}:                      {"db1:5432", "http://db1:8008"},
		{"::1", ""}:                      {"[::1]:5432", "http://[::1]:8008"},
		{"db1:5433", "https://m:9/"}:     {"db1:5433", "https://m:9"},
		{"db1:0", ""}:                    {},
		{"postgres://u:secret@db1", ""}:  {},
		{"db1", "http://u:secret@db1:1"}: {},
	} {
		got, err := given.complete(false)
		if err != nil && !strings.Contains(err.Error(), "secret") {
			got = Member{}
		}
		if got != want {
			t.Errorf("%v: got %v, %v; want %v", given, got, err, want)
		}
	}
}

func FuzzMemberAddress(f *testing.F) {
	f.Add("db1")
	f.Add("[fe80::1%eth0]:5433")
	f.Fuzz(func(t *testing.T, given string) {
		address, err := withPort(given, "5432")
		if err != nil {
			return
		}
		again, err := withPort(address, "1")
		if _, _, splitErr := net.SplitHostPort(address); err != nil || splitErr != nil || again != address {
			t.Errorf("%q became %q and then %q: %v, %v", given, address, again, err, splitErr)
		}
	})
}
