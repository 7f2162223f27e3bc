// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func (c *cluster) planAll(restart bool, parameters map[string]string, rules ...string) params.Plan {
	p, err := c.Plan(c.Context(), params.Request{Restart: restart, Edit: func(s *params.Set) error {
		maps.Copy(s.Parameters, parameters)
		s.Access = rules
		return nil
	}})
	testkit.Must(c, err)
	return p
}

// The server takes the value "bad" at a reload, and does not start with it.
func TestFallbackToTheLastStart(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.apply(c.planAll(true, map[string]string{"memory": "1", "ciphers": "good"}), nil, "")
		c.apply(c.planAll(false, map[string]string{"memory": "1", "ciphers": "bad", "gausskit.permanent_slots": "barman"}), nil, "")
		m2 := c.servers[1]
		m2.stopAgent()
		c.startAgent(m2)
		testkit.Must(c, m2.Start(c.Context(), ha.StartSpec{Mode: ha.StartStandby, Upstream: ha.Upstream{Member: "m1", Address: c.servers[0].Address()}}))
		m2.Kill()
		c.expect("ciphers", "bad", "good!", "bad")
		c.expect("gausskit.permanent_slots", "barman", "barman", "barman")
		if o, err := m2.Observe(c.Context()); err != nil || !o.Running {
			c.Errorf("m2 is not running after the fallback: %v", err)
		}
		c.apply(c.plan("ciphers", "better", false), nil, "")
		c.expect("ciphers", "better", "better", "better")

		// If the error names the cause, the other changes stay.
		c.apply(c.plan("file", "/gone", false), nil, "")
		m2.Kill()
		c.expect("ciphers", "better", "better!", "better")
	})
}

func TestPendingRestartHoldsBackNothingElse(t *testing.T) {
	const rule = "host all all all reject"
	withCluster(t, func(c *cluster) {
		c.apply(c.planAll(false, map[string]string{"memory": "m2", "a": "1"}), nil, "")
		c.expect("a", "1", "1", "1")
		c.apply(c.planAll(false, map[string]string{"a": "2"}, rule), nil, "")
		c.expect("a", "2", "2", "2")
		c.expect("rules", rule, rule, rule)

		c.apply(c.planAll(true, nil, rule), ha.ErrFailed, "change 1 was rolled back")
		c.expect("memory", "", "", "")
		c.expect("a", "2", "2", "2")
		c.expect("rules", rule, rule, rule)
		if r, err := c.Record(c.Context()); err != nil || !strings.HasSuffix(r.Changes[0].Failure, "does not affect a") || r.Changes[1].Failure != "" {
			c.Errorf("the history is %+v, want a failure in the first change only: %v", r.Changes, err)
		}

		// A change with its restart is rolled back as a whole.
		c.apply(c.planAll(true, map[string]string{"memory": "m2", "a": "3"}), ha.ErrFailed, "change 3 was rolled back")
		c.expect("a", "2", "2", "2")
		c.expect("rules", rule, rule, rule)

		// A parameter that depends on the restart waits with it.
		c.apply(c.planAll(false, map[string]string{"memory": "1", "needs_memory": "1"}), nil, "")
		c.expect("needs_memory", "", "1", "")
		c.expect("rules", "", "", "")
	})
}

func TestPlanNamesHiddenRules(t *testing.T) {
	const own, reject = "host all app samenet scram-sha-256", "host all all all reject"
	withCluster(t, func(c *cluster) {
		for _, s := range c.servers[:2] {
			testkit.Must(c, s.agent.SetAccess(c.Context(), []string{own}))
		}
		expectRisk := func(p params.Plan, want string) {
			c.Helper()
			if got := strings.Join(p.Risks, "\n"); !strings.Contains(got, want) || (want == "") != (got == "") {
				c.Errorf("the risks are %q, want %q", got, want)
			}
		}
		expectRisk(c.planAll(false, nil, reject), fmt.Sprintf("on m1, m2, %q does not apply to connections that match %q", reject, own))
		expectRisk(c.planAll(false, nil, "host all bob all md5", "host orders bob 10.0.0.0/8 reject"), "never applies")
		same := c.planAll(false, nil, own)
		expectRisk(same, "")
		c.apply(same, nil, "")
		expectRisk(c.planAll(false, nil), "has no effect")
	})
}

