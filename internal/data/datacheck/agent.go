// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

const (
	checkTimeout = 30 * time.Minute
	// promotionDelay is how long a pending check keeps a standby from being promoted. After that, an
	// unchecked primary is better than none.
	promotionDelay = 30 * time.Second
	// attempts is how often a check may fail to run before the result is inconclusive. The agent keeps
	// trying after that, with pauses that double up to maxRetryPause.
	attempts      = 4
	retryPause    = time.Second
	maxRetryPause = 5 * time.Minute
)

// Report is what a [Check] has found.
type Report struct {
	Findings []Finding
	// Skipped lists the relations that could not be read, for example because of a lock.
	Skipped []Finding
	// Pending lists the tests that have no result yet and must be repeated, such as the loading of a missing library.
	Pending []Finding
	// Sampled is true if relations were read, and any error only means that the time expired or a database was skipped.
	Sampled bool
}

// Check checks the given relations of the local server, or samples all if there are none. An error
// means that the check could not run; findings that are returned with it still count.
type Check func(ctx context.Context, only []Object) (Report, error)

// Config configures an [Agent]. All fields but the last two are required.
type Config struct {
	Cluster string
	Member  ha.MemberID
	RunDir  string
	Store   dcs.Store
	Check   Check
	Logger  *zap.Logger

	Repeater Repeater
	// Leaderless reports whether the cluster has no primary.
	Leaderless func() bool
	// CheckFiles, if set, returns an error if the server cannot read a file that a copy or a rewind needs.
	CheckFiles func(context.Context) error
	// IndexesBlockCopies is true if the server refuses to send a damaged page of an index.
	IndexesBlockCopies bool
}

// Agent runs the checks of one member.
type Agent struct {
	cfg      Config
	keys     keys
	due      chan struct{} // signals work for runChecks
	changed  chan struct{} // signals new findings to runRecords
	reported chan struct{} // signals a call of State
	saving   sync.Mutex    // serializes updates of the result

	mu       sync.Mutex // never held during I/O
	result   result
	server   server
	standing standing
	needed   bool      // no intact member has been elected; see readiness.LastResortDelay
	since    time.Time // when the server first answered with a check pending
	failure  string    // why the check is inconclusive
	failedAt string    // the mark.ID to which failure applies
}

// server is what the agent needs from the latest observation.
type server struct {
	answers bool
	empty   bool // the data directory holds no database
	version string
}

// New returns an agent with the result that the previous manager has saved.
func New(cfg Config) *Agent {
	a := &Agent{cfg: cfg, keys: keys(cfg.Cluster), due: make(chan struct{}, 1), changed: make(chan struct{}, 1), reported: make(chan struct{}, 1)}
	if err := read(cfg.RunDir, resultFile, &a.result); err != nil {
		cfg.Logger.Warn("cannot read the result of the last data check; checking again", zap.String("file", resultFile), zap.Error(err))
		a.result = result{Checked: unreadable}
	}
	return a
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// State returns what is known about the data, and starts a check if one is due. It implements
// ha.Config.CheckData.
func (a *Agent) State(o ha.Observation) ha.DataCheck {
	m := readMark(a.cfg.RunDir)
	a.mu.Lock()
	defer a.mu.Unlock()
	defer signal(a.reported)
	now := server{answers: o.Answers && o.Data == ha.DataPresent, empty: o.Data == ha.DataNone, version: o.ServerVersion}
	op, findings := a.result.due(m, now.version), a.result.findingsFor(m)
	if now != a.server || op != "" {
		a.server = now
		signal(a.due)
	}
	if op == "" || !now.answers {
		a.since = time.Time{}
	} else if a.since.IsZero() {
		a.since = time.Now()
	}
	switch {
	case o.Data == ha.DataNone, o.Data == ha.DataBroken, o.Data == ha.DataForeign:
		return ha.DataCheck{}
	case len(findings) > 0:
		return a.standing.failed(a.cfg.Member, findings, a.needed)
	case op == "" && len(a.result.libraries()) > 0:
		return ha.DataCheck{State: ha.DataCheckInconclusive, Detail: fmt.Sprintf(
			"it cannot read all of its data: %s", a.result.libraries()[0])}
	case op == "":
		return ha.DataCheck{State: ha.DataCheckPassed}
	case a.failure != "" && a.failedAt == m.ID:
		return ha.DataCheck{State: ha.DataCheckInconclusive, Detail: fmt.Sprintf(
			"its data could not be checked after the %s: %s; the manager keeps trying", op, excerpt.Shorten(a.failure, 400))}
	}
	check := ha.DataCheck{State: ha.DataCheckPending, Detail: fmt.Sprintf("its data is being checked after the %s", op)}
	if now.answers && !o.Writable && time.Since(a.since) < promotionDelay {
		check.Unfit = check.Detail
	}
	return check
}

// Run runs checks and exchanges records with the other members until ctx is done. The primary
// function returns the member that is the primary, or was the last one.
func (a *Agent) Run(ctx context.Context, primary func() ha.MemberID) {
	var workers sync.WaitGroup
	defer workers.Wait()
	workers.Go(func() { a.runChecks(ctx) })
	workers.Go(func() { a.runRepeats(ctx) })
	workers.Go(func() { a.watch(ctx, nil, a.reviewer(primary)) })
	workers.Go(func() { a.watch(ctx, nil, a.answerInquiries) })
	a.watch(ctx, a.changed, a.publisher(primary))
}

func (a *Agent) snapshot() (result, server) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.result, a.server
}

