// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package pagetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

// fill sets the value of a field, and notifies the page as if a user had typed it.
func (b *browser) fill(selector, text string) {
	b.Helper()
	value[bool](b, fmt.Sprintf(`Object.assign(document.querySelector(%q), {value: %q}).dispatchEvent(new Event("input"))`, selector, text))
}

// TestDashboard checks the tiles and charts, a scheduled switchover, the layout on a phone, and the
// view of a read-only client.
func TestDashboard(t *testing.T) {
	bin := fixture.Postgres(t)
	c := newCluster(t)
	b := open(t, serve(t, c))
	standby := ha.MemberID("m3")
	if c.Status.Get().Primary == standby {
		standby = "m2"
	}
	for tile, text := range map[string]string{
		"Synchronous standbys": string(standby), "Version": fmt.Sprint(bin.Major), "WAL archive": "Off", "Replication slots": "active", "Connections": "in use",
	} {
		b.shows(fmt.Sprintf(`.tiles [data-key=%q]`, tile), text)
	}
	b.shows(fmt.Sprintf(`[aria-label="member %s"] .badge`, standby), "synchronous")
	b.shows(`.chart[data-key="Replay lag"] .legend`, string(standby))
	b.press("24 hours")
	b.await(`state.recording.window === 24 * 3600e9`)

	b.press("Switch over…")
	b.fill("#target", string(standby))
	b.fill("#timing", "later")
	for _, wrong := range []string{"", "2020-01-01T03:00"} {
		b.fill("#time", wrong)
		b.shows("dialog .warn", "in the future")
		b.shows("dialog button:disabled", "Schedule")
	}
	at := time.Now().Add(2 * time.Hour).Truncate(time.Minute)
	b.fill("#time", at.Format("2006-01-02T15:04"))
	b.press("Schedule")
	b.do(chromedp.SendKeys(chromedp.CSS("#token"), token+"\r")) // logging in must not reset the form
	b.press("Schedule")
	b.shows("dialog .ok", "Scheduled for")
	b.press("Close")
	if s, err := c.Admin.Status(t.Context()); err != nil || s.Scheduled == nil || s.Scheduled.To != standby || s.Scheduled.NotBefore != at.UnixNano() {
		t.Errorf("want a switchover to %s at %v, got %+v, %v", standby, at, s.Scheduled, err)
	}
	b.shows(".now button", "Cancel it")
	b.fitsPhone("dashboard-phone")

	b.press("anna")
	b.do(chromedp.SendKeys(chromedp.CSS("#token"), readToken+"\r"), chromedp.EmulateViewport(390, 800))
	b.shows("#key", "viewer (read-only)")
	b.await(`!document.querySelector("[data-do=order], main details")`)
	b.shows(".now", "is scheduled for")
	b.await(`document.querySelector('.history [data-label="Data lost"]')?.checkVisibility()`)
}