func TestPlanWarnsWhenArchivingEnds(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.apply(c.plan("archive_mode", "on", true), nil, "")
		for value, want := range map[string]bool{"off": true, "always": false} {
			if risks := fmt.Sprint(c.plan("archive_mode", value, false).Risks); strings.Contains(risks, "no WAL is archived") != want {
				c.Errorf("archive_mode = %s has the risks %s, want a warning about the archive: %t", value, risks, want)
			}
		}
	})
}

// postgresql.conf or a restored backup may have turned archiving on.
func TestPlanWarnsOfArchiveModeOffWithoutAnEarlierValue(t *testing.T) {
	withCluster(t, func(c *cluster) {
		if risks := fmt.Sprint(c.plan("archive_mode", "off", false).Risks); !strings.Contains(risks, "no WAL is archived") {
			c.Errorf("the risks are %s, want a warning about the archive", risks)
		}
	})
}

func TestUndoWarnsWhenSlotsLoseTheirProtection(t *testing.T) {
	for _, u := range []struct{ name, value, want string }{
		{"gausskit.permanent_slots", "barman, spare", "drop the slots barman, spare"},
		{"max_slot_wal_keep_size", "100GB", "loses its WAL"},
		{"sync_replication_slots", "on", "subscribers no longer wait"},
	} {
		withCluster(t, func(c *cluster) {
			set := c.plan(u.name, u.value, false)
			c.apply(set, nil, "")
			undo, err := c.Plan(c.Context(), params.Request{Undo: 1})
			if testkit.Must(c, err); len(set.Risks) > 0 || !strings.Contains(fmt.Sprint(undo.Risks), u.want) {
				c.Errorf("the risks of setting and undoing %s are %q and %q, want only %q for the undo", u.name, set.Risks, undo.Risks, u.want)
			}
		})
	}
}

func TestUndoWarnsThatUnflushedDataRemains(t *testing.T) {
	for _, name := range []string{"fsync", "full_page_writes"} {
		withCluster(t, func(c *cluster) {
			c.apply(c.plan(name, "off", false), nil, "")
			undo, err := c.Plan(c.Context(), params.Request{Undo: 1})
			if testkit.Must(c, err); !strings.Contains(fmt.Sprint(undo.Risks), "until the data is on disk") {
				c.Errorf("the undo of %s = off has the risks %q, want a warning about a power loss", name, undo.Risks)
			}
		})
	}
}

func TestUndoWarnsWhenArchivingEnds(t *testing.T) {
	for name, want := range map[string]string{
		"archive_mode": "unless the member files set archive_mode", "archive_command": "without archive_command, no WAL is archived",
		"archive_library": "without archive_library", "restore_command": "without restore_command",
	} {
		withCluster(t, func(c *cluster) {
			c.allowed = []string{name}
			set := c.plan(name, "on", false)
			c.apply(set, nil, "")
			undo, err := c.Plan(c.Context(), params.Request{Undo: 1})
			testkit.Must(c, err)
			if changed := c.plan(name, "always", false); len(set.Risks)+len(changed.Risks) > 0 || !strings.Contains(fmt.Sprint(undo.Risks), want) {
				c.Errorf("the risks of setting, changing and undoing %s are %q, %q and %q, want only %q for the last", name, set.Risks, changed.Risks, undo.Risks, want)
			}
		})
	}
}

func TestStandbyThatDoesNotStreamIsNotFirst(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.servers[1].mu.Lock()
		c.servers[1].stalled = true
		c.servers[1].mu.Unlock()
		c.rest()
		if p := c.plan("memory", "1", false); p.First != "m3" {
			c.Errorf("%s tries the change first, want m3", p.First)
		}
	})
}

func TestPlanWarnsThatATimeoutEndsTheWaitOfAProcedure(t *testing.T) {
	for value, warns := range map[string]bool{"500ms": true, "0": false} {
		withCluster(t, func(c *cluster) {
			c.rest()
			testkit.Must(c, c.admin.SetConfig(c.Context(), func(s *ha.Settings) { s.Durability.K = 1 }))
			if risks := c.plan("statement_timeout", value, false).Risks; strings.Contains(fmt.Sprint(risks), "inside a procedure") != warns {
				c.Errorf("the risks of statement_timeout = %s are %q, want a warning about procedures: %t", value, risks, warns)
			}
		})
	}
}
