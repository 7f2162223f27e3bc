// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// word is the interface of the package's small enumerations.
type word interface {
	~uint8
	fmt.Stringer
	encoding.TextMarshaler
}

// wordPtr is a pointer to a word.
type wordPtr[T any] interface {
	*T
	encoding.TextUnmarshaler
}

// roundTrip checks that every value of an enumeration has a unique name and can be parsed from that
// name, and that invalid values and texts are rejected. first is the first value that has a name.
func roundTrip[T word, P wordPtr[T]](t *testing.T, first T, want ...string) {
	name := reflect.TypeFor[T]().Name()
	t.Run(name, func(t *testing.T) {
		for i, text := range want {
			v := first + T(i)
			if v.String() != text {
				t.Errorf("%s(%d) is %q, want %q", name, uint8(v), v, text)
			}
			got, err := v.MarshalText()
			if err != nil || string(got) != text {
				t.Errorf("%s(%d) is encoded as %q, %v; want %q", name, uint8(v), got, err, text)
			}
			var back T
			if err := P(&back).UnmarshalText([]byte(text)); err != nil || back != v {
				t.Errorf("%q was decoded as %v, %v; want %v", text, back, err, v)
			}
		}
		last := first + T(len(want))
		if s := last.String(); s != fmt.Sprintf("%s(%d)", name, uint8(last)) {
			t.Errorf("the value behind the last is %q: not all values are in this test", s)
		}
		if text, err := last.MarshalText(); err == nil {
			t.Errorf("no value, and marshals to %q", text)
		}
		if first != 0 { // the zero value has no name, but must still survive a JSON round trip
			var zero, back T
			text, err := zero.MarshalText()
			if err != nil || len(text) != 0 {
				t.Errorf("the zero value is encoded as %q, %v; want the empty text", text, err)
			}
			back = first
			if err := P(&back).UnmarshalText(text); err != nil || back != 0 {
				t.Errorf("zero is read as %v, %v", back, err)
			}
		}
		for _, bad := range []string{"no such", strings.ToUpper(want[0]), want[0] + " ", last.String()} {
			v := first
			err := P(&v).UnmarshalText([]byte(bad))
			if err == nil || v != first {
				t.Errorf("%q was decoded as %v, %v; want an error and no change", bad, v, err)
			}
			if err != nil && (!strings.HasPrefix(err.Error(), "ha: parse "+name) || !strings.Contains(err.Error(), want[0])) {
				t.Errorf("%q: the error names not the type and what it wants: %v", bad, err)
			}
		}
	})
}

