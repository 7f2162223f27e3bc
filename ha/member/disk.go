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

func (c *Config) diskMonitor() *diskspace.Monitor {
	var dirs diskspace.Directories
	if !c.Witness {
		dirs.Data, dirs.Run = c.DataDir, c.runDir()
	}
	if c.UsesEmbeddedStore() {
		dirs.Store = c.storeDir()
	}
	return diskspace.NewMonitor(c.Cluster, string(c.Name), dirs)
}

// watchDisks keeps the alarms about free space current until the member closes.
func (m *Member) watchDisks() {
	var alarms diskspace.Alarms
	guard := readOnlyGuard{member: m}
	m.disks.Run(m.life, diskInterval, func(volumes []diskspace.Volume) {
		warning, critical := m.Config().Disk.thresholds()
		alarms = alarms.Next(volumes, warning, critical)
		m.node.Warn(ha.AlarmDiskLow, alarms.Low)
		m.node.Warn(ha.AlarmDiskFull, cmp.Or(guard.update(volumes), alarms.Full))
	})
}

// logDiskAlarms logs the alarms about free space until ctx is done. A witness has no status to show
// them in.
func (c *Config) logDiskAlarms(ctx context.Context, log *zap.Logger) {
	var alarms diskspace.Alarms
	logChange := func(code ha.AlarmCode, was, is string) {
		switch {
		case was == "" && is != "":
			log.Warn("alarm raised", zap.String("code", string(code)), zap.String("alarm", is))
		case was != "" && is == "":
			log.Info("alarm cleared", zap.String("code", string(code)))
		}
	}
	warning, critical := c.Disk.thresholds()
	c.diskMonitor().Run(ctx, diskInterval, func(volumes []diskspace.Volume) {
		next := alarms.Next(volumes, warning, critical)
		logChange(ha.AlarmDiskLow, alarms.Low, next.Low)
		logChange(ha.AlarmDiskFull, alarms.Full, next.Full)
		alarms = next
	})
}
