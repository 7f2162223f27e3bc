// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/excerpt"
	"github.com/gausskit/gausskit/internal/message/frozen"
)

const (
	repeatInterval = 10 * time.Second
	// repeatRest is how many times its own duration a test rests, unless its files are replaced.
	repeatRest = 10
)

// Repeater repeats single tests on the local server. It needs no primary.
type Repeater interface {
	// Files returns the files that a finding applies to now. It is cheap.
	Files(context.Context, Finding) (string, error)
	// Repeat returns an empty report and no error only if the cause of the finding is gone.
	Repeat(context.Context, Finding) (Report, error)
}

// Evidence says whether the sign of some damage can disappear while the damage stays. Older releases store 0.
type Evidence int

// The kinds of evidence, from the most durable to the least.
const (
	Stable Evidence = iota + 1 // the test fails until the relation is repaired
	Absent                     // a file is missing, and WAL replay may create it again with gaps
	Fading                     // the test passes once the table has grown or the server has advanced
)

// evidence also classifies the findings of older releases.
func (f Finding) evidence() Evidence {
	namesDataFile := strings.Contains(f.Cause, "base/") || strings.Contains(f.Cause, "pg_tblspc/") // and not a library
	switch {
	case f.Evidence != 0:
		return f.Evidence
	case f.Rebuildable:
	case strings.Contains(f.Cause, frozen.DamageFromFuture):
		return Fading
	case strings.Contains(f.Cause, frozen.DamageThroughIndex) && namesDataFile: // REINDEX removes the trace of the lost rows
		return Fading
	case strings.HasSuffix(f.Cause, frozen.DamageMissingFile):
		return Absent
	}
	return Stable
}

// filesWith returns the damaged files of two findings for one table. If a table's own file is not known yet, the
// result is unknown too, so that the replacement of an index does not clear it.
func (f Finding) filesWith(g Finding) string {
	if (f.Files == "" && !f.Rebuildable) || (g.Files == "" && !g.Rebuildable) {
		return ""
	}
	return strings.Join(slices.Compact(slices.Sorted(strings.FieldsSeq(f.Files+" "+g.Files))), " ")
}

func (r *result) addPending(pending []Finding) {
	for _, f := range pending {
		known := slices.ContainsFunc(r.Pending, func(g Finding) bool { return g.Object == f.Object && g.Library == f.Library })
		f.Cause = excerpt.Shorten(f.Cause, maxCause)
		if !known && len(r.Pending) < maxFindings {
			r.Pending = append(slices.Clip(r.Pending), f)
		}
	}
}

func (r *result) libraries() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Pending), func(f Finding) bool { return f.Library == "" })
}

// exchange replaces or removes a finding, unless another check has changed it meanwhile.
func (r *result) exchange(old Finding, with ...Finding) {
	for _, list := range []*[]Finding{&r.Findings, &r.Pending} {
		if i := slices.Index(*list, old); i >= 0 {
			*list = slices.Concat((*list)[:i], with, (*list)[i+1:])
		}
	}
}

// rest is when a test is repeated if its files stay the same.
type rest struct {
	until time.Time
	files string
}

// runRepeats repeats the failed and the pending tests until ctx is done.
func (a *Agent) runRepeats(ctx context.Context) {
	rests := map[Finding]rest{}
	for a.cfg.Repeater != nil && wait.For(ctx, repeatInterval) {
		r, s := a.snapshot()
		if !s.answers || len(r.Findings)+len(r.Pending) == 0 {
			continue
		}
		m := readMark(a.cfg.RunDir)
		open := slices.Concat(r.Pending, r.findingsFor(m))
		maps.DeleteFunc(rests, func(f Finding, _ rest) bool { return !slices.Contains(open, f) })
		for i, f := range open {
			rests[f] = a.repeat(ctx, m, f, i < len(r.Pending), rests[f])
		}
	}
}

// repeat runs one test unless it is resting, and saves the result.
func (a *Agent) repeat(ctx context.Context, m mark, f Finding, pending bool, last rest) rest {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	files, _ := a.cfg.Repeater.Files(ctx, f) // Repeat meets the same error
	if files == last.files && time.Now().Before(last.until) {
		return last
	}
	began, complete := time.Now(), f
	complete.Evidence = f.evidence()
	if f.Files == "" {
		complete.Files = files
	}
	report, err := a.cfg.Repeater.Repeat(ctx, complete)
	switch {
	case readMark(a.cfg.RunDir) != m: // the data has changed meanwhile
	case err == nil && len(report.Findings)+len(report.Skipped) == 0:
		a.update(func(r *result) { r.exchange(f) })
		a.cfg.Logger.Info("a repeated data check passed", zap.Stringer("finding", f))
	case pending && len(report.Findings) > 0:
		a.record(m, Verdict{Findings: report.Findings}, func(r *result) { r.exchange(f) })
	default:
		if f.Rebuildable && len(report.Findings) > 0 && report.Findings[0].Rebuildable { // the alarm names the next index
			complete.Cause, complete.Files = excerpt.Shorten(report.Findings[0].Cause, maxCause), complete.filesWith(report.Findings[0])
		}
		if complete != f {
			a.update(func(r *result) { r.exchange(f, complete) })
		}
	}
	return rest{time.Now().Add(repeatRest * time.Since(began)), files}
}
