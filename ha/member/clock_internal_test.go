// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	certs "github.com/gausskit/gausskit/internal/network/certificate"
)

func confirmedClock() clocks.Verdict { return clocks.Verdict{State: clocks.Confirmed} }

func TestWrongClockLocksNoHostOut(t *testing.T) {
	const day = 24 * time.Hour
	wrong := clocks.Verdict{State: clocks.Wrong, Offset: 270 * day}
	c := withAuthority(t)
	for _, step := range []struct {
		name             string
		ahead            time.Duration
		verdict          clocks.Verdict
		lost             bool // the file is removed first
		renewed, refused bool
	}{
		{name: "due at the boot", ahead: 270 * day},
		{name: "due, and contradicted", ahead: 270 * day, verdict: wrong},
		{name: "expired at the boot", ahead: 400 * day, renewed: true},
		{name: "still unconfirmed", ahead: 400 * day},
		{name: "corrected, but unconfirmed"},
		{name: "confirmed", verdict: confirmedClock(), renewed: true},
		{name: "first boot", ahead: 270 * day, lost: true, renewed: true},
		{name: "alone for too long", ahead: 270 * day, verdict: clocks.Verdict{Alone: day}, renewed: true, refused: true},
		{name: "the peers return", ahead: 270 * day, verdict: wrong, renewed: true},
		{name: "alone again", ahead: 270 * day, verdict: clocks.Verdict{Alone: day}, renewed: true, refused: true},
		{name: "corrected alone", renewed: true},
	} {
		if step.lost {
			os.Remove(c.issuedFile())
		}
		now := time.Now().Add(step.ahead)
		if changed, err := c.issuer().judged(step.verdict).issue(now); err != nil || changed != step.renewed {
			t.Errorf("%s: issue() = %t, %v; want %t", step.name, changed, err, step.renewed)
		}
		err := certs.Split([]byte(contentOf(t, c.issuedFile()))).Validate([]byte(contentOf(t, c.TLS.CA)), time.Now())
		if (err != nil) != step.refused {
			t.Errorf("%s: a host with the right time gets the error %v, want one: %t", step.name, err, step.refused)
		}
	}
}

func TestClockPeers(t *testing.T) {
	report := func(name ha.MemberID, alive bool, peer string) ha.MemberReport {
		return ha.MemberReport{Name: name, Alive: alive, Status: ha.MemberStatus{Address: "10.0.0.9:5432", Peer: peer}}
	}
	members := []ha.MemberReport{
		report("m1", true, "http://a"), report("m2", true, "https://b"), report("dead", false, "http://c"),
		report("no-http", true, ""), report("loopback", true, "http://127.0.0.1:8008"),
	}
	source := clockSource{name: "m1"}
	if got, want := fmt.Sprint(source.peers(nil, members)), "[{m2 https://b/liveness} {dead }]"; got != want {
		t.Errorf("peers with an external etcd = %s, want %s", got, want)
	}
	moved, witness := control.Peer{Name: "m2", Host: "new", Port: 7379}, control.Peer{Name: "w1", Host: "w", Port: 7379}
	source.nodes = []control.Peer{{Name: "m1"}, {Name: "m2", Host: "old"}, witness}
	want := fmt.Sprintf("[{m2 https://%s/v1/status} {w1 https://%s/v1/status}]", moved.ControlAddress(), witness.ControlAddress())
	if got := fmt.Sprint(source.peers([]control.Member{{Peer: moved}}, members[:2])); got != want {
		t.Errorf("peers with the embedded store = %s, want %s", got, want)
	}
}
