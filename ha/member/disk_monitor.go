// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// diskMonitor measures a member's volumes periodically, and exports the latest values as metrics.
type diskMonitor struct {
	dirs       diskspace.Directories
	free, size *prometheus.Desc
	latest     atomic.Pointer[[]diskspace.Volume]
}

// newDiskMonitor returns a monitor whose metrics have the labels of the given member.
func newDiskMonitor(cluster, member string, dirs diskspace.Directories) *diskMonitor {
	names, labels := []string{"volume", "path"}, prometheus.Labels{"cluster": cluster, "member": member}
	return &diskMonitor{
		dirs: dirs,
		free: prometheus.NewDesc("gausskit_disk_free_bytes", "Free space on the file system that holds a directory of the member.", names, labels),
		size: prometheus.NewDesc("gausskit_disk_size_bytes", "Used plus free space on the file system that holds a directory of the member.", names, labels),
	}
}

// Run calls measured after each measurement, until ctx is done.
func (m *diskMonitor) Run(ctx context.Context, interval time.Duration, measured func([]diskspace.Volume)) {
	for {
		done := make(chan []diskspace.Volume, 1)
		go func() { done <- m.dirs.Measure() }() // not waited for: a call into a dead disk may never return
		select {
		case volumes := <-done:
			m.latest.Store(&volumes)
			measured(volumes)
		case <-ctx.Done():
			return
		}
		if !wait.For(ctx, interval) {
			return
		}
	}
}

// Describe implements [prometheus.Collector].
func (m *diskMonitor) Describe(out chan<- *prometheus.Desc) {
	out <- m.free
	out <- m.size
}

// Collect implements [prometheus.Collector].
func (m *diskMonitor) Collect(out chan<- prometheus.Metric) {
	latest := m.latest.Load()
	if latest == nil {
		return
	}
	var seen [][2]string // a repeated series would fail the whole scrape
	for _, v := range *latest {
		labels := [2]string{v.Use, strings.ToValidUTF8(v.Path, "?")}
		if !slices.Contains(seen, labels) {
			seen = append(seen, labels)
			out <- prometheus.MustNewConstMetric(m.free, prometheus.GaugeValue, float64(v.Free), labels[:]...)
			out <- prometheus.MustNewConstMetric(m.size, prometheus.GaugeValue, float64(v.Size), labels[:]...)
		}
	}
}
