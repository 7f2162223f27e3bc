// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/data/datacheck"
)

func TestPartialSampleAnswersOnlyABriefInquiry(t *testing.T) {
	run(t, func(c *cluster) {
		c.with(func() {
			c.m1.report = func() (datacheck.Report, error) {
				return datacheck.Report{Sampled: true}, errors.New("a catalog is locked")
			}
		})
		for timeout, answered := range map[time.Duration]bool{5 * time.Minute: true, time.Hour: false} {
			ctx, cancel := context.WithTimeout(c.Context(), timeout)
			if _, err := c.m2.agent.CheckSource(ctx, "m1"); (err == nil) != answered {
				c.Errorf("CheckSource with a timeout of %v = %v, want a result: %t", timeout, err, answered)
			}
			cancel()
		}
	})
}

func TestSourceIsCheckedOnRequest(t *testing.T) {
	index := finding("t")
	index.Rebuildable = true
	reports := func(err error, findings ...datacheck.Finding) func() (datacheck.Report, error) {
		return func() (datacheck.Report, error) { return datacheck.Report{Findings: findings}, err }
	}
	for name, test := range map[string]struct {
		arrange         func(c *cluster)
		damage, failure string
	}{
		"intact":            {arrange: func(*cluster) {}},
		"undetected damage": {arrange: func(c *cluster) { c.with(func() { c.m1.damaged = []string{"t"} }) }, damage: "invalid page"},
		"known damage that the sample misses": {
			arrange: func(c *cluster) { c.m1.submit(datacheck.Verdict{Findings: []datacheck.Finding{finding("t")}}) }, damage: "invalid page",
		},
		"known damage, and no answer": {arrange: func(c *cluster) {
			c.m1.submit(datacheck.Verdict{Findings: []datacheck.Finding{finding("t")}})
			c.with(func() {
				c.m1.report = func() (datacheck.Report, error) { <-time.After(2 * time.Minute); return datacheck.Report{}, nil }
			})
		}, damage: "an earlier check found damage"},
		"a damaged index": {arrange: func(c *cluster) { c.with(func() { c.m1.report = reports(nil, index) }) }},
		"a damaged index and its table": {
			arrange: func(c *cluster) { c.with(func() { c.m1.report = reports(nil, index, finding("t")) }) }, damage: "invalid page",
		},
		"damage on both members": {arrange: func(c *cluster) {
			c.with(func() { c.m1.damaged = []string{"t"} })
			c.m2.submit(datacheck.Verdict{Findings: []datacheck.Finding{finding("t")}})
		}},
		"the check fails": {arrange: func(c *cluster) { c.with(func() { c.m1.report = reports(errors.New("too many clients")) }) }, failure: "too many clients"},
		"no manager":      {arrange: func(c *cluster) { c.m1.stop() }, failure: "did not answer"},
		"the primary is demoted meanwhile": {arrange: func(c *cluster) {
			c.m1.stop()
			put := func(key, value string) {
				if _, err := c.store.Commit(c.Context(), dcs.Txn{Then: []dcs.Op{{Key: ha.KeysOf("c").State() + key, Value: []byte(value)}}}); err != nil {
					c.Error(err)
				}
			}
			put("sessions/m1", "{}")
			put("members/m1", `{"state":"primary"}`)
			time.AfterFunc(5*time.Second, func() { put("members/m1", `{"state":"demoting"}`) })
		}, failure: "no longer the primary"},
		"the manager's lease has expired": {arrange: func(c *cluster) {
			c.m1.stop()
			status := dcs.Op{Key: ha.KeysOf("c").State() + "members/m1", Value: []byte("{}")}
			if _, err := c.store.Commit(c.Context(), dcs.Txn{Then: []dcs.Op{status}}); err != nil {
				c.Fatal(err)
			}
		}, failure: "no longer running"},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(c *cluster) {
				test.arrange(c)
				ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
				defer cancel()
				damage, err := c.m2.agent.CheckSource(ctx, "m1")
				if (damage == "") != (test.damage == "") || !strings.Contains(damage, test.damage) {
					c.Errorf("CheckSource found the damage %q, want %q", damage, test.damage)
				}
				if (err == nil) != (test.failure == "") || (err != nil && !strings.Contains(err.Error(), test.failure)) {
					c.Errorf("CheckSource returned the error %v, want %q", err, test.failure)
				}
				if test.damage != "" {
					c.m1.want("failed", "invalid page")
				}
				if s, err := c.store.Load(ctx, "c/data-check/inquiries/"); err == nil && len(s.Entries) > 0 {
					c.Errorf("the store still has %s, want no inquiry", s.Entries[0].Key)
				}
			})
		})
	}
}
