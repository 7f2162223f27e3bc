// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// NewCollector returns a collector of the monitor's metrics, which you can add to your own
// Prometheus registry. A scrape reads only the monitor's memory.
func NewCollector(m *monitor.Monitor) prometheus.Collector {
	c := &collector{monitor: m, descs: map[string]*prometheus.Desc{}}
	for _, f := range families() {
		c.descs[f.name] = prometheus.NewDesc("gausskit_monitor_"+f.name, f.help, strings.Fields(f.labels), nil)
	}
	return c
}

func metricsHandler(m *monitor.Monitor) (http.Handler, error) {
	r := prometheus.NewRegistry()
	err := errors.Join(r.Register(NewCollector(m)), r.Register(collectors.NewGoCollector()),
		r.Register(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})))
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{MaxRequestsInFlight: 4, Timeout: 10 * time.Second}), err
}

type family struct{ name, labels, help string }

// families lists all metrics. docs/reference/monitor-api.md contains the same list.
func families() []family {
	const cluster, member = "cluster", "cluster member"
	return []family{
		{"active", "", "Whether this instance runs the operations."},
		{"store_up", "", "Whether the store is available."},
		{"polls_total", "", "Polls of all clusters."},
		{"failed_probes_total", "", "Probes that did not read a server."},
		{"operations_total", "operation outcome", "Operations that have ended on this instance."},
		{"cluster_info", "cluster alias database manager primary", "Always 1. The labels describe the cluster."},
		{"cluster_severity", cluster, "Severity of the worst problem: 0 none, 1 notice, 2 warning, 3 critical."},
		{"cluster_error", cluster, "Whether the cluster cannot be monitored, for example because the login is rejected."},
		{"cluster_polled_timestamp_seconds", cluster, "Time of the last poll."},
		{"cluster_recovery_enabled", cluster, "Whether automatic recovery is enabled."},
		{"cluster_recovery_blocked", cluster, "Whether an automatic operation is needed and cannot run."},
		{"cluster_downtime", cluster, "Whether the whole cluster is in downtime."},
		{"problem", "cluster member code severity", "1 for each current problem."},
		{"member_up", member, "Whether the last probe read the server."},
		{"member_writable", member, "Whether the server is up and accepts writes."},
		{"member_replicating", member, "Whether the server receives and applies its upstream's log."},
		{"member_synchronous", member, "Whether the server's acknowledgements count for commits."},
		{"member_downtime", member, "Whether the member or its cluster is in downtime."},
		{"member_lag_seconds", member, "Age of the oldest change that is not applied. Absent unless the server is replicating."},
		{"member_lag_bytes", member, "WAL of the primary that is not applied. Absent when unknown, and for MySQL."},
		{"member_lag_transactions", member, "Number of the primary's transactions that the member has not applied yet. Absent when unknown, and for databases other than MySQL."},
	}
}

type collector struct {
	monitor *monitor.Monitor
	descs   map[string]*prometheus.Desc
}

// Describe implements [prometheus.Collector].
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range c.descs {
		out <- desc
	}
}

type emitter func(name string, value float64, labels ...string)

func (emit emitter) flag(name string, set bool, labels ...string) {
	value := 0.0
	if set {
		value = 1
	}
	emit(name, value, labels...)
}

// Collect implements [prometheus.Collector].
func (c *collector) Collect(out chan<- prometheus.Metric) {
	emit := emitter(func(name string, value float64, labels ...string) {
		kind := prometheus.GaugeValue
		if strings.HasSuffix(name, "_total") {
			kind = prometheus.CounterValue
		}
		metric, err := prometheus.NewConstMetric(c.descs[name], kind, value, labels...)
		if err == nil { // a label that is not UTF-8 must not fail the whole scrape
			out <- metric
		}
	})
	s := c.monitor.Status()
	emit.flag("active", s.Active)
	emit.flag("store_up", s.StoreError == "")
	emit("polls_total", float64(s.Polls))
	emit("failed_probes_total", float64(s.FailedProbes))
	// Export every series from the start with the value 0. Otherwise, PromQL's increase() would miss
	// the first increment.
	for _, operation := range []recovery.Operation{
		recovery.Failover, recovery.Switchover, recovery.Move, recovery.Repair, recovery.Fence, recovery.Rejoin, recovery.Rebuild, recovery.Start, recovery.Stop,
	} {
		for _, outcome := range []recovery.Outcome{recovery.Done, recovery.Failed, recovery.Cancelled} {
			emit("operations_total", float64(s.Operations[operation][outcome]), string(operation), string(outcome))
		}
	}
	for _, cluster := range c.monitor.Clusters() {
		emit.cluster(&cluster)
	}
}

func (emit emitter) cluster(c *monitor.Cluster) {
	downtime := downtimeOf(c, "") != nil
	emit("cluster_info", 1, c.Name, c.Alias, string(c.Kind), string(c.Manager), c.Primary)
	emit("cluster_severity", float64(c.Severity.Rank()), c.Name)
	emit.flag("cluster_error", c.Error != "", c.Name)
	emit.flag("cluster_recovery_enabled", c.Recovery, c.Name)
	emit.flag("cluster_recovery_blocked", c.Blocked != "", c.Name)
	emit.flag("cluster_downtime", downtime, c.Name)
	if !c.Snapshot.Taken.IsZero() {
		emit("cluster_polled_timestamp_seconds", float64(c.Snapshot.Taken.UnixMilli())/1e3, c.Name)
	}
	seen := map[[3]string]bool{}
	for _, p := range c.Problems {
		if key := [3]string{p.Member, string(p.Code), string(p.Severity)}; !seen[key] {
			seen[key] = true
			emit("problem", 1, c.Name, key[0], key[1], key[2])
		}
	}
	for i := range c.Snapshot.Members {
		m := &c.Snapshot.Members[i]
		emit.member(c.Snapshot, m, c.Name, m.Address)
		emit.flag("member_downtime", downtime || c.Traits[m.Address].Downtime, c.Name, m.Address)
	}
}

func (emit emitter) member(s topology.Snapshot, m *topology.Member, labels ...string) {
	emit.flag("member_up", m.Up(), labels...)
	emit.flag("member_writable", m.Up() && m.Writable, labels...)
	emit.flag("member_replicating", m.Replicating(), labels...)
	emit.flag("member_synchronous", synchronous(s, m), labels...)
	if lag, known := lagTime(m); known {
		emit("member_lag_seconds", lag.Seconds(), labels...)
	}
	if lag, known := lagOf(s, m); known && m.Applied.GTIDs != nil {
		emit("member_lag_transactions", float64(lag.Transactions), labels...)
	} else if known {
		emit("member_lag_bytes", float64(lag.Bytes), labels...)
	}
}
