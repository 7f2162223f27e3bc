// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
)

// withSavedRecords returns the configuration of a member that has saved the records of cluster orders.
func withSavedRecords(t *testing.T, records *ha.Cluster) *Config {
	t.Helper()
	c := &Config{Cluster: "orders", Name: "m1", DataDir: filepath.Join(t.TempDir(), "data")}
	saved, err := json.Marshal(map[string]any{"format": 1, "cluster": "orders", "records": records})
	if err := errors.Join(err, os.Mkdir(c.runDir(), 0o700), os.WriteFile(c.recordsFile(), saved, 0o600)); err != nil {
		t.Fatal(err)
	}
	return c
}

// runCluster runs two members until one is the primary, stops them, and returns the records.
func runCluster(t *testing.T, store dcs.Store, name string) *ha.Cluster {
	t.Helper()
	ctx, servers := t.Context(), hatest.NewServers()
	for _, member := range []ha.MemberID{"m1", "m2"} {
		server := servers.Server(member)
		node, err := ha.Start(ctx, ha.Config{Cluster: name, Name: member, Address: server.Address(), Engine: server, Store: store})
		if err != nil {
			t.Fatal(err)
		}
		defer node.Close(ctx)
	}
	for {
		_, err := ha.NewAdmin(store, name, "test").AwaitPrimary(ctx)
		if err != nil {
			t.Fatal(err)
		}
		records, err := loadCluster(ctx, store, name)
		if err != nil {
			t.Fatal(err)
		}
		if len(records.Members) == 2 {
			return records
		}
	}
}

func TestDataOfOneClusterFoundsNoOther(t *testing.T) {
	store, forgotten := memory.New(), memory.New()
	records := runCluster(t, store, "orders")
	runCluster(t, store, "existing")
	mark := dcs.Op{Key: "orders/state/forgotten", Value: fmt.Appendf(nil, "[%q]", records.Identity.SystemID)} // as Admin.Forget leaves it
	if _, err := forgotten.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{mark}}); err != nil {
		t.Fatal(err)
	}
	same := ha.Observation{Data: ha.DataPresent, SystemID: records.Identity.SystemID}
	const refusal = `belongs to cluster "orders"`
	for name, tt := range map[string]struct {
		cluster string
		data    ha.Observation
		store   dcs.Store
		want    string
	}{
		"the same name":               {"orders", same, unreachableStore{}, ""},
		"a misspelled name":           {"order", same, store, refusal},
		"and an empty store":          {"order", same, memory.New(), refusal},
		"and an unreachable store":    {"order", same, unreachableStore{}, refusal},
		"and unreadable data":         {"order", ha.Observation{}, store, refusal},
		"an existing cluster":         {"existing", same, store, ""},
		"a rename after forget":       {"renamed", same, forgotten, ""},
		"an emptied data directory":   {"new", ha.Observation{Data: ha.DataNone}, store, ""},
		"a directory with other data": {"new", ha.Observation{Data: ha.DataPresent, SystemID: "other"}, store, ""},
	} {
		c := withSavedRecords(t, records)
		c.Cluster = tt.cluster
		err := c.clusterNameCheck().run(t.Context(), foundServer{seen: tt.data}, tt.store)
		if (err == nil) != (tt.want == "") || !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s: clusterNameCheck.run() = %v, want %q", name, err, tt.want)
		}
	}
}

func TestSetAsideRefusesToEndSynchronousReplication(t *testing.T) {
	var records ha.Cluster
	records.Settings.Durability = ha.Durability{K: 1, Quorum: true}
	const want = "durability: {k: 1, quorum: true}"
	c := withSavedRecords(t, &records)
	if os.Getuid() == 0 {
		c.Server.OSUser = "nobody"
	}
	confirmed := func(SetAsidePlan) error { return nil }
	if _, err := c.SetAside(t.Context(), "", confirmed); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), want) {
		t.Errorf("SetAside() without settings in the file = %v, want a refusal with %q", err, want)
	}
	if _, err := os.Stat(c.recordsFile()); err != nil {
		t.Errorf("saved records after the refusal: %v, want them in place", err)
	}
	c.Settings.Durability = records.Settings.Durability
	if plan, err := c.SetAside(t.Context(), "", confirmed); err != nil || len(plan.Steps) == 0 {
		t.Errorf("SetAside() with the same settings = %v, %v, want the records to be moved", plan, err)
	}
	for _, c.Setup.Create = range []bool{false, true} {
		if waits := NodeConfig(c, nil, nil, nil).NoInit; waits == c.Setup.Create {
			t.Errorf("after SetAside and with setup.create %t, NoInit = %t", c.Setup.Create, waits)
		}
	}
}

func TestHostWarningsNameTheClusterOfTheData(t *testing.T) {
	records := ha.Cluster{Members: []ha.Member{{Name: "m1"}, {Name: "m2"}}}
	for cluster, want := range map[string]int{"orders": 0, "order": 1} {
		c := withSavedRecords(t, &records)
		c.Cluster = cluster
		if got := c.HostWarnings(); len(got) != want || (want > 0 && !strings.Contains(got[0].Error(), `"orders"`)) {
			t.Errorf("HostWarnings() with cluster %s = %v, want %d that name the saved cluster", cluster, got, want)
		}
	}
}
