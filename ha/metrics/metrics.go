// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package metrics

import (
	"net/http"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// New returns the collector for a node. Collectors of several nodes can share a registry, because
// their metrics have cluster and member labels.
func New(node *ha.Node) prometheus.Collector {
	c := &collector{node: node, all: families()}
	labels := prometheus.Labels{"cluster": node.Admin().Cluster(), "member": string(node.Status().Member)}
	for i := range c.all {
		f := &c.all[i]
		f.desc = prometheus.NewDesc(prefix+f.name, f.help, f.labels, labels)
	}
	return c
}

// Handler serves the node's metrics, the Go runtime and process metrics, and those of additional
// collectors such as [NewSites].
func Handler(node *ha.Node, more ...prometheus.Collector) http.Handler {
	r := prometheus.NewRegistry()
	for _, c := range append([]prometheus.Collector{New(node), collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})}, more...) {
		if err := r.Register(c); err != nil {
			return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			})
		}
	}
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{MaxRequestsInFlight: 4, Timeout: 10 * time.Second})
}

const prefix = "gausskit_"

type collector struct {
	node *ha.Node
	all  []family
}

// Describe implements [prometheus.Collector].
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for i := range c.all {
		out <- c.all[i].desc
	}
}

// Collect implements [prometheus.Collector]. It reads the node's state once for all metrics.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	s := sample{local: c.node.Status(), counts: c.node.Counts()}
	space := c.node.StoreSpace()
	s.storeSize, s.storeQuota = space.Size, space.Quota
	s.ago, s.hangs = c.node.Pulse()
	s.cluster, s.known = c.node.Cluster()
	for i := range c.all {
		f := &c.all[i]
		f.collect(&s, func(value float64, labels ...string) {
			out <- prometheus.MustNewConstMetric(f.desc, f.kind, value, labels...)
		})
		if f.histogram != nil {
			count, sum, buckets := f.histogram(&s)
			out <- prometheus.MustNewConstHistogram(f.desc, count, sum, buckets)
		}
	}
}

// sample is a snapshot of a node's state.
type sample struct {
	local   ha.LocalStatus
	counts  ha.Counts
	cluster ha.ClusterStatus
	known   bool // whether cluster is set
	ago     time.Duration
	hangs   bool

	storeSize, storeQuota int64 // 0 if unknown
}

// storeRequests converts the request counts to the cumulative buckets that Prometheus expects.
func storeRequests(s *sample) (count uint64, sum float64, buckets map[float64]uint64) {
	buckets = map[float64]uint64{}
	for _, b := range s.counts.Store {
		count += b.N
		if b.UpTo != 0 {
			buckets[b.UpTo.Seconds()] = count
		}
	}
	return count, s.counts.StoreTime.Seconds(), buckets
}
