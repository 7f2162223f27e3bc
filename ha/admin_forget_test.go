// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"go.uber.org/zap/zapcore"
)

// TestDataIsLostButRecordsRemain covers a second run with new data directories and the old store.
// The managers must report why they cannot start. After the operator forgets the cluster, a new
// cluster must start.
func TestDataIsLostButRecordsRemain(t *testing.T) {
	inLab(t, func(l *lab) {
		l.write(l.healthy(3), "a")
		old := l.status().SystemID
		for _, n := range l.nodes {
			if err := n.Close(l.Context()); err != nil {
				l.Fatal(err)
			}
		}
		l.servers = hatest.NewServers() // new data directories
		l.members(2)
		l.pass(time.Minute)
		s := l.status()
		if s.Missing == nil || s.Missing.SystemID != old || !slices.Equal(s.Missing.Unseen, []ha.MemberID{"m3"}) {
			l.Fatalf("m3 may have the data: %+v\n%s", s.Missing, l.picture())
		}
		if a := adviceText(s); !strings.Contains(a, "Power on the host of m3") || strings.Contains(a, "forget") {
			l.Errorf("advice = %s, want advice to start m3 and none to forget", a)
		}
		logs, logged := logged(zapcore.WarnLevel)
		cfg := l.config("m3")
		logged(&cfg)
		l.start(cfg)
		short, cancel := context.WithTimeout(l.Context(), time.Minute)
		defer cancel()
		_, err := l.admin.AwaitPrimary(short)
		for _, want := range []string{"no member has the cluster's database", old} {
			if err == nil || !strings.Contains(err.Error(), want) {
				l.Errorf("AwaitPrimary: %v; want %q", err, want)
			}
			if p := l.nodes["m1"].Status().Problem; !strings.Contains(p, want) {
				l.Errorf("problem of m1: %q; want the text %q", p, want)
			}
		}
		if a := adviceText(l.status()); !strings.Contains(a, `"gausskit forget c1", which can lose`) {
			l.Errorf("advice = %s, want the command forget with its loss", a)
		}
		if lines := texts(logs["m3"]); len(lines) != 2 || !strings.Contains(lines[1], "code:no-primary") ||
			!strings.Contains(lines[0], "warn no member has the cluster's database "+old) {
			l.Errorf("log:\n%s\nwant a warning about the missing database", strings.Join(lines, "\n"))
		}
		if err := l.admin.Forget(l.Context(), "c1"); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), "m1, m2, m3") {
			l.Fatalf("nodes live: %v; want ErrRefused and the text \"m1, m2, m3\"", err)
		}
		for _, n := range l.nodes {
			if err := n.Close(l.Context()); err != nil {
				l.Fatal(err)
			}
		}
		if err := l.admin.Forget(l.Context(), "c1"); err != nil {
			l.Fatal(err)
		}
		if rest, err := l.store.Load(l.Context(), ""); err != nil || len(rest.Entries) != 0 {
			l.Fatalf("records = %+v, %v; want none", rest, err)
		}
		l.write(l.healthy(3), "b")
		if s := l.status(); s.Term != 1 || s.Missing != nil || s.SystemID == "" {
			l.Errorf("status = %+v, want a new database in term 1", s)
		}
	})
}

// fill writes records.
func fill(t *testing.T, store dcs.Store, values map[string]string) {
	t.Helper()
	for key, value := range values {
		if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: key, Value: []byte(value)}}}); err != nil {
			t.Fatal(err)
		}
	}
}

func keysOf(t *testing.T, store dcs.Store) []string {
	t.Helper()
	s, err := store.Load(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	var keys []string
	for _, e := range s.Entries {
		keys = append(keys, e.Key)
	}
	return keys
}

// TestForgetDeletesExactlyOneCluster forgets a cluster that has more records than fit into one
// transaction. Some of them are unreadable, or unknown to this release.
func TestForgetDeletesExactlyOneCluster(t *testing.T) {
	store := memory.New()
	neighbours := map[string]string{"orders-2/state/identity": `{"systemId":"2"}`, "order/state/config": "{}", "orders2/history/001": "{}", "orders": "x", "zzz/x": ""}
	fill(t, store, neighbours)
	mine := map[string]string{
		"orders/state/identity": `{"systemId":"1"}`, "orders/state/reign": "not JSON", "orders/state/members/m1": `{"state":"of a later release"}`,
		"orders/state/later/part": "?", "orders/later": "?", "orders/backups/1/x": "?",
	}
	for i := range 256 {
		mine[fmt.Sprintf("orders/history/%03d", i)] = "{}"
	}
	fill(t, store, mine)
	admin := ha.NewAdmin(store, "orders", "me")

	names, err := ha.Clusters(t.Context(), store)
	if err != nil || !slices.Equal(names, []string{"order", "orders", "orders-2", "orders2"}) {
		t.Errorf("clusters = %q, %v; want orders and its three neighbours", names, err)
	}
	for _, name := range []string{"", "order", "orders/", "Orders"} {
		if err := admin.Forget(t.Context(), name); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), `it is "orders"`) {
			t.Errorf("Forget confirmed with %q = %v, want a refusal that names the cluster", name, err)
		}
	}
	p, err := admin.Plan(t.Context(), ha.Order{Kind: ha.OrderForget, Confirm: "orders"})
	if err != nil || p.Refused != "" || len(p.Steps) != 2 || !strings.Contains(p.Steps[0], "m1") || !strings.Contains(p.Risk, "database 1") {
		t.Errorf("plan = %+v, %v; want two steps that name m1, and a risk that names the database", p, err)
	}
	if got := len(keysOf(t, store)); got != len(neighbours)+len(mine) {
		t.Errorf("a plan has changed something: %d keys", got)
	}
	if _, err := admin.Apply(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	if left := keysOf(t, store); len(left) != len(neighbours) {
		t.Errorf("keys left = %q, want only those of the other clusters", left)
	}
	if err := admin.Forget(t.Context(), "orders"); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), `has no cluster "orders"`) {
		t.Errorf("second Forget = %v, want a refusal because the cluster does not exist", err)
	}
	for _, name := range []string{"", "/", "orders-2/state", "*"} {
		if err := ha.NewAdmin(store, name, "me").Forget(t.Context(), name); !errors.Is(err, ha.ErrRefused) {
			t.Errorf("Forget of the cluster %q = %v, want ErrRefused", name, err)
		}
	}
	if left := keysOf(t, store); len(left) != len(neighbours) {
		t.Errorf("keys left = %q, want those of the other clusters", left)
	}
}

