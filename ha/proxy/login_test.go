// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/network/slowstart"
)

func TestEndOfLogin(t *testing.T) {
	for name, turns := range map[string][][]string{
		"clear text":   {{"R"}, {"R", "K" + readyForQuery}},
		"TLS declined": {{"N"}, {"R"}, {"R"}, {"R" + readyForQuery}},
		"TLS":          {{"S"}, {"hello", "certificate"}, {"ticket", "methods"}, {"challenge"}, {"ready"}},
	} {
		places := make(chan time.Time, 1)
		w := &loginWatch{login: new(slowstart.Login), places: places}
		for i, responses := range turns {
			w.request(nil)
			for j, response := range responses {
				last := i == len(turns)-1 && j == len(responses)-1
				if ended := !w.response([]byte(response)); ended != last {
					t.Errorf("%s: after %q the login has ended: %v, want %v", name, response, ended, last)
				}
			}
		}
		if kept := len(places) == 1; kept != (name == "TLS declined") {
			t.Errorf("%s: a place in the queue was kept: %v, want the opposite", name, kept)
		}
	}
}

func TestPlaceInTheQueue(t *testing.T) {
	p := &port{placement: placement{sessions: map[string]usage{}}, places: make(chan time.Time, 1)}
	askForTLS, startup := opening("\x00\x00\x00\x08\x04\xd2\x16\x2f"), opening("\x00\x00\x00\x29\x00\x03\x00\x00")
	held := p.request(askForTLS)
	p.placement.sessions["a"] = usage{1, held.Arrived.Add(1)}
	if held.Urgent("a") {
		t.Error("a connection that is older than all sessions skips the queue")
	}
	p.placement.count("b", 1)
	if r := p.request(askForTLS); !r.Urgent("b") || r.Urgent("c") {
		t.Error("a possible cancel request must skip the queue exactly on servers with sessions")
	}
	p.places <- held.Arrived
	if r := p.request(startup); r.Urgent != nil || !r.Arrived.Equal(held.Arrived) {
		t.Errorf("a login after a refusal of TLS queues as %+v, want the place of %v", r, held.Arrived)
	}
}
