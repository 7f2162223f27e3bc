// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// The kinds of lines on the timeline.
const (
	kindStep   = "step"   // a new step starts
	kindOrder  = "order"  // an operator request
	kindFault  = "fault"  // an injected fault
	kindState  = "state"  // a node changes state
	kindWrites = "writes" // an event reported by the writing client
	kindCheck  = "check"  // the result of the checks after a step
	kindNote   = "note"
)

// timeline prints events as they happen. All methods are safe for concurrent use.
type timeline struct {
	out   io.Writer
	json  bool
	start time.Time
	fail  func(error) // called when the output can no longer be written

	mu      sync.Mutex
	headed  bool // the column headers have been printed
	primary ha.MemberID
	term    ha.Term
	lsn     ha.LSN
}

// event is a line of the timeline.
type event struct {
	Kind    string          `json:"kind"` // "event"
	At      float64         `json:"at"`   // seconds since the start
	What    string          `json:"what"`
	Primary ha.MemberID     `json:"primary,omitempty"` // the member that has been granted the primary role
	Term    ha.Term         `json:"term,omitempty"`
	LSN     string          `json:"lsn,omitempty"` // latest WAL position seen on a primary
	Text    string          `json:"text"`
	State   *ha.StateChange `json:"state,omitempty"`
}

func newTimeline(out io.Writer, asJSON bool, fail func(error)) *timeline {
	return &timeline{out: out, json: asJSON, start: time.Now(), fail: fail}
}

// now returns the monotonic time since the start.
func (t *timeline) now() time.Duration { return time.Since(t.start) }

// sawStatus records the primary from the cluster's status.
func (t *timeline) sawStatus(s *ha.ClusterStatus) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.primary, t.term = s.Primary, s.Term
}

// sawLSN records the primary's WAL position.
func (t *timeline) sawLSN(lsn ha.LSN) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lsn = max(t.lsn, lsn)
}

// say prints a line.
func (t *timeline) say(what, format string, args ...any) {
	t.print(event{What: what, Text: fmt.Sprintf(format, args...)})
}

// sayState prints a node's change of state.
func (t *timeline) sayState(c ha.StateChange) {
	t.print(event{What: kindState, Text: fmt.Sprintf("%s: %s -> %s: %s", c.Member, c.From, c.To, c.Why), State: &c})
}

func (t *timeline) print(e event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e.Kind = "event"
	e.At = t.now().Seconds()
	e.Primary = t.primary
	e.Term = t.term
	if t.lsn != 0 {
		e.LSN = t.lsn.String()
	}
	if t.json {
		t.line(e)
		return
	}
	const columns = "%8s  %-7s %4s  %-11s %-6s  %s\n"
	if !t.headed {
		t.headed = true
		t.write(columns, "seconds", "primary", "term", "LSN", "", "what happens")
	}
	if e.What == kindStep {
		t.write("\n%s\n", e.Text)
		return
	}
	term := ""
	if e.Term != 0 {
		term = e.Term.String()
	}
	t.write(columns, fmt.Sprintf("%.3f", e.At), cmp.Or(string(e.Primary), "-"), cmp.Or(term, "-"), cmp.Or(e.LSN, "-"), e.What, e.Text)
}

// line writes one JSON object. Encoding cannot fail for this program's types.
func (t *timeline) line(v any) {
	text, err := json.Marshal(v)
	if err != nil {
		t.fail(err)
		return
	}
	t.write("%s\n", text)
}

func (t *timeline) write(format string, args ...any) {
	if _, err := fmt.Fprintf(t.out, format, args...); err != nil {
		t.fail(fmt.Errorf("print: %w", err))
	}
}

// result prints the final result.
func (t *timeline) result(r *result) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.json {
		t.line(r)
		return
	}
	r.print(t.out)
}

// seconds formats a duration in seconds, for easy comparison.
func seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// short returns the first line of an error's text, truncated if it is long.
func short(text string) string {
	const most = 100
	line, _, _ := strings.Cut(text, "\n")
	if len(line) > most {
		line = line[:most-3] + "..."
	}
	return line
}
