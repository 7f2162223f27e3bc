// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gausskit/gausskit/ha/route"
)

// Describe implements [prometheus.Collector].
func (p *Proxy) Describe(out chan<- *prometheus.Desc) { prometheus.DescribeByCollect(p, out) }

// Collect implements [prometheus.Collector].
func (p *Proxy) Collect(out chan<- prometheus.Metric) {
	const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
	var labels prometheus.Labels
	emit := func(kind prometheus.ValueType, name, help string, value int64) {
		out <- prometheus.MustNewConstMetric(prometheus.NewDesc("gausskit_proxy_"+name, help, nil, labels), kind, float64(value))
	}
	s, primaries := p.Status(), int64(0)
	if s.Primary != "" {
		primaries = 1
	}
	emit(gauge, "term", "Highest term that a manager has reported.", int64(s.Term))
	emit(gauge, "has_primary", "Whether new connections for writes are forwarded.", primaries)
	emit(gauge, "standbys", "Number of standbys that qualify for reads.", int64(len(s.Standbys)))
	for _, purpose := range []route.Purpose{route.Write, route.Read} {
		c := &p.ports[purpose]
		labels = prometheus.Labels{"port": purpose.String()}
		emit(gauge, "connections", "Number of client connections, including waiting ones.", c.open.Load())
		emit(gauge, "waiting_connections", "Number of client connections that wait for a server.", c.waiting.Load())
		emit(counter, "forwarded_total", "Connections that were forwarded to a server.", c.forwarded.Load())
		emit(counter, "rejected_total", "Connections that were closed because of the connection limit.", c.rejected.Load())
		emit(counter, "timed_out_total", "Connections that were closed because no server became available.", c.timedOut.Load())
		emit(counter, "sent_bytes_total", "Bytes sent to servers.", c.sent.Load())
		emit(counter, "received_bytes_total", "Bytes received from servers.", c.received.Load())
	}
}
