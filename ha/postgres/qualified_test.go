// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// plainEngine imitates an older release without qualified names.
type plainEngine struct{ hostEngine }

func (plainEngine) QualifiesNames() bool { return false }

// TestQualifiedNamesInARollingUpgrade replaces one manager at a time, in an upgrade and a
// downgrade. After each step both standbys must count as synchronous, under a name that the old and
// new releases both support.
func TestQualifiedNamesInARollingUpgrade(t *testing.T) {
	upgraded := map[ha.MemberID]bool{}
	c := newQuorumCluster(t, func(cfg *ha.Config) {
		if e, ok := cfg.Engine.(hostEngine); ok && !upgraded[cfg.Name] {
			cfg.Engine = plainEngine{e}
		}
	})
	a, b := c.standbys[0], c.standbys[1]
	for _, h := range []*host{a, c.primary, b, a, c.primary} {
		upgraded[h.cfg.Member] = !upgraded[h.cfg.Member]
		testkit.Must(t, h.node.Leave(c.ctx))
		testkit.Must(t, h.engine.Close())
		h.replaceEngine()
		h.run()
		var want []string
		for _, s := range c.standbys {
			name := string(s.cfg.Member)
			if upgraded[s.cfg.Member] && upgraded[c.primary.cfg.Member] {
				name += "@gausskit"
			}
			want = append(want, name)
		}
		slices.Sort(want)
		testkit.Await(t, 30*time.Second, fmt.Sprint(want), func() bool {
			const query = "SELECT coalesce(string_agg(application_name, ' ' ORDER BY application_name), '') FROM pg_stat_replication WHERE sync_state = 'quorum'"
			return c.primary.ask(c.ctx, t, query) == strings.Join(want, " ")
		})
		testkit.Must(t, c.primary.Write(c.ctx, rowKey()))
	}
}

// TestClientThatCountsAsAMemberIsReported covers unqualified standby names, with which the server
// can count a non-member client as a synchronous standby. The engine must not count that client,
// and must report that commits are unconfirmed.
func TestClientThatCountsAsAMemberIsReported(t *testing.T) {
	needPostgres(t)
	ctx, base := testContext(t), tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.cfg.Parameters["wal_level"] = "logical"
	primary.replaceEngine()
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	primary.exec(ctx, t, "SELECT pg_create_logical_replication_slot('changes', 'test_decoding')")
	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
	for name, start := range map[string]func() (end func()){
		"pg_receivewal": func() func() {
			return primary.replicationClient(ctx, t, "M2", "pg_receivewal", "--synchronous", "-D", primary.ownDir(t, tempDir(t)))
		},
		"logical": func() func() {
			return primary.replicationClient(ctx, t, "m2", "pg_recvlogical", "--start", "-S", "changes", "-f", "-", "-s", "1")
		},
		"standby with the members' role": func() func() {
			clone := standby.clone(ctx, t)
			clone.startUnmanaged(ctx, t, "primary_slot_name=")
			return func() { testkit.Must(t, clone.engine.Stop(ctx, ha.StopImmediate)) }
		},
	} {
		end := start()
		var o ha.Observation
		testkit.Await(t, 30*time.Second, "the report of "+name, func() bool { o = primary.observe(ctx, t); return o.Unconfirmed })
		if w, _ := o.Warnings.Get(ha.AlarmUnconfirmedCommits); len(o.Receivers) != 1 || !strings.Contains(w.Text, "is not that member") {
			t.Errorf("client %s: observation = %+v, want 1 receiver and a warning that the client is not that member", name, o)
		}
		end()
		testkit.Await(t, 30*time.Second, "the end of the report of "+name, func() bool { return !primary.observe(ctx, t).Unconfirmed })
	}
}