func TestEnumTextsRoundTrip(t *testing.T) {
	roundTrip(t, ha.RoleUnknown, "unknown", "primary", "standby", "cascade standby", "main standby", "pending", "normal")
	roundTrip(t, ha.StateStarting, "starting", "standby", "electing", "promoting", "primary", "demoting", "rebuilding",
		"fenced", "stopping", "stopped", "shadow", "leading", "minority", "held", "joining", "main")
	roundTrip(t, ha.TriggerSteady, "steady", "ready", "outside", "grant free", "grant mine", "grant elsewhere", "grant lost",
		"deadline", "writable without right", "promoted", "promotion failed", "server lost", "unfit", "hand over", "released",
		"diverged", "rejoined", "foreign data", "closing", "closed", "shadow", "take over", "elected", "deposed", "alone", "majority", "held", "main standby", "superseded")
	roundTrip(t, ha.ActNone, "none", "lease", "renew", "revoke", "load", "confirm", "open session", "identify",
		"acquire", "release", "reign", "sync rules", "publish", "answer", "observe", "init", "start", "stop", "promote",
		"follow", "detach", "rejoin", "set sync", "checkpoint", "hook", "pause", "expire", "due", "fence",
		"arm watchdog", "feed watchdog", "disarm watchdog", "ask primary", "shadow", "minority", "run mode", "resources", "kick", "nodes", "regroup", "seek source", "ask for pledges", "check restart", "drain")
	roundTrip(t, ha.ReasonChosen, "chosen", "eligible, another is better", "no node lives under its name",
		"position not fixed yet", "no whole database", "data of another database", "tagged never to be promoted",
		"too far behind", "lacks log that another member has", "the grant is handed to another member",
		"is the primary", "does not stream from the primary", "its last promotion failed", "no such member",
		"its node is ending or rebuilding its data", "in downtime", "cools down after failures as primary",
		"one of its probes vetoes", "a probe of another member vetoes", "cascade standby, not tagged promotable",
		"cascade standby, the others come first",
		"not known to have the log of the primary that was taken over", "its group cannot elect it",
		"one member of its group decides alone", "its server does not run", "its server could not become primary now",
		"its server has not come together with the others yet", "the last primary has not named it as a successor", "its data is being checked")
	roundTrip(t, ha.ParentNone, "none", "will do", "preferred", "best standby", "no standby is fit", "about to take over", "no standby is fit, waits for one")
	roundTrip(t, ha.ParentFit, "fit", "there is no such member", "is the member itself", "no node lives under its name", "is the primary",
		"is a cascade standby itself", "in downtime", "its node is ending or its data is being replaced", "streams from the member itself", "nothing comes from it",
		"takes part in an election", "does not stream from the primary", "not on the primary's timeline", "too far behind")
	roundTrip(t, ha.HoldNone, "none", "the former primary may still accept writes",
		"waiting for members to fix their position", "too few members of the synchronous set were seen",
		"no member may be promoted", "a better member goes first", "waiting for an operator's approval", "the store has older records than the databases, and not all members are there",
		"waiting for a starting member that may have more WAL", "delayed after repeated failovers")
	roundTrip(t, ha.OrderSwitchover, "switchover", "failover", "pause", "resume", "config", "reinit", "restart", "cancel", "approve", "remove",
		"downtime", "end downtime", "take over", "run mode", "change of the group", "follow cluster", "promote cluster", "forget", "set partner", "stop", "start")
	roundTrip(t, ha.WouldNothing, "nothing", "sync", "follow", "start", "rejoin", "stop", "wait", "promote")
	roundTrip(t, ha.ShadowWould, "would", "changed", "back", "split")
	roundTrip(t, ha.ObstacleNotShadowed, "not shadowed", "no primary", "split brain", "member missing", "member not ready", "foreign data",
		"settings", "manager not named", "under way", "mode", "leader elected", "another decides alone", "cannot lead", "less log",
		"not known to be stopped", "majority lost", "less available")
	roundTrip(t, ha.ArbitrationGrant, "grant", "dcf", "shared storage")
	roundTrip(t, ha.RunNormal, "normal", "minority")
	roundTrip(t, ha.NodeJoins, "joins", "leaves", "role")
	roundTrip(t, ha.GroupUnknown, "unknown", "leader", "follower", "candidate", "logger", "passive")
	roundTrip(t, ha.MinorityHold, "hold", "alone", "rebuild", "return", "done")
	roundTrip(t, ha.RequestSwitchover, "switchover", "failover", "follow cluster", "promote cluster")
	roundTrip(t, ha.AnswerDone, "done", "refused", "failed", "scheduled", "cancelled", "uncertain")
	roundTrip(t, ha.FailureNone, "none", "node lost", "server crashed", "server hung", "promotion failed", "lease ran out")
	roundTrip(t, ha.ResultDone, "done", "refused", "failed", "uncertain")
	roundTrip(t, ha.FaultNone, "none", "conflict", "lease gone", "unavailable", "needs rejoin", "veto", "other", "note", "short promotion", "data at risk")
	roundTrip(t, ha.HookNone, "none", "promote", "switchover")
	roundTrip(t, ha.WatchdogAutomatic, "automatic", "required", "off")
	roundTrip(t, ha.FenceNone, "none", "lease", "locked out", "storage", "watchdog", "device", "stopped")
	roundTrip(t, ha.ProbeUnknown, "unknown", "healthy", "suspect", "dead")
	roundTrip(t, ha.GuardUnknown, "unknown", "off", "armed")
	roundTrip(t, ha.DataUnknown, "unknown", "none", "present", "broken", "foreign")
	roundTrip(t, ha.StopFast, "fast", "immediate", "kill")
	roundTrip(t, ha.StartStandby, "standby", "primary")
	roundTrip(t, ha.RowKind(0), "missing", "allowed", "ignored", "refused")
}

