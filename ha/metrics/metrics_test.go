// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package metrics_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/ha/metrics"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
)

// inCluster runs a test in virtual time against a three-member cluster that has elected a primary.
func inCluster(t *testing.T, test func(t *testing.T, admin *ha.Admin, nodes map[ha.MemberID]*ha.Node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store, servers, nodes := memory.New(), hatest.NewServers(), map[ha.MemberID]*ha.Node{}
		for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
			server := servers.Server(name)
			node, err := ha.Start(t.Context(), ha.Config{
				Cluster: "orders", Name: name, Address: server.Address(), Engine: server, Store: store,
				Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				ended, cancel := context.WithCancel(context.Background())
				cancel()
				if err := node.Close(ended); err != nil && !errors.Is(err, context.Canceled) {
					t.Error(err)
				}
			}()
			nodes[name] = node
		}
		admin := ha.NewAdmin(store, "orders", "test")
		test(t, admin, nodes)
	})
}

// values returns a member's metrics, keyed by name and by the labels other than cluster and member.
func values(t *testing.T, node *ha.Node) map[string]float64 {
	t.Helper()
	r := prometheus.NewPedanticRegistry()
	if err := r.Register(metrics.New(node)); err != nil {
		t.Fatal(err)
	}
	all, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]float64{}
	for _, f := range all {
		for _, m := range f.GetMetric() {
			name := strings.TrimPrefix(f.GetName(), "gausskit_")
			for _, l := range m.GetLabel() {
				switch l.GetName() {
				case "cluster", "member":
				default:
					name += " " + l.GetValue()
				}
			}
			out[name] = m.GetGauge().GetValue() + m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	return out
}

// TestMetricsMatchTheStateOfTheMembers compares the metrics of a primary and its standbys with their actual state.
func TestMetricsMatchTheStateOfTheMembers(t *testing.T) {
	inCluster(t, func(t *testing.T, admin *ha.Admin, nodes map[ha.MemberID]*ha.Node) {
		want := func(m ha.MemberID, wanted map[string]float64) func() []string {
			return func() (wrong []string) {
				has := values(t, nodes[m])
				for name, value := range wanted {
					if v, ok := has[name]; !ok || v != value {
						wrong = append(wrong, fmt.Sprintf("%s: %s is %v, want %v", m, name, has[name], value))
					}
				}
				return wrong
			}
		}
		eventually := func(wrong func() []string) {
			t.Helper()
			for try := 0; ; try++ {
				switch found := wrong(); {
				case len(found) == 0:
					return
				case try == 600:
					t.Fatalf("not within a minute:\n%s", strings.Join(found, "\n"))
				}
				<-time.After(100 * time.Millisecond)
			}
		}
		first, err := admin.AwaitPrimary(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		eventually(want(first.Primary, map[string]float64{
			"takes_writes": 1, "role primary": 1, "role standby": 0, "state primary": 1,
			"term": 1, "alarms": 0, "members": 3, "members_alive": 3, "successors": 2, "store_up": 1,
			"server_up": 1, "manager_hangs": 0, "state_changes_total primary": 1, "lag_bytes": 0,
		}))
		answer, err := admin.Switchover(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		eventually(want(first.Primary, map[string]float64{
			"takes_writes": 0, "role standby": 1, "streaming": 1, "synchronous": 1, "term": 2,
			"lag_seconds": 0, "version_info   " + version.String(): 1,
		}))
		eventually(want(answer.Primary, map[string]float64{"takes_writes": 1, "term": 2}))
		if has := values(t, nodes[answer.Primary]); has["promotion_phase_seconds decided"] <= 0 || has["store_request_duration_seconds"] < 10 || has["actions_total promote done"] != 1 {
			t.Errorf("no phases, requests or promotion: %v", has)
		}
		w := httptest.NewRecorder()
		metrics.Handler(nodes[answer.Primary]).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		if page := w.Body.String(); w.Code != http.StatusOK || !strings.Contains(page, "\ngausskit_takes_writes{") || !strings.Contains(page, "\ngo_goroutines ") {
			t.Errorf("GET /metrics = %d, want 200 with gausskit_takes_writes and go_goroutines:\n%s", w.Code, page)
		}
	})
}

// TestMetricsFollowConventions checks names, units and help texts with the Prometheus linter.
func TestMetricsFollowConventions(t *testing.T) {
	inCluster(t, func(t *testing.T, admin *ha.Admin, nodes map[ha.MemberID]*ha.Node) {
		if _, err := admin.AwaitPrimary(t.Context()); err != nil {
			t.Fatal(err)
		}
		r := prometheus.NewPedanticRegistry()
		for _, n := range nodes { // several collectors in one registry
			if err := r.Register(metrics.New(n)); err != nil {
				t.Fatal(err)
			}
		}
		all, err := r.Gather()
		if err != nil {
			t.Fatal(err)
		}
		found, err := promlint.NewWithMetricFamilies(all).Lint()
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range found {
			t.Errorf("metric %s violates a convention: %s", p.Metric, p.Text)
		}
		if len(all) < 25 {
			t.Errorf("%d metrics; want at least 25", len(all))
		}
	})
}
