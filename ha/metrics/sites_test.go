// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package metrics_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/metrics"
	"github.com/gausskit/gausskit/sdr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
)

// siteValues returns the metrics for a status, keyed by name and cluster.
func siteValues(t *testing.T, latest func() (sdr.Status, bool)) map[string]float64 {
	t.Helper()
	r := prometheus.NewPedanticRegistry()
	if err := r.Register(metrics.NewSites(latest)); err != nil {
		t.Fatal(err)
	}
	all, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	if bad, err := promlint.NewWithMetricFamilies(all).Lint(); err != nil || len(bad) > 0 {
		t.Errorf("promlint: %v, %v; want no problems", bad, err)
	}
	out := map[string]float64{}
	for _, f := range all {
		for _, m := range f.GetMetric() {
			name := f.GetName()
			for _, l := range m.GetLabel() {
				name += " " + l.GetValue()
			}
			out[name] = m.GetGauge().GetValue()
		}
	}
	return out
}

// TestUnknownSiteValuesAreOmitted verifies that unknown values are omitted instead of being
// reported as zero.
func TestUnknownSiteValuesAreOmitted(t *testing.T) {
	s := sdr.Status{
		At: time.Now(), Primary: "north", Standby: "south", Alarms: []string{"a"}, Task: &sdr.TaskStatus{},
		Sites: [2]sdr.Seen{{State: sdr.State{Cluster: "north", Writable: true, End: 4096}}, {State: sdr.State{Cluster: "south"}}},
		RPO:   sdr.Measure{Known: true, Bytes: 512, Time: 1500 * time.Millisecond},
	}
	latest := func() (sdr.Status, bool) { return s, true }
	got := siteValues(t, latest)
	for name, want := range map[string]float64{
		"gausskit_site_seen north": 1, "gausskit_site_takes_writes north": 1, "gausskit_site_takes_writes south": 0,
		"gausskit_site_wal_position_bytes north": 4096, "gausskit_sites_rpo_bytes": 512, "gausskit_sites_rpo_seconds": 1.5,
		"gausskit_sites_task": 1, "gausskit_sites_alarms": 1,
	} {
		if value, ok := got[name]; !ok || value != want {
			t.Errorf("%s is %v, want %v", name, value, want)
		}
	}
	if _, ok := got["gausskit_sites_rto_seconds"]; ok {
		t.Error("gausskit_sites_rto_seconds is reported although the RTO is unknown")
	}

	s.Sites[0] = sdr.Seen{State: sdr.State{Cluster: "north"}, Unseen: "no route"}
	got = siteValues(t, latest)
	if _, ok := got["gausskit_site_takes_writes north"]; ok || got["gausskit_site_seen north"] != 0 {
		t.Errorf("a site that does not answer: %v", got)
	}
	if got := siteValues(t, func() (sdr.Status, bool) { return s, false }); len(got) != 0 {
		t.Errorf("before the first look: %v", got)
	}
}
