// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"os"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/diskspace"
)

// Disk holds the thresholds of the alarms about free space.
type Disk struct {
	// Warning is the free space below which a volume raises the alarm disk-low: a percentage, a size
	// such as 20GiB, or off. Default 15%.
	Warning string `json:"warning,omitempty" yaml:"warning,omitempty"`
	// Critical is the free space below which a volume raises the alarm disk-full. Default 5%.
	Critical string `json:"critical,omitempty" yaml:"critical,omitempty"`
	// ReadOnly is the free space of a data, WAL or tablespace volume below which the member turns on
	// default_transaction_read_only, until space is freed. Default off.
	ReadOnly string `json:"readOnly,omitempty" yaml:"readOnly,omitempty"`
}

const (
	diskInterval = 5 * time.Second
	// diskAlarmsVariable set to "off" makes off the default of both thresholds. It is meant for tests.
	diskAlarmsVariable = "GAUSSKIT_DISK_ALARMS"
)

// thresholds parses the validated thresholds.
func (d Disk) thresholds() (warning, critical diskspace.Threshold) {
	defaults := Disk{Warning: "15%", Critical: "5%"}
	if os.Getenv(diskAlarmsVariable) == off {
		defaults = Disk{Warning: off, Critical: off}
	}
	warning, _ = diskspace.ParseThreshold(cmp.Or(d.Warning, defaults.Warning))
	critical, _ = diskspace.ParseThreshold(cmp.Or(d.Critical, defaults.Critical))
	return warning, critical
}

func (k *checker) disk() {
	_, err := diskspace.ParseThreshold(cmp.Or(k.c.Disk.Warning, off))
	k.add(err != nil, "disk.warning", "%v", err)
	_, err = diskspace.ParseThreshold(cmp.Or(k.c.Disk.Critical, off))
	k.add(err != nil, "disk.critical", "%v", err)
	_, err = diskspace.ParseThreshold(cmp.Or(k.c.Disk.ReadOnly, off))
	k.add(err != nil, "disk.readOnly", "%v", err)
}

func (c *Config) diskMonitor() *diskMonitor {
	var dirs diskspace.Directories
	if !c.Witness {
		dirs.Data, dirs.Run = c.DataDir, c.runDir()
	}
	if c.UsesEmbeddedStore() {
		dirs.Store = c.storeDir()
	}
	return newDiskMonitor(c.Cluster, string(c.Name), dirs)
}

// diskWatch keeps the alarms about free space current.
type diskWatch struct {
	config func() *Config
	disks  *diskMonitor
	guard  readOnlyGuard
	node   localNode

	alarms diskspace.Alarms
}

func (w *diskWatch) run(ctx context.Context) {
	w.disks.Run(ctx, diskInterval, func(volumes []diskspace.Volume) { w.update(ctx, volumes) })
}

func (w *diskWatch) update(ctx context.Context, volumes []diskspace.Volume) {
	warning, critical := w.config().Disk.thresholds()
	w.alarms = w.alarms.Next(volumes, warning, critical)
	w.node.Warn(ha.AlarmDiskLow, w.alarms.Low)
	readOnly := w.guard.update(ctx, w.config().Disk.ReadOnly, volumes)
	w.node.Warn(ha.AlarmDiskFull, cmp.Or(readOnly, w.alarms.Full))
}

// logDiskAlarms logs the alarms about free space until ctx is done. A witness has no status to show
// them in.
func logDiskAlarms(ctx context.Context, disks *diskMonitor, limits Disk, log *zap.Logger) {
	var alarms diskspace.Alarms
	logChange := func(code ha.AlarmCode, was, is string) {
		switch {
		case was == "" && is != "":
			log.Warn("alarm raised", zap.String("code", string(code)), zap.String("alarm", is))
		case was != "" && is == "":
			log.Info("alarm cleared", zap.String("code", string(code)))
		}
	}
	warning, critical := limits.thresholds()
	disks.Run(ctx, diskInterval, func(volumes []diskspace.Volume) {
		next := alarms.Next(volumes, warning, critical)
		logChange(ha.AlarmDiskLow, alarms.Low, next.Low)
		logChange(ha.AlarmDiskFull, alarms.Full, next.Full)
		alarms = next
	})
}
