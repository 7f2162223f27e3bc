// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
)

// check is a client's question to one agent, which writes its answer into the same key. The key expires
// with the client's lease.
type check struct {
	Member ha.MemberID `json:"member"`
	Major  int         `json:"major,omitempty"` // the major version to check; 0 asks only for the versions

	Request json.RawMessage `json:"request,omitempty"` // for a catalogUpgrader
	Phase   Phase           `json:"phase,omitempty"`   // in which Request is valid
	Answer  json.RawMessage `json:"answer,omitempty"`

	Begun     bool     `json:"begun,omitempty"`
	Answered  bool     `json:"answered,omitempty"`
	Running   string   `json:"running,omitempty"`
	Installed string   `json:"installed,omitempty"`
	Notes     []string `json:"notes,omitempty"`
	Problem   string   `json:"problem,omitempty"`

	// The results of a cataloger; 0 if unknown.
	RunningCatalog   int `json:"runningCatalog,omitempty"`
	InstalledCatalog int `json:"installedCatalog,omitempty"`

	Properties *properties `json:"properties,omitempty"` // nil unless the engine is a describer
}

const (
	checkTTL     = 15 * time.Second
	beginTimeout = 30 * time.Second // how long an agent may take to begin a check
)

// ask sends a check to each member and returns the answers. It fails if any member reports a problem.
func (r records) ask(ctx context.Context, members []ha.MemberID, major int) ([]check, error) {
	return r.send(ctx, members, check{Major: major})
}

func (r records) send(ctx context.Context, members []ha.MemberID, question check) (answers []check, err error) {
	err = exchange.Renewing(ctx, r.store, checkTTL, func(ctx context.Context, lease dcs.LeaseID) error {
		answers, err = r.collect(ctx, lease, members, question)
		return err
	})
	if err != nil {
		return nil, err
	}
	return answers, problemsOf(answers)
}

// collect writes a question for each member, and waits until all have answered.
func (r records) collect(ctx context.Context, lease dcs.LeaseID, members []ha.MemberID, question check) ([]check, error) {
	id := rand.Text()
	began := time.Now()
	answers := make([]check, len(members))
	for _, m := range members {
		question.Member = m
		if _, err := exchange.Put(ctx, r.store, r.checks(m)+id, lease, question); err != nil {
			return nil, err
		}
	}
	err := r.await(ctx, func(s state) (bool, error) {
		all := true
		for i, m := range members {
			e, _ := s.entries.Get(r.checks(m) + id)
			switch q := &answers[i]; {
			case json.Unmarshal(e.Value, q) != nil:
				return false, fmt.Errorf("the store has lost the check request for %s; try again", m)
			case q.Answered:
			case !alive(s.cluster, m):
				return false, refuse("the manager of %s stopped during the check", m)
			case !q.Begun && time.Since(began) > beginTimeout:
				return false, refuse("the manager of %s does not answer; if it runs an older gausskit, upgrade gausskit first", m)
			default:
				all = false
			}
		}
		return all, nil
	})
	return answers, err
}

// problemsOf lists each problem once, with the members that have it.
func problemsOf(answers []check) error {
	var lines []string
	members := map[string][]string{}
	for _, q := range answers {
		for problem := range strings.Lines(q.Problem) {
			if problem = strings.TrimSpace(problem); members[problem] == nil {
				lines = append(lines, problem)
			}
			members[problem] = append(members[problem], string(q.Member))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	for i, problem := range lines {
		lines[i] = strings.Join(members[problem], ", ") + ": " + problem
	}
	return refuse("%s", strings.Join(lines, "\n"))
}

// nextCheck finds an unanswered check for this member.
func (a *agent) nextCheck(s dcs.Snapshot) (dcs.Entry, check, bool) {
	for _, e := range s.Entries {
		var q check
		if strings.HasPrefix(e.Key, a.checks(a.Member)) && json.Unmarshal(e.Value, &q) == nil && !q.Answered {
			return e, q, true
		}
	}
	return dcs.Entry{}, check{}, false
}

func (a *agent) answer(ctx context.Context, s state, e dcs.Entry, q check) (err error) {
	q.Begun = true
	if e.Modified, err = exchange.Answer(ctx, a.store, e, e.Key, q); err != nil {
		return err
	}
	err = exchange.WhileUnchanged(ctx, a.store, e.Key, e.Modified, func(ctx context.Context) (err error) {
		switch {
		case q.Request != nil:
			err = a.serveCatalogs(ctx, s, &q)
		case q.Major == 0:
			err = a.readVersions(ctx, &q)
		case a.converter == nil:
			err = errors.New("--to is only for PostgreSQL; for openGauss, set server.upgradePrograms and omit it")
		default:
			q.Notes, err = a.converter.PrepareUpgrade(ctx, q.Major)
			if d, ok := a.Engine.(describer); ok && err == nil {
				q.Properties = new(properties)
				q.Properties.Build, q.Properties.Checksums, err = d.UpgradeProperties(ctx)
			}
			err = errors.Join(err, a.converter.DiscardUpgrade(ctx))
		}
		return err
	})
	q.Answered = true
	if err != nil {
		q.Problem = err.Error()
	}
	_, err = exchange.Answer(ctx, a.store, e, e.Key, q)
	return err
}
