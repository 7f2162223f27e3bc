// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Default values of DiskConfig.
const (
	DefaultSlow        = 500 * time.Millisecond
	DefaultDead        = 5 * time.Second
	DefaultSuspectFree = 10.0
	DefaultDeadFree    = 1.0
	writeSize          = 8 << 10
)

// DiskConfig selects the disk to check and sets the thresholds.
type DiskConfig struct {
	// Name of the probe, see ha.Probe. Default "disk".
	Name string
	// Dir is the absolute path of a directory on the disk to check. The directory must belong to
	// this program. It must not be the data directory, whose files belong to the server. It is
	// created with mode 0700 if it is missing and its parent exists. The probe repeatedly rewrites
	// one file of 8 KiB in it.
	Dir string
	// Slow and Dead are thresholds for the duration of one write and fsync. The disk is suspect
	// when the duration reaches Slow, and dead when it reaches Dead. Defaults 500 ms and 5 s.
	Slow, Dead time.Duration
	// SuspectFree and DeadFree are the percentages of free space below which the disk is suspect or
	// dead, respectively. Defaults 10 and 1; a negative value disables the check. Only space
	// available to unprivileged programs counts.
	SuspectFree, DeadFree float64
}

// ErrDisk is wrapped by the error for an invalid [DiskConfig].
var ErrDisk = errors.New("probe: invalid disk probe")

// Disk returns a probe of the disk that holds cfg.Dir. The disk is dead if a write fails or takes
// too long, or if it is almost full. The returned probe's Limit is twice cfg.Dead, and its other
// settings are the ha.Probe defaults. The caller must set the probe's Uses field. Errors wrap
// [ErrDisk] and name the invalid field.
func Disk(cfg DiskConfig) (ha.Probe, error) {
	cfg.Name = cmp.Or(cfg.Name, "disk")
	cfg.Slow, cfg.Dead = cmp.Or(cfg.Slow, DefaultSlow), cmp.Or(cfg.Dead, DefaultDead)
	cfg.SuspectFree, cfg.DeadFree = cmp.Or(cfg.SuspectFree, DefaultSuspectFree), cmp.Or(cfg.DeadFree, DefaultDeadFree)
	var errs []error
	bad := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	bad(!filepath.IsAbs(cfg.Dir), "Dir %q: want an absolute path", cfg.Dir)
	bad(cfg.Slow < 0, "Slow %v: must not be negative", cfg.Slow)
	bad(cfg.Dead < cfg.Slow, "Dead %v: must not be less than Slow %v", cfg.Dead, cfg.Slow)
	bad(cfg.SuspectFree > 100, "SuspectFree %v: above 100 percent", cfg.SuspectFree)
	bad(cfg.DeadFree > cfg.SuspectFree, "DeadFree %v: must not be greater than SuspectFree %v", cfg.DeadFree, cfg.SuspectFree)
	if errs != nil {
		return ha.Probe{}, fmt.Errorf("%w: %w", ErrDisk, errors.Join(errs...))
	}
	d := disk{cfg: cfg, write: writeFile, space: freeSpace}
	return ha.Probe{Name: cfg.Name, Limit: 2 * cfg.Dead, Check: d.check}, nil
}

// disk implements the disk probe. Its system calls are function fields so that tests can replace
// them.
type disk struct {
	cfg   DiskConfig
	write func(dir string) error
	space func(dir string) (percent float64, ok bool, err error)
}

// check runs the probe once. A hung system call cannot be interrupted, but the node does not wait
// for it.
func (d disk) check(ctx context.Context) (ha.ProbeVerdict, string) {
	if err := ctx.Err(); err != nil {
		return ha.ProbeUnknown, err.Error()
	}
	began := time.Now()
	if err := d.write(d.cfg.Dir); err != nil {
		return ha.ProbeDead, err.Error()
	}
	took := time.Since(began)
	percent, known, err := d.space(d.cfg.Dir)
	said := fmt.Sprintf("write and fsync took %v", took.Round(100*time.Microsecond))
	switch {
	case err != nil:
		return ha.ProbeDead, err.Error()
	case known:
		said += fmt.Sprintf(", %.1f%% free", percent)
	}
	switch {
	case took >= d.cfg.Dead, known && percent < d.cfg.DeadFree:
		return ha.ProbeDead, said
	case took >= d.cfg.Slow, known && percent < d.cfg.SuspectFree:
		return ha.ProbeSuspect, said
	}
	return ha.ProbeHealthy, said
}

// writeFile rewrites the probe's file and syncs it to disk.
func writeFile(dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dir, "gausskit.probe"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(make([]byte, writeSize))
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
