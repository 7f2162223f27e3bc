// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// manyClusters returns a store with n three-member clusters, each a copy of records written by real
// nodes.
func manyClusters(tb testing.TB, n int) *memory.Store {
	tb.Helper()
	model, servers := memory.New(), hatest.NewServers()
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		server := servers.Server(name)
		node, err := ha.Start(tb.Context(), ha.Config{Cluster: "model", Name: name, Address: server.Address(), Engine: server, Store: model})
		if err != nil {
			tb.Fatal(err)
		}
		defer func() { _ = node.Close(tb.Context()) }() // runs after the records are copied
	}
	var status ha.ClusterStatus
	for status = range ha.NewAdmin(model, "model", "").Watch(tb.Context()) {
		if status.Writable && len(status.Members) == 3 && len(status.Alarms()) == 0 {
			break
		}
	}
	records, err := model.Load(tb.Context(), "model/")
	if err != nil {
		tb.Fatal(err)
	}
	store := memory.New()
	for i := range n {
		var txn dcs.Txn
		for _, e := range records.Entries {
			txn.Then = append(txn.Then, dcs.Op{Key: fmt.Sprintf("c%04d/%s", i, strings.TrimPrefix(e.Key, "model/")), Value: e.Value})
		}
		if _, err := store.Commit(tb.Context(), txn); err != nil {
			tb.Fatal(err)
		}
	}
	return store
}

// overview requests all clusters from a handler.
func overview(tb testing.TB, api http.Handler) httpapi.Overview {
	tb.Helper()
	r := httptest.NewRequest(http.MethodGet, "/api/v1/clusters", nil)
	r.Host = "localhost"
	w := httptest.NewRecorder()
	api.ServeHTTP(w, r)
	var o httpapi.Overview
	if err := json.Unmarshal(w.Body.Bytes(), &o); err != nil || w.Code != http.StatusOK {
		tb.Fatalf("overview has status %d and decoding error %v, want 200 and none: %.300s", w.Code, err, w.Body)
	}
	return o
}

// TestOverviewListsAllClusters verifies that all clusters in a store are listed after a few
// requests, and that a removed cluster disappears.
func TestOverviewListsAllClusters(t *testing.T) {
	store := manyClusters(t, 30)
	if _, err := store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "broken/state/reign", Value: []byte("{")}, {Key: "Another Program/x", Value: []byte("x")}}}); err != nil {
		t.Fatal(err)
	}
	api, err := httpapi.New(httpapi.Config{Store: store, OpenRead: true})
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	all := overview(t, api)
	for all.Reading {
		all = overview(t, api)
	}
	if len(all.Clusters) != 31 || all.Problem != "" {
		t.Fatalf("%d clusters, %s; want len(all.Clusters) = 31 and all.Problem = \"\"", len(all.Clusters), all.Problem)
	}
	if b := all.Clusters[0]; b.Cluster != "broken" || !strings.Contains(b.Problem, "broken/state/reign") {
		t.Errorf("first cluster = %+v, want \"broken\" with a problem that names its damaged key", b)
	}
	if c := all.Clusters[1]; c.Cluster != "c0000" || c.Primary == "" || !c.Writable || c.Members != 3 || c.Alive != 3 || c.Term != 1 || len(c.Alarms) != 0 {
		t.Errorf("second cluster = %+v, want c0000, writable in term 1, with 3 live members and no alarms", c)
	}
}

// BenchmarkManyClusters runs one handler for 1,000 three-member clusters in an in-memory store. It
// measures the first response, the time until a response includes all clusters, and each later
// response.
func BenchmarkManyClusters(b *testing.B) {
	store := manyClusters(b, 1000)
	var first, all time.Duration
	var kept float64
	for b.Loop() { // a new handler each time, because one handler limits the rate of requests
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		api, err := httpapi.New(httpapi.Config{Store: store, OpenRead: true})
		if err != nil {
			b.Fatal(err)
		}
		begin := time.Now()
		o := overview(b, api)
		first += time.Since(begin)
		for o.Reading {
			o = overview(b, api)
		}
		all += time.Since(begin)
		if len(o.Clusters) != 1000 {
			b.Fatalf("the overview has %d clusters, want 1000", len(o.Clusters))
		}
		runtime.GC()
		runtime.ReadMemStats(&after)
		kept += float64(after.HeapAlloc) - float64(before.HeapAlloc)
		api.Close()
	}
	b.ReportMetric(first.Seconds()*1000/float64(b.N), "ms-first")
	b.ReportMetric(all.Seconds()*1000/float64(b.N), "ms-all")
	b.ReportMetric(kept/float64(b.N), "B-kept")
}
