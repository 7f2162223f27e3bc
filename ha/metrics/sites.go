// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package metrics

import (
	"time"

	"github.com/gausskit/gausskit/sdr"
	"github.com/prometheus/client_golang/prometheus"
)

// NewSites returns the collector for two disaster recovery sites; see package sdr. A scrape never
// waits for a site. The function passed as latest must return the most recent status, for example
// from [sdr.Monitor.Watch], or false if there is none yet.
func NewSites(latest func() (sdr.Status, bool)) prometheus.Collector {
	c := &siteCollector{latest: latest, all: siteFamilies()}
	for i := range c.all {
		f := &c.all[i]
		f.desc = prometheus.NewDesc(prefix+f.name, f.help, f.labels, nil)
	}
	return c
}

type siteCollector struct {
	latest func() (sdr.Status, bool)
	all    []siteFamily
}

// siteFamily is a gauge with all its labels.
type siteFamily struct {
	name, help string
	labels     []string
	collect    func(s *sdr.Status, add adder)
	desc       *prometheus.Desc
}

// Describe implements [prometheus.Collector].
func (c *siteCollector) Describe(out chan<- *prometheus.Desc) {
	for i := range c.all {
		out <- c.all[i].desc
	}
}

// Collect implements [prometheus.Collector]. It reports the latest status.
func (c *siteCollector) Collect(out chan<- prometheus.Metric) {
	s, ok := c.latest()
	if !ok {
		return
	}
	for i := range c.all {
		f := &c.all[i]
		f.collect(&s, func(value float64, labels ...string) {
			out <- prometheus.MustNewConstMetric(f.desc, prometheus.GaugeValue, value, labels...)
		})
	}
}

// siteFamilies returns all metrics about a pair of sites. The same list appears in docs/operate/second-site.md.
func siteFamilies() []siteFamily {
	one := func(name, help string, tell func(*sdr.Status) (float64, bool)) siteFamily {
		return siteFamily{name: name, help: help, collect: func(s *sdr.Status, add adder) {
			if value, known := tell(s); known {
				add(value)
			}
		}}
	}
	each := func(name, help string, tell func(*sdr.Seen) (float64, bool)) siteFamily {
		return siteFamily{name: name, help: help, labels: []string{"cluster"}, collect: func(s *sdr.Status, add adder) {
			for i := range s.Sites {
				if value, known := tell(&s.Sites[i]); known {
					add(value, s.Sites[i].Cluster)
				}
			}
		}}
	}
	return []siteFamily{
		each("site_seen", "Whether the site is reachable.", func(x *sdr.Seen) (float64, bool) { return number(x.Unseen == ""), true }),
		each("site_takes_writes", "Whether a server of the site accepts writes. Absent when the site is unreachable.", func(x *sdr.Seen) (float64, bool) {
			return number(x.Writable), x.Unseen == ""
		}),
		each("site_wal_position_bytes", "End of the site's WAL.", func(x *sdr.Seen) (float64, bool) { return float64(x.End), x.End != 0 }),
		one("sites_rpo_bytes", "WAL that a failover to the standby site would lose now. Absent when that is not known.", func(s *sdr.Status) (float64, bool) {
			return float64(s.RPO.Bytes), s.Standby != "" && s.RPO.Known
		}),
		one("sites_rpo_seconds", "Upper bound on the age of the oldest write that a failover to the standby site would lose.", func(s *sdr.Status) (float64, bool) {
			return s.RPO.Time.Seconds(), s.Standby != "" && s.RPO.Known
		}),
		one("sites_rto_seconds", "Age of the oldest WAL that the standby site has received but not replayed.", func(s *sdr.Status) (float64, bool) {
			return s.RTO.Time.Seconds(), s.Standby != "" && s.RTO.Known
		}),
		one("sites_task", "Whether a disaster recovery task is in progress or was interrupted.",
			func(s *sdr.Status) (float64, bool) { return number(s.Task != nil), true }),
		one("sites_alarms", "Number of active disaster recovery alarms.", func(s *sdr.Status) (float64, bool) { return float64(len(s.Alarms)), true }),
		one("sites_status_age_seconds", "Time since the sites were last checked.", func(s *sdr.Status) (float64, bool) { return time.Since(s.At).Seconds(), true }),
	}
}
