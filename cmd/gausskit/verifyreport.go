// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/data/verify"
)

// verifyProgress returns a function that prints a line of progress every few seconds.
func (p *verifyCommand) verifyProgress() func(verify.Progress) {
	interval := 30 * time.Second
	if p.screen.out {
		interval = 3 * time.Second
	}
	began := time.Now()
	next := began.Add(time.Second)
	return func(v verify.Progress) {
		if time.Now().Before(next) {
			return
		}
		next = time.Now().Add(interval)
		text := mebibytes(v.Bytes)
		if v.Total > v.Bytes {
			text = fmt.Sprintf("%s of %s (%d%%)", text, mebibytes(v.Total), 100*v.Bytes/v.Total)
		}
		fmt.Fprintf(p.errOut, "%6.1f s  %s, database %s\n", time.Since(began).Seconds(), text, plain(v.Database))
	}
}

func mebibytes(n int64) string { return fmt.Sprintf("%.0f MiB", float64(n)/(1<<20)) }

func (p *verifyCommand) writeVerifyResult(o verify.Options, result verify.Result, elapsed time.Duration, failure error) error {
	if p.options.output == outputJSON {
		result.Findings = append([]verify.Finding{}, result.Findings...)
		report := struct {
			verify.Result
			Quick   bool    `json:"quick"`
			Seconds float64 `json:"seconds"`
			Error   string  `json:"error,omitempty"`
		}{Result: result, Quick: o.Quick, Seconds: elapsed.Round(time.Millisecond).Seconds()}
		if failure != nil {
			report.Error = failure.Error()
		}
		return p.writeJSON(report)
	}
	for _, f := range append(result.Damage(), result.Unchecked()...) {
		color := yellow
		if f.Damaged() {
			color = red
		}
		fmt.Fprintf(p.out, "%s  %s\n", p.paint(color, string(f.Kind)), plain(f.String()))
		p.wrapped(p.out, "  fix: ", plain(f.Fix), plainStyle)
	}
	if result.Omitted > 0 {
		fmt.Fprintf(p.out, "%d more findings are not shown.\n", result.Omitted)
	}
	for _, note := range result.Notes {
		p.wrapped(p.out, "note: ", plain(note), faint)
	}
	work := fmt.Sprintf("Checked %d relations (%s)", result.Relations, mebibytes(result.Bytes))
	if o.Quick {
		work = fmt.Sprintf("Sampled %d relations", result.Relations)
	}
	var outcomes []string
	damage := result.Damage()
	for i, m := range result.Members {
		outcome := p.paint(green, "passed")
		disputed := slices.ContainsFunc(damage, func(f verify.Finding) bool { return f.Undecided && (i == 0 || f.Member == m.Name) })
		proven := slices.ContainsFunc(damage, func(f verify.Finding) bool { return !f.Undecided && f.Member == m.Name })
		if disputed && !proven {
			outcome = p.paint(red, "undecided")
		} else if m.Damaged {
			outcome = p.paint(red, "failed")
		} else if !m.Complete {
			outcome = p.paint(yellow, "incomplete")
		}
		outcomes = append(outcomes, plain(m.Name)+" "+outcome)
	}
	fmt.Fprintf(p.out, "%s in %.1f s: %s\n", work, elapsed.Seconds(), strings.Join(outcomes, ", "))
	return nil
}