// runChecks runs each check that becomes due.
func (a *Agent) runChecks(ctx context.Context) {
	var (
		failures int
		last     mark
		retryAt  time.Time
	)
	for {
		select {
		case <-a.due: // State signals after each observation while a check is due
		case <-ctx.Done():
			return
		}
		m := readMark(a.cfg.RunDir)
		r, s := a.snapshot()
		op := r.due(m, s.version)
		if m != last || op == "" || !s.answers {
			last = m
			failures = 0
			retryAt = time.Time{}
		}
		switch {
		case s.empty && r.Findings != nil:
			a.update(func(r *result) { r.Findings = nil })
		case op == "" && r.Version == "" && s.version != "":
			a.update(func(r *result) { r.Version = s.version })
		case op == "", !s.answers, time.Now().Before(retryAt):
		default:
			if err := a.check(ctx, m, op, s.version, failures > 0); err != nil && ctx.Err() == nil {
				retryAt = time.Now().Add(min(retryPause<<min(failures, 10), maxRetryPause))
				failures++
				if failures >= attempts {
					a.setFailure(m, err.Error())
				}
			}
		}
	}
}

func (a *Agent) setFailure(m mark, why string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.failure, a.failedAt = why, m.ID
}

// check runs one check and saves its result. Skipped relations make the first attempt fail. Later
// attempts tolerate them, because a prepared transaction can hold a lock for days.
func (a *Agent) check(ctx context.Context, m mark, op Operation, version string, maySkip bool) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	began := time.Now()
	report, err := a.cfg.Check(ctx, nil)
	if err == nil && len(report.Skipped) > 0 && !maySkip {
		err = errors.New(report.Skipped[0].String())
	}
	if err != nil && len(report.Findings) == 0 {
		return err
	}
	a.record(m, Verdict{Findings: report.Findings, Pending: report.Pending}, func(r *result) { r.Checked, r.Version = m.ID, version })
	a.setFailure(m, "")
	for _, f := range report.Skipped {
		a.cfg.Logger.Warn("the data check skipped a relation; run gausskit verify later", zap.Stringer("relation", f))
	}
	if len(report.Findings)+len(report.Pending) == 0 {
		a.cfg.Logger.Info("the data check passed", zap.String("after", string(op)), zap.Duration("took", time.Since(began).Round(time.Millisecond)))
	}
	return nil
}

// record applies a verdict about the data as it was after the operation m. The function also, if it
// is not nil, makes further changes to the result.
func (a *Agent) record(m mark, v Verdict, also func(*result)) {
	for _, f := range v.Findings {
		a.cfg.Logger.Error("the data is damaged", zap.String("database", f.Database), zap.String("relation", f.Relation), zap.String("cause", f.Cause))
	}
	a.update(func(r *result) {
		r.Findings = v.applyTo(r.findingsFor(m))
		if m.ID != unreadable {
			r.Origin = m.Origin
		}
		r.addPending(v.Pending)
		if also != nil {
			also(r)
		}
	})
}

// update changes the result. It takes effect even if it cannot be saved, because a failing disk
// must not hide the damage that it caused.
func (a *Agent) update(change func(*result)) {
	a.saving.Lock()
	defer a.saving.Unlock()
	next, _ := a.snapshot()
	hadFindings := len(next.findingsFor(readMark(a.cfg.RunDir))) > 0
	change(&next)
	info, err := os.Stat(a.cfg.RunDir)
	if err == nil {
		err = write(a.cfg.RunDir, resultFile, atomicfile.OwnerOf(info), next)
	}
	if err != nil {
		a.cfg.Logger.Warn("cannot save the result of the data check", zap.Error(err))
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.result = next
	if !hadFindings {
		a.standing = doubtful // until the primary has checked its own copy
	}
	signal(a.changed)
}