func TestParseRole(t *testing.T) {
	if r, err := ha.ParseRole("main standby"); r != ha.RoleMainStandby || err != nil {
		t.Errorf("ParseRole(main standby) = %v, %v; want RoleMainStandby", r, err)
	}
	if r, err := ha.ParseRole("Primary"); r != ha.RoleUnknown || err == nil {
		t.Errorf("ParseRole(Primary) = %v, %v; want an error", r, err)
	}
}

func TestMemberID(t *testing.T) {
	for _, good := range []ha.MemberID{"m", "m1", "1", "node-a_7", "pg1.example.com", ha.MemberID(strings.Repeat("x", 63))} {
		if err := good.Validate(); err != nil {
			t.Error(err)
		}
	}
	for _, bad := range []ha.MemberID{"", "-m", "_m", "M", "m.", ".m", "m..1", "m.-1", "a/b", "m 1", "ü", "m\x00", ha.MemberID(strings.Repeat("x", 64))} {
		if err := bad.Validate(); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("%q", string(bad))) {
			t.Errorf("%q: %v; want an error that quotes it", string(bad), err)
		}
	}
}

func TestInstant(t *testing.T) {
	var start ha.Instant
	later := start.Add(1500e6)
	if later.Sub(start) != 1500e6 || later.String() != "1.5s" {
		t.Errorf("instant = %v, want 1.5s", later)
	}
}

func TestSyncSet(t *testing.T) {
	s := ha.SyncSet{K: 1, Members: []ha.MemberID{"m2", "m3"}}
	if s.String() != "ANY 1 (m2,m3)" || (ha.SyncSet{}).String() != "async" {
		t.Errorf("texts = %v, %v; want ANY 1 (m2,m3), async", s, ha.SyncSet{})
	}
	if !s.Has("m3") || s.Has("m1") {
		t.Errorf("%v: Has(m3) = %v and Has(m1) = %v, want true and false", s, s.Has("m3"), s.Has("m1"))
	}
	if !s.Equal(ha.SyncSet{K: 1, Members: []ha.MemberID{"m2", "m3"}}) || s.Equal(ha.SyncSet{K: 2, Members: s.Members}) ||
		s.Equal(ha.SyncSet{K: 1}) {
		t.Errorf("%v: Equal does not distinguish this set from others", s)
	}
}

func TestUncertain(t *testing.T) {
	if ha.Uncertain(nil) || ha.Uncertain(errors.New("no")) {
		t.Error("a plain failure is certain")
	}
	for _, ended := range []error{context.Canceled, context.DeadlineExceeded} {
		if !ha.Uncertain(fmt.Errorf("stop: %w", ended)) {
			t.Errorf("%v makes an action uncertain", ended)
		}
	}
	if !ha.Uncertain(fmt.Errorf("promote: %w", maybe{})) {
		t.Error("an error that says so is uncertain")
	}
}

type maybe struct{}

func (maybe) Error() string   { return "who knows" }
func (maybe) Uncertain() bool { return true }

func FuzzNames(f *testing.F) {
	f.Add("primary")
	f.Add("")
	f.Fuzz(func(t *testing.T, s string) {
		for _, v := range []interface {
			encoding.TextUnmarshaler
			encoding.TextMarshaler
		}{
			new(ha.Role), new(ha.State), new(ha.Trigger), new(ha.ActionKind), new(ha.Reason), new(ha.Hold), new(ha.OrderKind),
			new(ha.RequestKind), new(ha.AnswerCode), new(ha.Result), new(ha.Fault), new(ha.DataState), new(ha.StopMode), new(ha.Failure),
		} {
			if v.UnmarshalText([]byte(s)) != nil {
				continue
			}
			if text, err := v.MarshalText(); err != nil || string(text) != s {
				t.Fatalf("%T: %q was encoded as %q, %v; want the same text", v, s, text, err)
			}
		}
	})
}

// Enumerations appear in JSON by name, and are parsed by name too.
func ExampleState() {
	text, _ := json.Marshal(map[string]any{"state": ha.StateElecting, "role": ha.RoleCascade})
	fmt.Println(string(text))
	var s ha.State
	fmt.Println(json.Unmarshal([]byte(`"leader"`), &s) != nil)
	// Output:
	// {"role":"cascade standby","state":"electing"}
	// true
}
