// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clocks

import "github.com/prometheus/client_golang/prometheus"

type collector struct {
	watch           *Watch
	offset, trusted *prometheus.Desc
}

// Metrics returns the collector of the offsets and the verdict.
func (w *Watch) Metrics(cluster string) prometheus.Collector {
	labels := prometheus.Labels{"cluster": cluster, "member": w.self}
	return collector{
		watch: w,
		offset: prometheus.NewDesc("gausskit_clock_offset_seconds",
			"How far another host's clock is at least ahead of this host's; negative if it is behind.", []string{"peer"}, labels),
		trusted: prometheus.NewDesc("gausskit_clock_trusted", "Whether this host starts what is due by its clock.", nil, labels),
	}
}

// Describe implements [prometheus.Collector].
func (c collector) Describe(out chan<- *prometheus.Desc) {
	out <- c.offset
	out <- c.trusted
}

// Collect implements [prometheus.Collector].
func (c collector) Collect(out chan<- prometheus.Metric) {
	facts, trusted := c.watch.facts(), 0.0
	for _, r := range facts.Readings {
		out <- prometheus.MustNewConstMetric(c.offset, prometheus.GaugeValue, r.ahead(Reading{}).Seconds(), r.Host)
	}
	if Judge(facts).MaySchedule() {
		trusted = 1
	}
	out <- prometheus.MustNewConstMetric(c.trusted, prometheus.GaugeValue, trusted)
}
