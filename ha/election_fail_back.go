// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"encoding/json"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/fields"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// FailBackMode selects the effect of a member's Preferred tag.
type FailBackMode uint8

// The fail-back modes.
const (
	FailBackNever     FailBackMode = iota // no effect
	FailBackNeeded                        // the next switchover or failover prefers the member
	FailBackPreferred                     // the primary also switches over to the preferred member automatically; see FailBack
)

var failBackNames = [...]string{"never", "needed", "preferred"} // read-only

// String returns the mode in lower case.
func (m FailBackMode) String() string { return enum.StoredName(m, failBackNames[:]) }

// MarshalText returns the same text as String.
func (m FailBackMode) MarshalText() ([]byte, error) { return enum.Marshal(m, failBackNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *FailBackMode) UnmarshalText(text []byte) error {
	return enum.Unmarshal(m, failBackNames[:], text)
}

// DefaultFailBackAfter is how long a preferred member must be eligible for promotion before the
// primary switches over to it.
const DefaultFailBackAfter = 10 * time.Minute

// FailBack controls whether and when a preferred member (Tags.Preferred) becomes primary again. The
// zero value means never.
//
// With FailBackPreferred, a primary that is not itself preferred requests a switchover with the
// cause "fail-back". The target must be a preferred member. It must have been able to take over
// without data loss for the whole period given by the After field, as measured by the primary's
// clock. The time of day must also be within the window. No request is made during a pause or
// another request. After a rejected attempt, the wait starts again.
type FailBack struct {
	// Mode is the effect of a member's preferred tag. With never it has none. With needed, the
	// next switchover goes to that member, as does a failover if no member has more WAL or better
	// health. With preferred, the primary also switches over to it automatically.
	Mode FailBackMode
	// After is how long the member must be healthy before an automatic switchover in mode
	// preferred. 0 means 10 min.
	After time.Duration
	// From is the start of the daily window for automatic switchovers, as the time since
	// midnight UTC on the primary's clock. If start and end are both 0, the window is the whole day.
	From time.Duration
	// To is the end of the daily window. A value before the start means the next day.
	To time.Duration
}

func (f FailBack) window() fields.Window { return fields.Window{From: f.From, To: f.To} }

// failBackText is the text form of FailBack.
type failBackText struct {
	Mode   FailBackMode `json:"mode"`
	After  string       `json:"after,omitempty"`
	Window string       `json:"window,omitempty"`
}

// MarshalJSON writes {"mode":"preferred","after":"10m0s","window":"02:00-04:30"}.
func (f FailBack) MarshalJSON() ([]byte, error) {
	return json.Marshal(failBackText{Mode: f.Mode, After: fields.FormatDuration(f.After), Window: f.window().String()})
}

// UnmarshalJSON reads what MarshalJSON writes.
func (f *FailBack) UnmarshalJSON(text []byte) error {
	var t failBackText
	if err := fields.DecodeStrictly(text, &t); err != nil {
		return err
	}
	after, err := fields.ParseDuration("after", t.After)
	if err != nil {
		return err
	}
	window, err := fields.ParseWindow(t.Window)
	if err == nil {
		*f = FailBack{Mode: t.Mode, After: after, From: window.From, To: window.To}
	}
	return err
}

// failBack requests a switchover to a preferred member that has been fit for long enough, within
// the daily window.
func (ho *handover) failBack() {
	f := ho.set.FailBack
	wanted := f.Mode == FailBackPreferred && !ho.in.Self.Tags.Preferred
	operatorActive := ho.c.Paused() || ho.c.RequestRev != 0
	if !wanted || operatorActive || ho.lock.promotionRev == 0 || ho.lock.lapsed() {
		ho.preferredFitSince, ho.preferred = 0, ""
		return
	}
	fit := MemberID("")
	for i := range ho.c.Members {
		x := &ho.c.Members[i]
		if !x.Status.Tags.Preferred || judgeTarget(ho.c, &ho.in.View.Obs, Request{Kind: RequestSwitchover}, x.Name) != ReasonEligible {
			continue
		}
		if fit == "" || x.Name == ho.preferred {
			fit = x.Name
		}
	}
	switch {
	case fit == "":
		ho.preferredFitSince, ho.preferred = 0, ""
	case fit != ho.preferred:
		ho.preferredFitSince, ho.preferred = ho.now, fit
	}
	if fit == "" {
		return
	}
	due := ho.preferredFitSince.Add(cmp.Or(f.After, DefaultFailBackAfter))
	ho.wakeAt(due)
	open := f.window().Open(ho.in.View.Wall) && (f.From == f.To || !ho.in.View.WallUntrusted)
	if ho.now < due || !open || !ho.store.ready() || !ho.lock.held() {
		return
	}
	ho.preferredFitSince = ho.now // after a rejection, the wait starts again
	k := ho.keys()
	q := Request{
		ID: "fail-back-" + ho.in.Self.Instance + "-" + strconv.FormatUint(ho.lastAction, 10), Kind: RequestSwitchover, To: fit, Term: ho.lock.term,
		By: string(ho.in.Self.Name), Why: "preferred member", Cause: "fail-back", Wall: ho.in.View.Wall,
	}
	ho.store.commit(ActAnswer, dcs.Txn{
		If:   []dcs.Cond{{Key: k.grant(), Modified: ho.lock.revision}, {Key: k.request()}, {Key: k.pause()}},
		Then: []dcs.Op{{Key: k.request(), Value: encode(q)}},
	})
}
