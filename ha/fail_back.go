// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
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
func (m FailBackMode) String() string { return nameOf(m, failBackNames[:]) }

// MarshalText returns the same text as String.
func (m FailBackMode) MarshalText() ([]byte, error) { return marshalName(m, failBackNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *FailBackMode) UnmarshalText(text []byte) error {
	return unmarshalName(m, failBackNames[:], text)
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
	// next switchover or failover goes to that member. With preferred, the primary also switches
	// over to it automatically.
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

const day = 24 * time.Hour

// open reports whether the window is open at the given time, in Unix nanoseconds.
func (f FailBack) open(wall int64) bool {
	at := time.Duration(wall) % day
	switch {
	case f.From == f.To:
		return true
	case f.From < f.To:
		return f.From <= at && at < f.To
	}
	return at >= f.From || at < f.To
}

// failBackText is the text form of FailBack.
type failBackText struct {
	Mode   FailBackMode `json:"mode"`
	After  string       `json:"after,omitempty"`
	Window string       `json:"window,omitempty"`
}

var errWindow = errors.New("want a time window such as \"02:00-04:30\"")

// MarshalJSON writes {"mode":"preferred","after":"10m0s","window":"02:00-04:30"}.
func (f FailBack) MarshalJSON() ([]byte, error) {
	t := failBackText{Mode: f.Mode}
	if f.After != 0 {
		t.After = f.After.String()
	}
	if f.From != f.To {
		clock := func(d time.Duration) string { return fmt.Sprintf("%02d:%02d", d/time.Hour, d%time.Hour/time.Minute) }
		t.Window = clock(f.From) + "-" + clock(f.To)
	}
	return json.Marshal(t)
}

// UnmarshalJSON reads what MarshalJSON writes.
func (f *FailBack) UnmarshalJSON(text []byte) error {
	var t failBackText
	strict := json.NewDecoder(bytes.NewReader(text))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&t); err != nil {
		return err
	}
	out := FailBack{Mode: t.Mode}
	if t.After != "" {
		var err error
		if out.After, err = time.ParseDuration(t.After); err != nil {
			return fmt.Errorf("after: %w", err)
		}
	}
	if t.Window != "" {
		var h1, m1, h2, m2 int
		n, err := fmt.Sscanf(t.Window, "%02d:%02d-%02d:%02d", &h1, &m1, &h2, &m2)
		inRange := h1 <= 23 && h2 <= 24 && m1 <= 59 && m2 <= 59
		if err != nil || n != 4 || len(t.Window) != len("00:00-00:00") || !inRange {
			return fmt.Errorf("window %q: %w", t.Window, errWindow)
		}
		out.From = time.Duration(h1)*time.Hour + time.Duration(m1)*time.Minute
		out.To = time.Duration(h2)*time.Hour + time.Duration(m2)*time.Minute
	}
	*f = out
	return nil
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
	if ho.now < due || !f.open(ho.in.View.Wall) || !ho.store.ready() || !ho.lock.held() {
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