// TestForgetRefusesRunningMembers checks that any key with a lease counts as a running member.
func TestForgetRefusesRunningMembers(t *testing.T) {
	for _, key := range []string{"orders/state/sessions/m1", "orders/state/grant", "orders/locks/later"} {
		store := memory.New()
		fill(t, store, map[string]string{"orders/state/identity": `{"systemId":"1"}`})
		lease, err := store.Grant(t.Context(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: key, Value: []byte("{}"), Lease: lease}}}); err != nil {
			t.Fatal(err)
		}
		admin := ha.NewAdmin(store, "orders", "me")
		if err := admin.Forget(t.Context(), "orders"); !errors.Is(err, ha.ErrRefused) {
			t.Errorf("Forget with the record %s = %v, want ErrRefused", key, err)
		}
		if left := keysOf(t, store); len(left) != 2 {
			t.Errorf("keys left after the refusal for %s = %q, want both", key, left)
		}
		if err := store.Revoke(t.Context(), lease); err != nil {
			t.Fatal(err)
		}
		if err := admin.Forget(t.Context(), "orders"); err != nil || len(keysOf(t, store)) != 0 {
			t.Errorf("Forget after %s expired = %v, want nil and no keys left", key, err)
		}
	}
}

// meddler is a store that calls a function just before its nth transaction.
type meddler struct {
	dcs.Store
	before func(n int)
	n      int
}

func (m *meddler) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	m.n++
	m.before(m.n)
	return m.Store.Commit(ctx, txn)
}

// TestForgetRacesWithAStartingNode checks that a starting node loses none of its records, whether
// it is a new member or an existing one.
func TestForgetRacesWithAStartingNode(t *testing.T) {
	for _, c := range []struct {
		when   int
		member string
		want   string
	}{
		{1, "m1", "stop them first"}, // nothing was deleted, and the second plan sees the running node
		{1, "m9", "restart the manager of m9"},
		{2, "m1", ""}, // the node belongs to the new cluster
		{2, "m9", ""},
	} {
		store := memory.New()
		old := map[string]string{"orders/state/identity": `{"systemId":"1"}`, "orders/state/members/m1": "{}"}
		for i := range 200 {
			old[fmt.Sprintf("orders/history/%03d", i)] = "{}"
		}
		fill(t, store, old)
		lease, err := store.Grant(t.Context(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		own := []string{"orders/state/members/" + c.member, "orders/state/sessions/" + c.member}
		m := &meddler{Store: store}
		m.before = func(n int) {
			if n != c.when {
				return
			}
			txn := dcs.Txn{Then: []dcs.Op{{Key: own[0], Value: []byte("{}")}, {Key: own[1], Value: []byte("{}"), Lease: lease}}}
			if _, err := store.Commit(t.Context(), txn); err != nil {
				t.Fatal(err)
			}
		}
		err = ha.NewAdmin(m, "orders", "me").Forget(t.Context(), "orders")
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: error = %v, want %q", c, err, c.want)
		}
		left := keysOf(t, store)
		if c.when == 1 && c.member == "m1" {
			if len(left) != len(old)+1 {
				t.Errorf("%+v: refused, and %d keys of %d are left", c, len(left), len(old)+1)
			}
			continue
		}
		if !slices.Equal(left, own) {
			t.Errorf("%+v: keys left = %q, want %q", c, left, own)
		}
	}
}

// TestDataOutlivesItsRecords checks that a cluster can restart after Admin.Forget has deleted its
// records. It uses the data of the first member to start, and the other members join that one.
func TestDataOutlivesItsRecords(t *testing.T) {
	inLab(t, func(l *lab) {
		last := l.healthy(3)
		l.write(last, "a")
		id := l.status().SystemID
		for _, m := range []ha.MemberID{l.other(last), l.other(last, l.other(last)), last} {
			if m == last {
				l.write(last, "b")
			}
			if err := l.nodes[m].Close(l.Context()); err != nil {
				l.Fatal(err)
			}
		}
		if err := l.admin.Forget(l.Context(), "c1"); err != nil {
			l.Fatal(err)
		}
		l.start(l.config(last))
		l.eventually(time.Minute, "a primary", func() bool { return l.status().Writable })
		for _, m := range []ha.MemberID{l.other(last), l.other(last, l.other(last))} {
			l.start(l.config(m))
		}
		if now := l.settled(3); now != last || l.status().SystemID != id {
			l.Errorf("%s leads database %s", now, l.status().SystemID)
		}
		for _, m := range []ha.MemberID{"m1", "m2", "m3"} {
			l.has(m, "a", "b")
		}
	})
}

// adviceText returns the remedies of a status, one in each line.
func adviceText(s ha.ClusterStatus) string {
	var b strings.Builder
	for _, r := range s.Advice {
		b.WriteString(r.Text + "\n")
	}
	return b.String()
}
